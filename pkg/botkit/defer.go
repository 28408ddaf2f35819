package botkit

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Defer ends a run from Attach as a DeferredError does. The process that works on it is told to stop with
// its next report.
func (r *Run) Defer(ctx context.Context, until time.Time, text string) error {
	if err := r.Flush(ctx); err != nil {
		return err
	}
	_, err := r.report(ctx, trigger.Report{State: trigger.RunDeferred, Until: until, Text: text})
	return err
}
