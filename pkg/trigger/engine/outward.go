package engine

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// writeOutward makes an attempt at a row that calls its card's tracker.
func (v *Evaluator) writeOutward(ctx context.Context, row *trigger.Effect) Evaluation {
	written, err := writeback.Write(ctx, v.Store, v.Outward, row)
	return Evaluation{Outcome: written.Outcome, Again: written.Again, PostedLaunch: written.PostedLaunch, Err: err}
}

// wakeIfProgressed wakes the progress row of a launch again if the launch has changed since it was posted.
// posted may be nil.
func (w *EffectWorker) wakeIfProgressed(ctx context.Context, posted *trigger.Effect) {
	if posted == nil {
		return
	}
	now, err := w.Outbox.EffectGet(ctx, posted.TenantID, posted.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
	case err != nil:
		w.Logger.Warn().Err(err).Str("tenant", posted.TenantID).Str("effect", posted.ID).Msg("worker: posting a launch's progress is delayed")
	case rows.Progressed(posted, now), posted.Question() != now.Question():
		w.waker().Progress(ctx, now)
	}
}
