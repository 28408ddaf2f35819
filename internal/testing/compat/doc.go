// Package compat has the tests that compare this version with the released ones: the Go API, the
// HTTP API, the schema of triggers.yaml, and stored data. The comparison of commands, flags and
// variables is in internal/cli. testdata/README.md describes the baselines.
package compat
