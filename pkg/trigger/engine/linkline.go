package engine

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A custom event finds its card on arrival, but the action that creates the card may still be queued. So
// each link has a line (see internal/engine/rows/lines.go), in which the rows that create a card with the link stand. An event
// that names the link joins it as a row of KindEvent. When that is the first, it looks for the card again,
// and fires the triggers that depend on it (E8, one card for a link).

// awaitsCard reports whether an event has to be matched again once earlier actions have created its card.
// earlier has the rows of the batch's previous events. After an error it reports true, so that the
// event's row repeats the reads, and the log continues.
func (t *Tail) awaitsCard(ctx context.Context, e *trigger.Event, earlier []trigger.Effect, subs *compiledSet) bool {
	if e.CardRef == "" || !subs.createsLinks {
		return false
	}
	depends := func(m *activeSubscription) bool { return slices.Contains(m.Kinds, e.Kind) && m.DependsOnCard(e) }
	if e.LateComment == "" && !slices.ContainsFunc(slices.Concat(subs.byKind[e.Kind], subs.anyKind), depends) {
		return false
	}
	key := trigger.LinkOrderKey(e.CardRef)
	precedes := func(row trigger.Effect) bool { return row.OrderKey == key && row.InLine() && row.ID < e.ID() }
	if slices.ContainsFunc(earlier, precedes) {
		return true
	}
	// The line is read first: a row that has left it has created its card.
	line, err := rows.ReadLine(ctx, t.Outbox, e.TenantID, key)
	if err != nil || len(line) > 0 && line[0].ID < e.ID() {
		return true
	}
	card, err := t.finder.Find(ctx, e.TenantID, e.CardRef, e.Seq)
	return err != nil || card != nil && card.ID != e.CardID
}

// awaitingRow returns the row of an event that awaits its card. It has the id of a poison row, which it
// becomes if the event can't be matched.
func awaitingRow(e *trigger.Event, now time.Time) trigger.Effect {
	return trigger.Effect{
		ID: trigger.PoisonID(e.ID()), TenantID: e.TenantID, Kind: trigger.KindEvent, Lane: trigger.LaneEvents,
		State: trigger.StatePending, NotBefore: now, OrderKey: trigger.LinkOrderKey(e.CardRef),
		EventSeq: e.Seq, Event: *e, CreatedAt: now, UpdatedAt: now,
	}
}
