package handover

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Work counts what a trigger has yet to do.
type Work struct {
	// Timers are not due.
	Timers int
	// Launches are the unsent launches of bots, and the actions that wait for a person.
	Launches int
	// Failures are the failed and unconfirmed rows, and the events that the trigger could not evaluate.
	Failures int
	// Runs are in progress, or have an action of `then` left.
	Runs int
}

// NeedsTrigger reports whether deleting the trigger would lose work.
func (w Work) NeedsTrigger() bool { return w.Launches+w.Failures+w.Runs > 0 }

// WorkOf counts the work of a trigger.
func WorkOf(ctx context.Context, store trigger.Store, s *trigger.Subscription) (w Work, _ error) {
	// Rows move meanwhile. Runs are read twice, because a run precedes its `then`, and follows its claim.
	states := []trigger.State{
		trigger.StateRunning, trigger.StateDone, trigger.StateWaiting, trigger.StatePending, trigger.StateClaimed,
		trigger.StateHeld, trigger.StateRunning, trigger.StateFailed, trigger.StateReconcile,
	}
	seen := make(map[string]bool)
	count := func(rows []trigger.Effect) error {
		for i := range rows {
			if row := &rows[i]; !seen[row.ID] {
				seen[row.ID] = true
				w.add(row)
			}
		}
		return nil
	}
	for _, state := range states {
		q := trigger.EffectQuery{TenantID: s.TenantID, EffectFilter: trigger.EffectFilter{State: state, SubscriptionID: s.ID}}
		if state == trigger.StateDone {
			if s.Then.IsZero() {
				continue
			}
			q.UpdatedFrom = store.Now().Add(-thenQueuedWithin)
		}
		if err := readPages(ctx, store, q, count); err != nil {
			return w, err
		}
	}
	err := w.addPoison(ctx, store, s)
	return w, err
}

// thenQueuedWithin bounds the search for finished launches whose `then` has no row yet.
const thenQueuedWithin = 24 * time.Hour

func (w *Work) add(row *trigger.Effect) {
	awaitsPerson := row.State == trigger.StateHeld && !isPaused(row)
	switch {
	case row.State == trigger.StateDone:
		if row.HasThen && !row.AnnounceAt.IsZero() {
			w.Runs++
		}
	case row.MadeGoodBy != "":
	case row.State.Parked():
		w.Failures++
	case row.State == trigger.StateRunning, row.Job() == trigger.JobThen:
		w.Runs++
	case row.Reason.AwaitsTime():
		w.Timers++
	case row.Job().ForBot(), awaitsPerson, row.Owed():
		w.Launches++
	}
}

func (w *Work) addPoison(ctx context.Context, store trigger.Store, s *trigger.Subscription) error {
	m := match.Stored(s)
	q := trigger.EffectQuery{TenantID: s.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed, Reason: trigger.ReasonPoison}}
	return readPages(ctx, store, q.Select(trigger.ViewWhole), func(rows []trigger.Effect) error {
		for i := range rows {
			if engine.PoisonOf(&rows[i], m) {
				w.Failures++
			}
		}
		return nil
	})
}
