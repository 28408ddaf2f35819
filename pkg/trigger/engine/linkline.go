package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// A custom event finds its card on arrival, but the action that creates the card may still be queued. So
// each link has a line (see internal/rows/lines.go), in which the rows that create a card with the link stand. An event
// that names the link joins it as a row of KindEvent. When that is the first, it looks for the card again,
// and fires the triggers that depend on it (E8, one card for a link).

// awaitsCard reports whether an event has to be matched again once earlier actions have created its card.
// earlier has the rows of the batch's previous events. After an error it reports true, so that the
// event's row repeats the reads, and the log continues.
func (t *Tail) awaitsCard(ctx context.Context, e *trigger.Event, earlier []trigger.Effect, subs *compiledSet) bool {
	if e.CardRef == "" || !subs.createsLinks || !t.finder.HasLines() {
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

// skipDuplicate returns OutcomeCardExists if the row's action would create a second unfinished card with
// the link that its event names. It returns nil if the action may create its card.
func (v *Evaluator) skipDuplicate(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) *Evaluation {
	// With a plan, an earlier attempt has passed this check.
	if row.Job() == trigger.JobThen || row.Plan != nil || v.Tail == nil || !v.Tail.finder.HasLines() || !v.matcher(sub).CreatesNamedCard(&row.Event) {
		return nil
	}
	// Actions that had failed or awaited approval may have returned to their line together.
	switch line, err := rows.ReadLine(ctx, v.Outbox, row.TenantID, trigger.LinkOrderKey(row.Event.CardRef)); {
	case err != nil:
		return &Evaluation{Err: rows.Lookup(err)}
	case len(line) > 0 && line[0].State.Live() && line[0].ID < row.Event.ID():
		return &Evaluation{Wait: turnWait(row, v.Board.Clock.Now())}
	}
	boardID := cmp.Or(sub.Do.Create.BoardID, sub.On.BoardID)
	card, err := v.unfinishedCard(ctx, row, boardID)
	if card != nil {
		var wait bool
		if wait, err = v.mayBeMoved(ctx, row, card); wait {
			return &Evaluation{Wait: turnWait(row, v.Board.Clock.Now())}
		}
	}
	if card != nil && err == nil { // a move may have ended between the two reads
		card, err = v.unfinishedCard(ctx, row, boardID)
	}
	switch {
	case err != nil:
		return &Evaluation{Err: rows.Lookup(err)}
	case card != nil:
		return &Evaluation{Outcome: trigger.OutcomeCardExists}
	}
	return nil
}

// unfinishedCard returns an unfinished card on a board that has the link which the row's event names, or
// nil. The event's own cards don't count. Nor do those of a board on which no card can be finished.
func (v *Evaluator) unfinishedCard(ctx context.Context, row *trigger.Effect, boardID string) (*tracker.Card, error) {
	cards, err := Links{Store: v.Tail.finder.Store}.Cards(ctx, row.TenantID, row.Event.CardRef)
	if err != nil || len(cards) == 0 {
		return nil, err
	}
	boards, err := v.Config.Boards().List(ctx, row.TenantID)
	if !slices.ContainsFunc(boards, func(b tracker.Board) bool {
		return b.ID == boardID && slices.ContainsFunc(b.Columns, func(c tracker.Column) bool { return c.Terminal })
	}) {
		return nil, err
	}
	for _, card := range cards {
		link := card.Link(row.Event.CardRef)
		if !card.Deleted && card.BoardID == boardID && link != nil && link.EventSeq != row.EventSeq && !board.Terminal(boards, boardID, card.ColumnID) {
			return card, nil
		}
	}
	return nil, nil
}

// mayBeMoved reports whether the action of an event before the row's has yet to move the card.
func (v *Evaluator) mayBeMoved(ctx context.Context, row *trigger.Effect, card *tracker.Card) (bool, error) {
	head, err := v.Tail.Heads.HeadGet(ctx, row.TenantID)
	if err != nil || head.Cursor < row.EventSeq-1 { // rows are complete only up to the cursor
		return err == nil, err
	}
	ofCard, err := v.Outbox.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, CardIDs: []string{card.ID}, States: rows.Unfinished, Newest: true, AfterID: row.Event.ID(), Limit: rows.RecentMax,
	}.Select(trigger.ViewStatus))
	if err != nil {
		return false, err
	}
	for i := range ofCard {
		o := &ofCard[i]
		paused := o.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), o.Reason)
		if !o.State.Live() && !o.AwaitsTurn() && !paused {
			continue
		}
		switch sub, err := v.Config.Subscriptions().Get(ctx, row.TenantID, o.SubscriptionID); {
		case errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return false, err
		case sub.Do != nil && sub.Do.Move != "":
			return true, nil
		}
	}
	return false, nil
}
