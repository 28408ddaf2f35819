package deliver

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// baseTrusted is how long a result of the base counts. The check may depend on something outside the repository.
	baseTrusted = 30 * time.Minute
	// baseChecksMax is how many commits' results are remembered.
	baseChecksMax = 64
)

// baseResult is the outcome of the check on a commit of the base.
type baseResult struct {
	commit       string
	red, inSetup bool
	// output is the quoted end of the failed command's output.
	output string
	at     time.Time
}

func (b *baseResult) expiry() time.Time { return b.at.Add(baseTrusted) }

// freshness has the times before which a failure and a success of the base don't count.
type freshness struct{ red, green time.Time }

// holds reports whether a result, which may be nil, spares another check.
func (b *baseResult) holds(since freshness) bool {
	if b == nil {
		return false
	}
	notBefore := since.green
	if b.red {
		notBefore = since.red
	}
	return !b.at.Before(notBefore) && time.Now().Before(b.expiry())
}

// baseChecks lets all rounds of a runner share one check of each commit. A restart forgets the results, since it
// may bring other settings.
type baseChecks struct {
	mu     sync.Mutex
	latest []*baseCheck
}

type baseCheck struct {
	commit string
	// running is held during the check.
	running chan struct{}
	result  atomic.Pointer[baseResult]
}

func (c *baseChecks) of(commit string) *baseCheck {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.latest, func(b *baseCheck) bool { return b.commit == commit }); i >= 0 {
		return c.latest[i]
	}
	if len(c.latest) == baseChecksMax {
		c.latest = slices.Delete(c.latest, 0, 1)
	}
	added := &baseCheck{commit: commit, running: make(chan struct{}, 1)}
	c.latest = append(c.latest, added)
	return added
}

// get returns the commit's result, and calls check if there is none, or only an outdated one. Other
// callers wait for that call. If it returns an error, such as its run's stop, the next one takes over.
func (b *baseCheck) get(ctx context.Context, since freshness, check func() (baseResult, error)) (*baseResult, error) {
	select {
	case b.running <- struct{}{}:
		defer func() { <-b.running }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if known := b.result.Load(); known.holds(since) {
		return known, nil
	}
	found, err := check()
	if err != nil {
		return nil, err
	}
	found.commit = b.commit
	found.at = time.Now().Round(0) // the monotonic clock stands still while a laptop sleeps
	b.result.Store(&found)
	return &found, nil
}

// hasFailed reports whether the latest check of the commit in this process has failed.
func (b *baseCheck) hasFailed() bool {
	known := b.result.Load()
	return known != nil && known.red
}
