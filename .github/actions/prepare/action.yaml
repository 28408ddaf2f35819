name: Prepare
description: Restores Go's caches, and installs micromamba, with which the Makefile gets MongoDB and other tools
runs:
  using: composite
  steps:
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" && scripts/install-tools bzip2 zstd
      shell: bash
    - id: go
      run: |
        {
          echo "build=$(go env GOCACHE)"
          echo "modules=$(go env GOMODCACHE)"
          echo "version=$(go env GOVERSION)"
          echo "day=$(date -u +%F)"
        } >>"$GITHUB_OUTPUT"
      shell: bash
    # A saved cache never changes, so each day's first successful job saves a new one.
    - uses: actions/cache@v4
      with:
        path: |
          ${{ steps.go.outputs.build }}
          ${{ steps.go.outputs.modules }}
        key: ${{ runner.os }}-${{ steps.go.outputs.version }}-${{ github.job }}-${{ hashFiles('go.sum', 'scripts/fast-builds.sh') }}-${{ steps.go.outputs.day }}
        restore-keys: |
          ${{ runner.os }}-${{ steps.go.outputs.version }}-${{ github.job }}-
          ${{ runner.os }}-${{ steps.go.outputs.version }}-ci-
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
