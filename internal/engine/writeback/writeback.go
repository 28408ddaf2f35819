// Package writeback decides which events are written to a card's tracker, and executes the rows that call a tracker.
//
// Two kinds of rows write to a card's tracker. Each event that has changed the card here gets a write-back
// row. Each launch gets a progress row, which posts its status until it ends. Both are in the lane of their
// hook, so that a tracker never holds up launches.
package writeback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// HookFor returns the hook that writes to where the event's card comes from; nil if none does. Of
// several, it is always the same one, so that nothing is written twice.
func HookFor(hooks []trigger.Hook, e *trigger.Event) *trigger.Hook {
	if !rows.ComesFromOutside(*e) {
		return nil
	}
	return editplan.HookFor(hooks, e.After, func(h *trigger.Hook) bool { return h.Serving(e) })
}

// WritesChange reports whether the event changed something here that the hook writes, is a command, or
// leaves a label to remove.
func WritesChange(hook *trigger.Hook, e *trigger.Event) bool {
	b, a := e.Before, e.After
	if e.Source != trigger.SourceBoard || e.Actor.Via != "" || b == nil || e.Kind == tracker.KindDeleted {
		return e.Kind == tracker.KindCommand || leavesStatusLabel(hook, e)
	}
	moves := e.Moved() && hook.Writes.Moves != trigger.Off
	labels := !sameLabels(b, a) && hook.Writes.Labels != trigger.Off
	return moves || labels ||
		hook.Writes.PostsComment(e) || hook.Writes.PostsAssignees(e) || (e.ChangesLock() && trackercap.Of(hook.Provider).Locks)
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

// Result is the result of a successful attempt.
type Result struct {
	Outcome trigger.Outcome
	// Again, if positive, says when the row has more to do.
	Again time.Duration
	// PostedLaunch is the launch whose progress the row has posted, as it was then.
	PostedLaunch *trigger.Effect
}

// Write carries out a row that writes to where its card comes from. If outward is nil, the row is postponed.
func Write(ctx context.Context, outbox trigger.EffectOutbox, outward trigger.Outward, row *trigger.Effect) (Result, error) {
	if outward == nil {
		return Result{}, rows.Lookup(fmt.Errorf("write for hook %s: write-back is not configured on this replica", row.HookID))
	}
	if err := trigger.CheckFeatures("event "+row.Event.ID(), row.Event.Requires); err != nil {
		return Result{}, rows.Lookup(err) // newer replicas can execute it
	}
	var launch *trigger.Effect
	if row.Job() == trigger.JobProgress {
		var err error
		launch, err = outbox.EffectGet(ctx, row.TenantID, row.LaunchID)
		if errors.Is(err, tracker.ErrNotFound) { // it ended long ago
			return Result{Outcome: trigger.OutcomeUpToDate}, nil
		}
		if err != nil {
			return Result{}, rows.Lookup(err)
		}
	}
	if bulkwork.IsLane(row.Lane) {
		ctx = pace.WithBulk(ctx)
	}
	outcome, again, err := outward.Write(ctx, row, launch)
	if le := (*trigger.LaunchError)(nil); err != nil && !errors.As(err, &le) {
		err = rows.Lookup(err)
	}
	if err != nil {
		return Result{}, err
	}
	return Result{Outcome: outcome, Again: again, PostedLaunch: launch}, nil
}

// Writes reports whether the event gets a row of the hook, which is one of the tenant's hooks. That row writes
// the change to the card's tracker.
func Writes(hooks []trigger.Hook, hook *trigger.Hook, e *trigger.Event) bool {
	by := HookFor(hooks, e)
	return by != nil && by.ID == hook.ID && WritesChange(hook, e)
}
