name: Soak
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      parts:
        description: The parts to run; the nightly ones by default
permissions:
  contents: read
jobs:
  soak:
    runs-on: ubuntu-24.04
    container:
      image: golang:1.27-bookworm
      options: --privileged --shm-size 4g --volume /tmp # for a Docker engine and databases of its own
    timeout-minutes: 300 # the parts run one after the other
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some parts build earlier releases
      - uses: ./.github/actions/prepare
      - run: make soak PARTS="$PARTS"
        env:
          PARTS: ${{ inputs.parts }}
