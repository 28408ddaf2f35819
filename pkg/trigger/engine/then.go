package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Each moment of a launch for which its subscription has an action in `then` gets a row. The replica
// that changes the launch inserts it right away. In case that replica dies, the same write marks the
// launch for the announcer, which inserts the row before it removes the mark.

// Bounds of the time for which a pending row waits before it checks again whether it is its turn.
const (
	turnWaitMin = 20 * time.Millisecond
	turnWaitMax = 5 * time.Second
)

func turnWait(row *trigger.Effect, now time.Time) time.Duration {
	return min(max(now.Sub(row.CreatedAt)/4, turnWaitMin), turnWaitMax)
}

// insertThen inserts the rows of a launch's cues that don't exist yet. read is when the launch was
// read.
func (r *Runs) insertThen(ctx context.Context, launch *trigger.Effect, read time.Time) error {
	cues := launch.Cues()
	if len(cues) == 0 {
		return nil
	}
	sub, err := subscriptionOf(ctx, r.Config.Subscriptions(), launch)
	if err != nil || sub == nil {
		return err
	}
	marks := LaneMarks{}
	for _, cue := range cues {
		if *sub.Then.At(cue.Moment) == nil {
			continue
		}
		if loop.WallTime().Sub(read) > board.StaleAfter { // the row may have ended and been removed (R4, retention)
			return board.ErrStale
		}
		// One at a time, so that no row exists without those before it (A2, in order).
		refs, err := r.Outbox.EffectMaterialize(ctx, launch.TenantID, []trigger.Effect{thenRow(launch, cue, r.Clock.Now())})
		if err != nil {
			return err
		}
		if refs[0].State == trigger.StatePending {
			marks.at(launch.TenantID, trigger.LaneActions, refs[0].NotBefore)
		}
	}
	if err := markLanes(ctx, r.Lanes, marks.List()); err != nil {
		return err
	}
	if len(marks) > 0 && r.Wake != nil {
		r.Wake()
	}
	return nil
}

// startThen inserts the `then` rows of a launch that has just changed, so that they need not wait for
// the announcer.
func (r *Runs) startThen(ctx context.Context, changed *trigger.Effect) {
	read := loop.WallTime()
	launch, err := r.Outbox.EffectGet(ctx, changed.TenantID, changed.ID)
	if err == nil && !launch.AnnounceAt.IsZero() {
		err = r.insertThen(ctx, launch, read)
	}
	if err != nil {
		r.Logger.Warn().Err(err).Str("tenant", changed.TenantID).Str("effect", changed.ID).Msg("run: the actions of then could not be queued; the announcer will queue them")
	}
}

// thenRow returns the row for a cue of a launch. It has the launch's event, so that a run and its
// actions are one step in the chain of causes.
func thenRow(launch *trigger.Effect, cue trigger.Cue, now time.Time) trigger.Effect {
	event := launch.Event
	if approval := launch.Approval(); approval != nil { // it covers the event, and the text of its revision
		event.Account = tracker.Account{}
		event.TrackerAt = time.Time{}
		event.CardRev = max(event.CardRev, approval.CardRev)
	}
	key := ""
	if launch.Key != "" {
		key = trigger.ThenID(launch.Key, &cue)
	}
	return trigger.Effect{
		ID: trigger.ThenID(launch.ID, &cue), Key: key, TenantID: launch.TenantID, Kind: trigger.KindAction, Lane: trigger.LaneActions,
		State: trigger.StatePending, NotBefore: now, Replay: trigger.ReplaySafe,
		SubscriptionID: launch.SubscriptionID, SubscriptionRevision: launch.SubscriptionRevision, LaunchID: launch.ID, Cue: &cue,
		EventSeq: launch.EventSeq, CardID: launch.CardID, CardRev: launch.CardRev, Event: event, Person: launch.Person,
		CreatedAt: now, UpdatedAt: now,
	}
}

// followThen marks a launch whose subscription has gained `then` since the launch was created.
func (v *Evaluator) followThen(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) error {
	if row.HasThen || !row.Kind.Launches() || sub == nil || sub.Then.IsZero() {
		return nil
	}
	err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.SetField("has_then", true, trigger.StateClaimed))
	row.HasThen = err == nil
	return err
}

// evaluateThen makes an attempt at a `then` row. The launch has passed all conditions and limits, so
// the row only waits for the launch's earlier actions (A2, in order). One that has failed does not
// hold it up.
func (v *Evaluator) evaluateThen(ctx context.Context, row *trigger.Effect) Evaluation {
	sub, err := subscriptionOf(ctx, v.Config.Subscriptions(), row)
	if err != nil {
		return Evaluation{Err: err}
	}
	rows, err := v.rowsOfLaunch(ctx, row)
	if err != nil {
		return Evaluation{Err: lookup(err)}
	}
	if slices.ContainsFunc(rows, func(o trigger.Effect) bool { return o.Cue != nil && o.Cue.Compare(row.Cue) < 0 && o.State.Live() }) {
		return Evaluation{Wait: turnWait(row, v.Board.Clock.Now())}
	}
	return v.act(ctx, row, sub)
}

// rowsOfLaunch returns the launch of a `then` row, if it still exists, and its `then` rows.
func (v *Evaluator) rowsOfLaunch(ctx context.Context, row *trigger.Effect) ([]trigger.Effect, error) {
	rows, err := v.Outbox.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID), Fields: []string{"state", "outcome", "generation", "cue"},
	})
	return slices.DeleteFunc(rows, func(o trigger.Effect) bool { return cmp.Or(trigger.ThenLaunchID(o.ID), o.ID) != row.LaunchID }), err
}

// superseded reports whether a later action of the row's launch was applied, so that the row's would
// come out of order (A2, in order). card is the row's, or nil; it must be read first.
func (v *Evaluator) superseded(ctx context.Context, row *trigger.Effect, card *tracker.Card) (bool, error) {
	if row.Cue == nil {
		return false, nil
	}
	rows, err := v.rowsOfLaunch(ctx, row)
	if err != nil {
		return false, err
	}
	if !slices.ContainsFunc(rows, func(o trigger.Effect) bool { return o.ID == row.LaunchID }) {
		// The launch ended so long ago that it was removed, perhaps with its later actions.
		return row.Cue.Moment != trigger.MomentSucceeded && row.Cue.Moment != trigger.MomentStopped, nil
	}
	return slices.ContainsFunc(rows, func(o trigger.Effect) bool {
		return o.Cue != nil && o.Cue.Compare(row.Cue) > 0 && (o.Outcome.Applied() || o.Generation > 0 || writtenBy(&o, card) != "")
	}), nil
}

// laterRunStarted reports whether a run of the same subscription and card started after the run of a
// `then` row.
func (v *Evaluator) laterRunStarted(ctx context.Context, row *trigger.Effect) (bool, error) {
	if row.Cue == nil {
		return false, nil
	}
	rows, err := v.Outbox.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, CardIDs: []string{row.CardID}, Newest: true, Limit: causeRows,
		Fields: []string{"kind", "state", "outcome", "generation", "subscription_id", "done_at", "run.started_at"},
	})
	return slices.ContainsFunc(rows, func(o trigger.Effect) bool {
		switch {
		case !o.Kind.Launches() || o.SubscriptionID != row.SubscriptionID || o.AcceptedAt().IsZero():
			return false
		case o.ID == row.LaunchID:
			return o.Generation > row.Cue.Generation || row.Cue.Rejected
		}
		return cmp.Or(o.AcceptedAt().Compare(row.Cue.StartedAt), cmp.Compare(o.ID, row.LaunchID)) > 0
	}), err
}

// insertThen inserts the `then` rows that the launches owe.
func (a *Announcer) insertThen(ctx context.Context, rows []trigger.Effect, read time.Time) error {
	var errs []error
	for i := range rows {
		errs = append(errs, a.Runs.insertThen(ctx, &rows[i], read))
	}
	return errors.Join(errs...)
}
