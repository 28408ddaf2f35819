name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    container:
      image: golang:1.27-bookworm
      options: --privileged --shm-size 4g --volume /tmp # Docker's defaults forbid the sandbox
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # make lint compares with an earlier release
      - uses: ./.github/actions/prepare
      - name: Take the notes from the changelog
        run: |
          mkdir -p bin
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { on = $2 == version; next } on' CHANGELOG.md >bin/notes.md
          test -s bin/notes.md
      - run: CACHE=off TRIGGERD_TEST_VARIANTS=all .ci/run
      - run: make release VERSION="$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            dist
            bin/notes.md
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file bin/notes.md
        env:
          GH_TOKEN: ${{ github.token }}
