package servertest

import (
	"context"
	"sync/atomic"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Replicated adds majority.Store to a store. Its other methods keep working, unless the test fails them.
type Replicated struct {
	trigger.Store
	// Stalled means that the secondaries don't replicate, and Down that they don't respond.
	Stalled, Down atomic.Bool
}

// MajorityAwait implements majority.Store.
func (r *Replicated) MajorityAwait(ctx context.Context, _ string) error {
	if r.MajorityMissing(ctx) {
		return context.DeadlineExceeded
	}
	return nil
}

// MajorityMissing implements majority.Store.
func (r *Replicated) MajorityMissing(context.Context) bool { return r.Stalled.Load() || r.Down.Load() }

// MajorityUnreachable implements majority.Store.
func (r *Replicated) MajorityUnreachable() bool { return r.Down.Load() }
