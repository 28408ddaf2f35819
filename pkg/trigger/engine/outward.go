package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bulkwork"
	"github.com/triggerd/triggerd/internal/service/pace"
	"github.com/triggerd/triggerd/internal/service/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Two kinds of rows write to a card's tracker. Each event that has changed the card here gets a write-back
// row. Each launch gets a progress row, which posts its status until it ends. Both are in the lane of their
// hook, so that a tracker never holds up launches.

// comesFromOutside reports whether the event's card mirrors an issue.
func comesFromOutside(e trigger.Event) bool { return e.After != nil && e.After.External != nil }

// hookFor returns the hook that writes to where the event's card comes from; nil if none does. Of
// several, it is always the same one, so that nothing is written twice.
func hookFor(hooks []trigger.Hook, e *trigger.Event) *trigger.Hook {
	if !comesFromOutside(*e) {
		return nil
	}
	return writestate.HookFor(hooks, e.After, func(h *trigger.Hook) bool { return h.Serving(e) })
}

// WritesBack reports whether the event gets a row of the hook, one of the tenant's hooks, that writes
// what was changed here to where the card comes from.
func WritesBack(hooks []trigger.Hook, hook *trigger.Hook, e *trigger.Event) bool {
	by := hookFor(hooks, e)
	return by != nil && by.ID == hook.ID && writesChange(hook, e)
}

// writesChange reports whether the event changed something here that the hook writes, is a command, or
// leaves a label to remove.
func writesChange(hook *trigger.Hook, e *trigger.Event) bool {
	b, a := e.Before, e.After
	if e.Source != trigger.SourceBoard || e.Actor.Via != "" || b == nil || e.Kind == tracker.KindDeleted {
		return e.Kind == tracker.KindCommand || leavesStatusLabel(hook, e)
	}
	return e.Moved() && hook.Writes.Moves != trigger.Off || !sameLabels(b, a) && hook.Writes.Labels != trigger.Off ||
		hook.Writes.PostsComment(e) || hook.Writes.PostsAssignees(e) || (e.ChangesLock() && writestate.HasLocks(hook))
}

// leavesStatusLabel reports whether the event has closed or reopened an issue that may still have the label of its last column.
func leavesStatusLabel(hook *trigger.Hook, e *trigger.Event) bool {
	if hook.StatusLabels == "" || hook.Writes.Moves == trigger.Off || e.Kind == tracker.KindImported {
		return false
	}
	if !e.Moved() {
		return false
	}
	// The issue of an archived card keeps the label of NotPlanned, so a reopening can begin in any column.
	revived := hook.Columns.NotPlanned != "" && (e.Before.ColumnID == hook.Columns.NotPlanned || e.After.ColumnID == hook.Columns.Open)
	abandonedPull := e.After.External.IsPullRequest() && e.After.ColumnID == hook.Columns.NotPlanned
	return revived || abandonedPull || e.After.ColumnID == hook.Columns.Closed
}

func sameLabels(b, a *tracker.Snapshot) bool {
	return len(b.Labels) == len(a.Labels) && !slices.ContainsFunc(a.Labels, func(l string) bool { return !b.HasLabel(l) })
}

// writeOutward carries out a row that writes to where its card comes from.
func (v *Evaluator) writeOutward(ctx context.Context, row *trigger.Effect) Evaluation {
	if v.Outward == nil {
		return Evaluation{Err: rows.Lookup(fmt.Errorf("write for hook %s: write-back is not configured on this replica", row.HookID))}
	}
	if err := trigger.CheckFeatures("event "+row.Event.ID(), row.Event.Requires); err != nil {
		return Evaluation{Err: rows.Lookup(err)} // newer replicas can execute it
	}
	var launch *trigger.Effect
	if row.Job() == trigger.JobProgress {
		var err error
		launch, err = v.Outbox.EffectGet(ctx, row.TenantID, row.LaunchID)
		if errors.Is(err, tracker.ErrNotFound) { // it ended long ago
			return Evaluation{Outcome: trigger.OutcomeUpToDate}
		}
		if err != nil {
			return Evaluation{Err: rows.Lookup(err)}
		}
	}
	if bulkwork.IsLane(row.Lane) {
		ctx = pace.WithBulk(ctx)
	}
	outcome, again, err := v.Outward.Write(ctx, row, launch)
	if le := (*trigger.LaunchError)(nil); err != nil && !errors.As(err, &le) {
		err = rows.Lookup(err)
	}
	if err != nil {
		return Evaluation{Err: err}
	}
	return Evaluation{Outcome: outcome, Again: again, PostedLaunch: launch}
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
