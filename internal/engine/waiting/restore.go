package waiting

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A timer that a restore's pause holds stays in the state waiting, so that its card's import can still end or restart it.

// restoreCheckMax is the longest time between two checks of a row that a restore's pause holds.
const restoreCheckMax = 10 * time.Second

// readRestore returns the restore's pause if that may hold one of the rows; otherwise nil.
func (w *Waits) readRestore(ctx context.Context, due []trigger.Effect) (*trigger.Pause, error) {
	if !slices.ContainsFunc(due, func(row trigger.Effect) bool { return restored.Holds(&row) }) {
		return nil, nil
	}
	return w.restore.Pause(ctx, w.Store)
}

// heldByRestore returns the result for a due row that the restore's pause holds.
func (v *waitView) heldByRestore() trigger.WaitResult {
	pause := retry.Growing(v.now.Sub(v.restore.At), time.Second, restoreCheckMax).Truncate(time.Second)
	fate := trigger.Fate{State: trigger.StateWaiting, Reason: trigger.Reason(waitcause.RestorePaused)}
	return trigger.WaitResult{Fate: fate, CheckAt: v.now.Add(pause)}
}

// lostSince returns the time from which a restore has lost the changes of the cards that the events import. It returns
// zero unless the restore's pause still lasts.
func (w *Waits) lostSince(ctx context.Context, events []trigger.Event) (time.Time, error) {
	if !slices.ContainsFunc(events, func(e trigger.Event) bool { return reportsActivity(&e) }) {
		return time.Time{}, nil
	}
	pause, err := w.restore.Pause(ctx, w.Store)
	if pause == nil {
		return time.Time{}, err
	}
	return pause.BackupAt, nil
}

// reportsActivity reports whether the event is the import of an existing keyed card that says when the card last changed.
func reportsActivity(e *trigger.Event) bool {
	return e.Kind == tracker.KindImported && e.Before != nil && !e.Change.ActiveAt.IsZero()
}

// restartAt returns the time from which the card's waiting timers count after an event; zero if they continue. An import
// that replaces lost or discarded changes restarts them, because the card may have left its state and returned meanwhile.
func restartAt(e *trigger.Event, lostSince time.Time) time.Time {
	activeAt := e.Change.ActiveAt
	followsLoss := !lostSince.IsZero() && reportsActivity(e) && activeAt.After(lostSince)
	switch {
	case e.Change.Discards, followsLoss && activeAt.After(e.At):
		return e.At
	case followsLoss:
		return activeAt
	}
	return time.Time{}
}
