// Package retry repeats operations that met concurrent ones.
package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// Max is the maximum number of attempts. With each conflict another operation has
// succeeded.
const Max = 100

// Attempts yields up to Max times. From the third time on it first waits a random time, so
// that the operations don't conflict again. The wait ends early when ctx ends.
func Attempts(ctx context.Context) func(yield func() bool) {
	return func(yield func() bool) {
		for try := range Max {
			if try >= 2 {
				_ = Sleep(ctx, rand.N(min(time.Millisecond<<min(try, 10), 100*time.Millisecond))) //nolint:gosec // jitter is no secret
			}
			if !yield() {
				return
			}
		}
	}
}

// Sleep waits for d. It returns the context's error if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Growing returns when to look again at something that has waited for age: after a tenth of that, within the bounds.
// A long wait thus costs few checks, and its end is noticed at most a tenth late.
func Growing(age, least, most time.Duration) time.Duration { return min(max(age/10, least), most) }
