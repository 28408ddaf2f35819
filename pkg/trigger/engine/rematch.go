package engine

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// rematch matches the event of a replayed poison row again (T5, poison events), or one that has
// waited for its card.
func (v *Evaluator) rematch(ctx context.Context, row *trigger.Effect) Evaluation {
	if v.Tail == nil {
		return Evaluation{Err: rows.Lookup(fmt.Errorf("match event %s: this replica does not match events", row.Event.ID()))}
	}
	c := &candidate{v: v, row: row}
	switch obstacle, err := c.checkOrder(ctx); {
	case err != nil:
		return Evaluation{Err: err}
	case obstacle != nil:
		return v.applyObstacle(ctx, c, obstacle)
	}
	return v.Tail.rematch(ctx, row)
}

// rematch matches the row's event and writes the rows that are absent, as a batch does. No
// row is made twice: an event's rows are kept as long as its poison row is not done (R4,
// retention).
func (t *Tail) rematch(ctx context.Context, row *trigger.Effect) Evaluation {
	epoch := t.Epochs.Epoch()
	events, err := t.Log.EventList(ctx, row.TenantID, row.EventSeq-1, row.EventSeq)
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if len(events) == 0 {
		switch {
		case row.Event.Kind == "", row.Event.After == nil && row.CardID != "":
			return permanent("the event is no longer in the log, and the effect has no snapshot of it")
		case row.Generation > 0:
			// The rows that it made may be removed too, and would be made again.
			return permanent("the event is no longer in the log, and was matched before")
		}
		events = []trigger.Event{row.Event}
	}
	e := &events[0]
	if err := trigger.CheckFeatures("event "+e.ID(), e.Requires); err != nil {
		return Evaluation{Err: rows.Lookup(err)} // newer replicas can match it
	}
	if err := t.finder.FindAgain(ctx, e, derivedID(row)); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	n := NormalizeBoardEvents(ctx, t.Cards, row.TenantID, events)[0]
	switch {
	case n.Err != nil:
		return Evaluation{Err: rows.Lookup(n.Err)}
	case n.Gone:
		return Evaluation{Outcome: trigger.OutcomeCardGone}
	}
	targets, err := t.loadTargets(ctx, row.TenantID, events)
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if t.Epochs.Epoch() != epoch {
		return Evaluation{Err: rows.Lookup(errPrimaryChanged)} // (T7, new subscriptions)
	}
	var out matchedBatch
	if e.Source != trigger.SourceVoid {
		t.matchEvent(&out, e, targets)
	}
	for i := range out.rows {
		if r := &out.rows[i]; r.State == trigger.StateDiscarded {
			// The operator replayed the event after the discard, so its rows launch.
			r.History, r.DoneAt = row.History, time.Time{}
			rows.SetFate(r, targets.subs.subs[r.SubscriptionID].Subscription())
		}
	}
	// If the event is still poison, out has its poison row again. The stored one stays as
	// it is (R3, no overwrite).
	if err := t.write(ctx, row.TenantID, out.rows, nil); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if t.waits != nil {
		t.waits.WakeNext(ctx, out.rows)
	}
	if len(out.poison) > 0 {
		return permanent("%s", out.poison[0].Errors[0].Message)
	}
	return Evaluation{Outcome: trigger.OutcomeMatched}
}
