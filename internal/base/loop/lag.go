package loop

import (
	"context"
	"crypto/sha256"
	"math"
	"math/rand/v2"
	"sync"
	"time"
)

// lagSeed is set only by the linker, for `make test JITTER=seed`. A released binary has no way to set it.
var lagSeed string

const (
	lagShortest = 50 * time.Microsecond
	lagLongest  = 250 * time.Millisecond
)

// Lag returns at once, except in a build for `make test JITTER=seed`. There it delays the caller at random,
// as a busy machine would, so that a test fails if it does not wait for background work. Requests are delayed too,
// so that such work also comes between two requests of a test.
func Lag(ctx context.Context) {
	if lagSeed != "" {
		seededLags().sleep(ctx)
	}
}

type withoutLagKey struct{}

// WithoutLag returns a context whose work Lag does not delay. It is for tests that count the commands of a cohort,
// which splits if a member is delayed.
func WithoutLag(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutLagKey{}, true)
}

var seededLags = sync.OnceValue(func() *lags { return newLags(lagSeed) })

// lags is a sequence of delays. The seed determines the sequence, but not which goroutine gets which delay.
type lags struct {
	mu     sync.Mutex
	random *rand.Rand
}

func newLags(seed string) *lags {
	return &lags{random: rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed))))} //nolint:gosec // delays are no secret
}

// next returns a delay. Each order of magnitude is equally likely, because a test can be wrong both when the
// work comes between two of its calls and when the work comes after all of them.
func (l *lags) next() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	factor := math.Pow(float64(lagLongest/lagShortest), l.random.Float64())
	return time.Duration(float64(lagShortest) * factor)
}

func (l *lags) sleep(ctx context.Context) {
	if inVirtualTime() || ctx.Value(withoutLagKey{}) != nil {
		return
	}
	timer := time.NewTimer(l.next())
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

// inVirtualTime reports whether the caller runs under testing/synctest, whose clock starts in the year 2000.
// Such a test does not depend on the machine's speed, and may assert exact times.
func inVirtualTime() bool { return time.Now().Year() < 2020 }
