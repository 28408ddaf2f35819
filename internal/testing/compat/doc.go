// Package compat has the tests that compare this version with the released ones: what the previous
// release's user docs show, and the stored data of every release. testdata/README.md describes the baselines.
package compat
