// Package tier keeps tests out of `make quick`, which runs with -short. Without that flag, nothing is skipped.
package tier

import "testing"

// Needs marks a test that needs more than Go and git, such as "MongoDB".
func Needs(tb testing.TB, what string) {
	tb.Helper()
	if testing.Short() {
		tb.Skipf("needs %s: run `make test`", what)
	}
}

// Slow marks a test that takes several seconds.
func Slow(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("slow: run `make test`")
	}
}
