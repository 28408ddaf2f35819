name: Weekly soak
on:
  schedule:
    - cron: "43 4 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "parts=$(scripts/soak list weekly | jq -Rc 'split(" ")')" >>"$GITHUB_OUTPUT"
  soak:
    needs: list
    strategy:
      fail-fast: false
      max-parallel: 4
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    container:
      image: golang:1.27-bookworm
      options: --privileged --shm-size 4g --volume /tmp # for a Docker engine and databases of its own
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some parts build earlier releases
      - uses: ./.github/actions/prepare
      - run: make soak PARTS="$PARTS"
        env:
          PARTS: ${{ matrix.part }}
