name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    runs-on: ubuntu-24.04
    container:
      image: golang:1.27-bookworm # the tests install Debian's packages
      options: --privileged --shm-size 4g --volume /tmp # Docker's defaults forbid the sandbox
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # make lint compares with an earlier release
      - uses: ./.github/actions/prepare
      - run: .ci/run
  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: make quick
      - name: Compile all tests, including the long ones
        run: source scripts/fast-builds.sh && go test -trimpath -vet=off -tags soak -exec true ./...
        env:
          CGO_ENABLED: "0"
