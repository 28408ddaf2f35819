package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Cards that come from GitHub have two kinds of rows that write there (docs/github.md). One is made
// for each event that changed something here. The other one, the progress row, is made for each launch:
// it posts there how the launch goes, until that ends. Both are in the lane of their hook, so that GitHub
// never holds up launches.
//
// A progress row is due when its launch has changed. The replica that changes the launch wakes the row. In
// case that replica dies in between, the row also looks by itself after a while. A worker that has posted
// the progress of a launch reads it once more after its settle: the row could not be woken while it was
// claimed.

// firstLook is when a new progress row looks at its launch, if nothing wakes it before.
const firstLook = 30 * time.Second

// outward reports whether the row writes to where its card comes from.
func outward(row *trigger.Effect) bool { return row.Kind == trigger.KindProjection && row.HookID != "" }

// comesFromOutside reports whether the event's card mirrors an issue.
func comesFromOutside(e trigger.Event) bool { return e.After != nil && e.After.External != nil }

// hookFor returns the hook that writes to where the event's card comes from; nil if none does. Of
// several, it is always the same one, so that nothing is written twice.
func hookFor(hooks []trigger.Hook, e *trigger.Event) (found *trigger.Hook) {
	if !comesFromOutside(*e) {
		return nil
	}
	for i := range hooks {
		h := &hooks[i]
		switch {
		case h.BoardID != e.After.BoardID || !h.HasToken() || !h.Hosts(e.After.External):
		case h.Follows(e.After.External.Repo):
			return h
		case found == nil: // the issue may be on its project, or the repository has another name now
			found = h
		}
	}
	return found
}

// WritesBack reports whether the event gets a row of the hook, one of the tenant's hooks, that writes
// what was changed here to where the card comes from.
func WritesBack(hooks []trigger.Hook, hook *trigger.Hook, e *trigger.Event) bool {
	by := hookFor(hooks, e)
	return by != nil && by.ID == hook.ID && writesChange(hook, e)
}

// writesChange reports whether the event changed something here that the hook writes.
func writesChange(hook *trigger.Hook, e *trigger.Event) bool {
	b, a := e.Before, e.After
	if e.Source != trigger.SourceBoard || e.Actor.Via != "" || b == nil || e.Kind == tracker.KindDeleted {
		return false
	}
	return e.Moved() && hook.Writes.Moves != trigger.Off || !sameLabels(b, a) && hook.Writes.Labels != trigger.Off ||
		hook.Writes.PostsComment(e) || hook.Writes.PostsAssignees(e)
}

func sameLabels(b, a *tracker.Snapshot) bool {
	if len(b.Labels) != len(a.Labels) {
		return false
	}
	for _, l := range a.Labels {
		if !b.HasLabel(l) {
			return false
		}
	}
	return true
}

// outwardRow makes the row that writes what an event changed.
func outwardRow(hookID string, e *trigger.Event, clock trigger.Clock) trigger.Effect {
	now, event := clock.Now(), *e
	event.Requires = append(slices.Clone(e.Requires), trigger.FeatureGitHub) // older replicas take it for a projection
	if all := (trigger.HookWrites{}); all.PostsComment(e) || all.PostsAssignees(e) {
		event.Requires = append(event.Requires, trigger.FeatureWriteComments)
	}
	return trigger.Effect{
		ID: trigger.HookEffectID(e.ID(), hookID, ""), TenantID: e.TenantID, Kind: trigger.KindProjection, Lane: trigger.LaneHook(hookID),
		State: trigger.StatePending, NotBefore: now, HookID: hookID, Replay: trigger.ReplaySafe,
		EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: event,
		CreatedAt: now, UpdatedAt: now,
	}
}

// progressRow makes the progress row of a launch.
func progressRow(launch *trigger.Effect, clock trigger.Clock) trigger.Effect {
	row := outwardRow(launch.HookID, &launch.Event, clock)
	row.ID, row.LaunchID = launch.ProgressID(), launch.ID
	row.NotBefore = row.CreatedAt.Add(firstLook)
	return row
}

// writeOutward carries out a row that writes to where its card comes from.
func (v *Evaluator) writeOutward(ctx context.Context, row *trigger.Effect) Evaluation {
	if v.Outward == nil {
		return Evaluation{Err: lookup(fmt.Errorf("write for hook %s: write-back is not configured on this replica", row.HookID))}
	}
	if err := trigger.CheckFeatures("event "+row.Event.ID(), row.Event.Requires); err != nil {
		return Evaluation{Err: lookup(err)} // newer replicas can execute it
	}
	var launch *trigger.Effect
	if row.LaunchID != "" {
		var err error
		launch, err = v.Outbox.EffectGet(ctx, row.TenantID, row.LaunchID)
		if errors.Is(err, tracker.ErrNotFound) { // it ended long ago
			return Evaluation{Outcome: trigger.OutcomeUpToDate}
		}
		if err != nil {
			return Evaluation{Err: lookup(err)}
		}
	}
	outcome, again, err := v.Outward.Write(ctx, row, launch)
	if le := (*trigger.LaunchError)(nil); err != nil && !errors.As(err, &le) {
		err = lookup(err)
	}
	if err != nil {
		return Evaluation{Err: err}
	}
	return Evaluation{Outcome: outcome, Again: again, PostedLaunch: launch}
}

// progressed reports whether a launch has changed so much that it is posted immediately.
func progressed(was, is *trigger.Effect) bool {
	return was.State != is.State || was.Generation != is.Generation || was.LatestRun().State != is.LatestRun().State
}

// WakeProgress makes a launch's progress row due, if there is one. Call it after the launch has changed.
// It reports whether the row is due now.
func WakeProgress(ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, launch *trigger.Effect) (woke bool, err error) {
	id := launch.ProgressID()
	if id == "" || launch.Reason == trigger.ReasonNotDue || launch.Reason == trigger.ReasonBlocked { // nothing is posted before a wait is over
		return false, nil
	}
	for range retry.Attempts(ctx) {
		row, err := outbox.EffectGet(ctx, launch.TenantID, id)
		if errors.Is(err, tracker.ErrNotFound) {
			row, err = newProgressRow(ctx, outbox, clock, launch)
		}
		if err != nil {
			return false, err
		}
		switch {
		case row.State == trigger.StateClaimed: // its worker looks at the launch again (wakeIfProgressed)
			return false, nil
		case row.State != trigger.StatePending && row.State != trigger.StateDone, row.State == trigger.StatePending && backsOff(row):
			return false, nil // it waits for a person, or for its next attempt
		}
		now := clock.Now()
		at := now
		if !at.After(row.UpdatedAt) {
			at = row.UpdatedAt.Add(time.Millisecond)
		}
		n, err := outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, trigger.PostStep(now, at))
		if n > 0 || err != nil { // perhaps only the answer is lost
			return true, errors.Join(err, markLanes(ctx, lanes, []trigger.LaneMark{{TenantID: row.TenantID, Lane: row.Lane, Due: now}}))
		}
	}
	return false, fmt.Errorf("wake %s: %w", id, tracker.ErrConflict)
}

// newProgressRow inserts the progress row of a launch that has none: it was removed after its retention, or
// the launch had been given up from the start.
func newProgressRow(ctx context.Context, outbox trigger.EffectOutbox, clock trigger.Clock, launch *trigger.Effect) (*trigger.Effect, error) {
	launch, err := outbox.EffectGet(ctx, launch.TenantID, launch.ID) // with all of its event
	if err != nil {
		return nil, err
	}
	row := progressRow(launch, clock)
	row.Posted.Comment.Began, row.Posted.Check.Began = launch.CreatedAt, launch.CreatedAt // an earlier one may have written them
	if _, err := outbox.EffectMaterialize(ctx, row.TenantID, []trigger.Effect{row}); err != nil {
		return nil, err
	}
	return outbox.EffectGet(ctx, row.TenantID, row.ID)
}

func (w *EffectWorker) wakeProgress(ctx context.Context, launch *trigger.Effect) {
	wake := func(ctx context.Context) (bool, error) { return WakeProgress(ctx, w.Outbox, w.Lanes, w.Clock, launch) }
	if err := w.wakeRows(ctx, wake); err != nil {
		w.Logger.Warn().Err(err).Str("tenant", launch.TenantID).Str("effect", launch.ID).Msg("worker: posting a launch's progress is delayed")
	}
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
	case progressed(posted, now):
		w.wakeProgress(ctx, now)
	}
}

// lendingOutward gives the slots of rows back that wait for an answer (slots.lend).
type lendingOutward struct {
	trigger.Outward
	slots  *slots
	lane   laneKey
	onWait func()
}

// Write implements trigger.Outward.
func (o lendingOutward) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	defer o.slots.lend(o.lane, 1, o.onWait)()
	return o.Outward.Write(ctx, row, launch)
}
