# shellcheck shell=bash
# The tests, the linter, .ci/run and scripts/soak source these settings, so they share the build cache.

export GOGC=400 # memory is cheaper here than time
# With an empty build cache, compiling takes longer than testing. It is a third faster without inlining and
# debug information. The standard library and the engine are inlined: a test counts the allocations of a match.
export GOFLAGS="${GOFLAGS:+$GOFLAGS }-ldflags=-w '-gcflags=all=-l -dwarf=false'"
for inlined in std github.com/triggerd/triggerd/pkg/{tracker,trigger/...}; do
	GOFLAGS+=" -gcflags=$inlined=-dwarf=false"
done
