package waiting

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/oldpaths"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// postponeForPaths postpones a run for all cards while polls read the paths that it needs, and reports whether it did.
func (w *Waits) postponeForPaths(ctx context.Context, sub *trigger.Subscription, m *match.Matcher) (waits bool, _ error) {
	sweep := sub.Schedule.Sweep
	err := oldpaths.Awaited(ctx, w.Store, m, sweep.At, func(*tracker.Card) bool {
		waits = true
		return false
	})
	if !waits {
		return false, err
	}
	now := w.Store.Now()
	pause := retry.Growing(now.Sub(sweep.At), time.Second, window.PollWait)
	_, err = moveSchedule(ctx, w.Store, sub, sub.WithSweep(sweep, now.Add(pause)))
	return true, err
}
