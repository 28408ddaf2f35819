// Package wait has the one deadline under which tests wait for a signal.
package wait

import (
	"testing"
	"time"
)

// Deadline bounds every wait for something that must happen. It only turns a hang into a failure,
// so it is far longer than a slow or busy machine needs.
const Deadline = 3 * time.Minute

// Until polls done in the caller's goroutine until it returns true, and fails the test at the Deadline.
// The pauses grow, so that polling does not take the processor from what the test waits for.
func Until(tb testing.TB, what string, done func() bool) {
	tb.Helper()
	const longestPause = 50 * time.Millisecond
	deadline := time.Now().Add(Deadline)
	for pause := time.Millisecond; !done(); pause = min(2*pause, longestPause) {
		if time.Now().After(deadline) {
			tb.Fatalf("timed out after %s waiting for: %s", Deadline, what)
		}
		time.Sleep(pause)
	}
}

// Receive returns the next value of a channel, and fails the test at the Deadline.
func Receive[T any](tb testing.TB, what string, values <-chan T) T {
	tb.Helper()
	var value T
	select {
	case value = <-values:
	case <-time.After(Deadline):
		tb.Fatalf("timed out after %s waiting for: %s", Deadline, what)
	}
	return value
}
