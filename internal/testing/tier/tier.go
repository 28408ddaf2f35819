// Package tier assigns a test to `make quick`, which runs with -short, to `make test-all`, or to `make soak`.
package tier

import (
	"os"
	"testing"
)

// EnvVariants is the environment variable whose value "all" also runs the tests that call [Soak].
const EnvVariants = "TRIGGERD_TEST_VARIANTS"

// Needs marks a test that needs more than Go and git, such as "MongoDB".
func Needs(tb testing.TB, what string) {
	tb.Helper()
	if testing.Short() {
		tb.Skipf("needs %s: run `make test-all`", what)
	}
}

// Slow marks a test that takes several seconds.
func Slow(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("slow: run `make test-all`")
	}
}

// AllVariants reports whether the further variants of tests run too.
func AllVariants() bool { return os.Getenv(EnvVariants) == "all" }

// Soak marks a further variant: it repeats a test of `make test-all` with another store, tracker, forge or input.
func Soak(tb testing.TB) {
	tb.Helper()
	if !AllVariants() {
		tb.Skip("a further variant: run `make test-all VARIANTS=all`")
	}
}

// SoakUnless is [Soak] for each variant of a test but those that `make test-all` runs.
func SoakUnless(tb testing.TB, inMakeTest bool) {
	tb.Helper()
	if !inMakeTest {
		Soak(tb)
	}
}

// Count returns how many inputs a test tries: few in `make test-all`, and all with the further variants.
func Count(few, all int) int {
	if AllVariants() {
		return all
	}
	return few
}

// First returns the first few inputs in `make test-all`, and all with the further variants.
func First[T any](few int, inputs []T) []T { return inputs[:Count(few, len(inputs))] }
