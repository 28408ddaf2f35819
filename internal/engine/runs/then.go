package runs

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Each moment of a launch for which its subscription has an action in `then` gets a row. The replica
// that changes the launch inserts it right away. In case that replica dies, the same write marks the
// launch for the announcer, which inserts the row before it removes the mark.

// QueueThen inserts the `then` rows of a launch that has just changed, so that they need not wait for
// the announcer.
func QueueThen(ctx context.Context, r *Runs, changed *trigger.Effect) {
	if !changed.HasThen {
		return
	}
	read := loop.WallTime()
	launch, err := r.Outbox.EffectGet(ctx, changed.TenantID, changed.ID)
	if err == nil && !launch.AnnounceAt.IsZero() {
		err = r.insertThen(ctx, launch, read)
	}
	if err != nil {
		r.Logger.Warn().Err(err).Str("tenant", changed.TenantID).Str("effect", changed.ID).Msg("run: the actions of then could not be queued; the announcer will queue them")
	}
}

// insertThen inserts the rows of a launch's cues that don't exist yet. read is when the launch was read.
func (r *Runs) insertThen(ctx context.Context, launch *trigger.Effect, read time.Time) error {
	cues := launch.Cues()
	if len(cues) == 0 {
		return nil
	}
	sub, err := rows.Subscription(ctx, r.Config.Subscriptions(), launch)
	if err != nil || sub == nil {
		return err
	}
	marks := rows.LaneMarks{}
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
			marks.Due(launch.TenantID, trigger.LaneActions, refs[0].NotBefore)
		}
	}
	if err := rows.MarkLanes(ctx, r.Lanes, marks.List()...); err != nil {
		return err
	}
	if len(marks) > 0 && r.Wake != nil {
		r.Wake()
	}
	return nil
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
	row := trigger.Effect{
		ID: trigger.ThenID(launch.ID, &cue), Key: key, TenantID: launch.TenantID, Kind: trigger.KindAction, Lane: trigger.LaneActions,
		State: trigger.StatePending, NotBefore: now, Replay: trigger.ReplaySafe,
		SubscriptionID: launch.SubscriptionID, SubscriptionRevision: launch.SubscriptionRevision, LaunchID: launch.ID, Cue: &cue,
		EventSeq: launch.EventSeq, CardID: launch.CardID, CardRev: launch.CardRev, Event: event, Person: launch.Person,
		CreatedAt: now, UpdatedAt: now,
	}
	member.Inherit(&row, launch)
	return row
}
