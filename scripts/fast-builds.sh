# shellcheck shell=bash
# The Makefile, .ci/run and scripts/soak source these settings, so the binary, the tests, the linter and a release
# share compiled packages. Nothing here may slow the binary.

export GOGC=400 # memory is cheaper here than time
# Compiling is a sixth faster without debug information. Stack traces and profiles don't need it.
export GOFLAGS="${GOFLAGS:+$GOFLAGS }-ldflags=-w -gcflags=all=-dwarf=false"
# Only tests import these packages, which compile faster without inlining.
for only_for_tests in github.com/{triggerd/triggerd/internal/testing,chromedp,getkin,moby,stretchr,testcontainers}/...; do
	GOFLAGS+=" '-gcflags=$only_for_tests=-l -dwarf=false'"
done
