package wait

import (
	"testing"
	"time"
)

// OneMonth lets a test run within one calendar month in UTC, in which members' runs are counted. Shortly before a
// month's end, it waits for the next month. A test in virtual time doesn't need it.
func OneMonth(tb testing.TB) {
	tb.Helper()
	if left := untilSafeMonth(time.Now()); left > 0 {
		tb.Logf("waiting %s for the next month", left)
		time.Sleep(left)
	}
}

// untilSafeMonth returns the time until the month's end, or 0 if that is longer than a test takes.
func untilSafeMonth(now time.Time) time.Duration {
	const longestTest = 2 * Deadline
	year, month, _ := now.UTC().Date()
	left := time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC).Sub(now)
	if left > longestTest {
		return 0
	}
	return left
}
