package actions

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file executes the rows of `then`. runs/then.go inserts them.

// Then makes an attempt at a `then` row. The launch has passed all conditions and limits, so
// the row only waits for the launch's earlier actions (A2, in order). One that has failed does not
// hold it up.
func (x *Executor) Then(ctx context.Context, row *trigger.Effect) Result {
	sub, err := rows.Subscription(ctx, x.Config.Subscriptions(), row)
	if err != nil {
		return Result{Err: err}
	}
	ofLaunch, err := x.rowsOfLaunch(ctx, row)
	if err != nil {
		return Result{Err: rows.Lookup(err)}
	}
	if slices.ContainsFunc(ofLaunch, func(o trigger.Effect) bool {
		return o.Job() == trigger.JobThen && o.Cue.Compare(row.Cue) < 0 && o.State.Live()
	}) {
		return Result{Postponed: rows.AwaitEarlier(row, x.Board.Clock.Now())}
	}
	if err := rows.ReadColumnNames(ctx, x.Config.Boards(), row, sub); err != nil {
		return Result{Err: err}
	}
	return x.Apply(ctx, row, sub)
}

// rowsOfLaunch returns the launch of a `then` row, if it still exists, and its `then` rows.
func (x *Executor) rowsOfLaunch(ctx context.Context, row *trigger.Effect) ([]trigger.Effect, error) {
	rows, err := x.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID)}.Select(trigger.ViewSummary))
	return slices.DeleteFunc(rows, func(o trigger.Effect) bool { return cmp.Or(o.LaunchID, o.ID) != row.LaunchID }), err
}

// superseded reports whether a later action of the row's launch was applied, so that the row's would
// come out of order (A2, in order). card is the row's, or nil; it must be read first.
func (x *Executor) superseded(ctx context.Context, row *trigger.Effect, card *tracker.Card) (bool, error) {
	if row.Job() != trigger.JobThen {
		return false, nil
	}
	rows, err := x.rowsOfLaunch(ctx, row)
	if err != nil {
		return false, err
	}
	if !slices.ContainsFunc(rows, func(o trigger.Effect) bool { return o.ID == row.LaunchID }) {
		// The launch ended so long ago that it was removed, perhaps with its later actions.
		return row.Cue.Moment != trigger.MomentSucceeded && row.Cue.Moment != trigger.MomentStopped, nil
	}
	return slices.ContainsFunc(rows, func(o trigger.Effect) bool {
		return o.Job() == trigger.JobThen && o.Cue.Compare(row.Cue) > 0 && (o.Outcome.Applied() || o.Generation > 0 || WrittenBy(&o, card) != "")
	}), nil
}

// laterRunStarted reports whether a run of the same subscription and card started after the run of a
// `then` row.
func (x *Executor) laterRunStarted(ctx context.Context, row *trigger.Effect) (bool, error) {
	if row.Job() != trigger.JobThen {
		return false, nil
	}
	ofCard, err := x.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, Newest: true, Limit: rows.RecentMax}.Select(trigger.ViewStatus))
	return slices.ContainsFunc(ofCard, func(o trigger.Effect) bool {
		switch {
		case !o.Job().ForBot() || o.SubscriptionID != row.SubscriptionID || o.AcceptedAt().IsZero():
			return false
		case o.ID == row.LaunchID:
			return o.Generation > row.Cue.Generation || row.Cue.Rejected
		}
		return cmp.Or(o.AcceptedAt().Compare(row.Cue.StartedAt), cmp.Compare(o.ID, row.LaunchID)) > 0
	}), err
}
