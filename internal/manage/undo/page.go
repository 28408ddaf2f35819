package undo

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// rowsPerRead is the size of a page of rows.
const rowsPerRead = 1000

var errTooLarge = errors.New("the cards of the page, or their histories, are too large")

// page has what the undo has read about the cards of one page of the log.
//
// The cursor is read first, then the rows, and then the cards with their events. So each event up to the cursor has
// its rows here, and each row that has ended has its event. If no caused event is beyond the cursor, and the undo ends
// all caused rows as it has read them, the chain can't continue.
type page struct {
	*Undo
	cursor    int64
	rows      map[string][]trigger.Effect // by card
	histories *history.Period
	// traces are those of the cards that no earlier page has handled.
	traces []*trace
	// gone has the ids of the deleted cards.
	gone []string
	// undoneMoves has the seqs of the moves whose mirrors follow the undo.
	undoneMoves map[int64]bool

	boards   []tracker.Board
	subs     []trigger.Subscription
	matchers map[string]*match.Matcher
}

// readPage returns errTooLarge if the cards or their histories exceed maxBytes.
func (u *Undo) readPage(ctx context.Context, cardIDs []string, maxBytes int) (*page, error) {
	head, err := u.Store.HeadGet(ctx, u.TenantID)
	if err != nil {
		return nil, err
	}
	p := &page{Undo: u, cursor: head.Cursor, undoneMoves: make(map[int64]bool), matchers: make(map[string]*match.Matcher)}
	if p.boards, err = u.Store.Boards().List(ctx, u.TenantID); err != nil {
		return nil, err
	}
	if p.subs, err = u.Store.Subscriptions().List(ctx, u.TenantID); err != nil {
		return nil, err
	}
	if p.rows, err = u.rowsOf(ctx, cardIDs); err != nil {
		return nil, err
	}
	var cards []*tracker.Card
	err = readWithin(ctx, maxBytes, func(ctx context.Context) (err error) {
		cards, err = board.ReadCards(ctx, u.Store, u.TenantID, cardIDs)
		return err
	})
	if err != nil {
		return nil, err
	}
	p.gone = slices.DeleteFunc(slices.Clone(cardIDs), func(id string) bool {
		return slices.ContainsFunc(cards, func(card *tracker.Card) bool { return card.ID == id })
	})
	err = readWithin(ctx, maxBytes, func(ctx context.Context) (err error) {
		p.histories, err = history.ReadAhead(ctx, u.Store, u.TenantID, cards, u.From)
		return err
	})
	if err != nil {
		return nil, err
	}
	return p, p.traceAll(ctx, cards)
}

// readWithin calls read, and returns errTooLarge if the store has left out documents to stay within maxBytes.
func readWithin(ctx context.Context, maxBytes int, read func(context.Context) error) error {
	_, cut, err := bytelimit.Read(ctx, maxBytes, func(ctx context.Context) ([]struct{}, error) { return nil, read(ctx) })
	if cut {
		return errTooLarge
	}
	return err
}

// traceAll fills traces. The trace of a mirror depends on that of its source, so it may take several passes.
func (p *page) traceAll(ctx context.Context, cards []*tracker.Card) error {
	isHandled := func(card *tracker.Card) bool { return slices.ContainsFunc(p.histories.Logged(card.ID), p.isHandled) }
	hasMirrors := slices.ContainsFunc(cards, func(card *tracker.Card) bool { return card.MirrorOf != nil })
	if !hasMirrors {
		cards = slices.DeleteFunc(cards, isHandled)
	}
	for again := true; again; {
		known := len(p.undoneMoves)
		p.traces = nil
		for _, card := range cards {
			t, err := p.traceOf(ctx, card)
			if err != nil {
				return err
			}
			if !t.isSelected() {
				continue
			}
			for _, c := range t.caused {
				if c.event.Seq != 0 && t.movedBack(c.event) {
					p.undoneMoves[c.event.Seq] = true
				}
			}
			if !isHandled(card) {
				p.traces = append(p.traces, t)
			}
		}
		again = hasMirrors && len(p.undoneMoves) > known
	}
	return nil
}

// traceOf traces a card as it is now.
func (p *page) traceOf(ctx context.Context, card *tracker.Card) (*trace, error) {
	events, err := p.histories.Of(ctx, card)
	if err != nil {
		return nil, err
	}
	on := boardOf(p.boards, card)
	names := display.On(declared.NamesOf(ctx, p.Store, p.TenantID, display.Boards{card.BoardID: on}), card.BoardID)
	t := p.newTrace(card, withActorNames(events, names))
	t.edit.result.useNames(names)
	return t, nil
}

// rowsOf returns all rows of some cards, by card.
func (u *Undo) rowsOf(ctx context.Context, cardIDs []string) (map[string][]trigger.Effect, error) {
	byCard := make(map[string][]trigger.Effect)
	for some := range slices.Chunk(cardIDs, pageSize) {
		q := trigger.EffectQuery{TenantID: u.TenantID, CardIDs: some}.Select(trigger.ViewUndo)
		err := u.visitRows(ctx, q, func(row *trigger.Effect) bool {
			byCard[row.CardID] = append(byCard[row.CardID], *row)
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	return byCard, nil
}

// visitRows calls visit for the rows of a query, until it returns false.
func (u *Undo) visitRows(ctx context.Context, q trigger.EffectQuery, visit func(*trigger.Effect) bool) error {
	q.Limit = rowsPerRead
	for row, err := range rowscan.Each(ctx, u.Store, q, nil) {
		if err != nil || !visit(row) {
			return err
		}
	}
	return nil
}

// matcher returns the matcher of a trigger, or nil if the trigger is deleted.
func (p *page) matcher(subscriptionID string) *match.Matcher {
	if m := p.matchers[subscriptionID]; m != nil {
		return m
	}
	i := slices.IndexFunc(p.subs, func(s trigger.Subscription) bool { return s.ID == subscriptionID })
	if i < 0 {
		return nil
	}
	boards := make(map[string]*tracker.Board)
	for j := range p.boards {
		boards[p.boards[j].ID] = &p.boards[j]
	}
	p.matchers[subscriptionID] = match.Stored(&p.subs[i]).WithBoards(boards)
	return p.matchers[subscriptionID]
}

func (p *page) cardIDs() (ids []string) {
	for _, t := range p.traces {
		ids = append(ids, t.card.ID)
	}
	return ids
}
