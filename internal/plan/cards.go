package plan

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const (
	// cardsPerRead and rowsPerRead bound the memory of a plan, together with bytelimit.Page for whole cards.
	cardsPerRead = 500
	rowsPerRead  = 500
	// cardsOfFirstRead is lower, because a call that runs out of time has read its last page's rows in vain.
	cardsOfFirstRead = 100
	// unmatchedMax is how many events the plan matches ahead of the tail.
	unmatchedMax = 1000
)

// seed is what the store has about one card.
type seed struct {
	// card is nil if nothing can happen to the card.
	card *tracker.Card
	rows []trigger.Effect
	// unmatched are the card's events that the tail has yet to match.
	unmatched []trigger.Event
	// unwritten is the latest move whose write-back is queued, or nil.
	unwritten *editplan.Change
	// logEnd is the newest seq of the tenant's log.
	logEnd int64
}

// eachCard visits the cards in the order of their boards, until visit returns false. It returns the key of the last
// visited card if more may follow.
func (t *tenant) eachCard(ctx context.Context, visit func(*seed) (more bool, _ error)) (*tracker.CardKey, error) {
	limit := cardsOfFirstRead
	for after := t.After; ; {
		page, err := t.listCards(ctx, after, limit)
		if err != nil {
			return nil, err
		}
		if t.onlyMatching {
			page.Cards = slices.DeleteFunc(page.Cards, func(card tracker.Card) bool { return !t.mayStart(&card) })
		}
		listed := len(page.Cards)
		seeds, err := t.readSeeds(ctx, &page)
		if err != nil {
			return nil, err
		}
		limit = min(2*limit, cardsPerRead)
		if len(page.Cards) < listed {
			limit = cardsOfFirstRead
		}
		for i := range page.Cards {
			more, err := visit(seeds[page.Cards[i].ID])
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, err
			}
			isLast := page.Next == nil && i == len(page.Cards)-1
			if !more && !isLast {
				return page.Cards[i].Key(), nil
			}
		}
		if after = page.Next; after == nil {
			return nil, nil
		}
	}
}

func (t *tenant) listCards(ctx context.Context, after *tracker.CardKey, limit int) (page tracker.CardPage, _ error) {
	if t.CardID == "" {
		return t.Store.CardList(ctx, tracker.CardListParams{TenantID: t.TenantID, BoardID: t.BoardID, ColumnID: t.columnID, After: after, Limit: limit})
	}
	cards, err := board.ReadCards(ctx, t.Store, t.TenantID, []string{t.CardID})
	if len(cards) > 0 && cmp.Or(t.BoardID, cards[0].BoardID) == cards[0].BoardID {
		page.Cards = []tracker.Card{*cards[0]}
	}
	return page, err
}

// readSeeds returns a seed for each listed card, by id. It reads events, rows and cards in this order, so that work
// which the engine advances meanwhile is in at least one of them. It shortens the page if its cards are too large.
func (t *tenant) readSeeds(ctx context.Context, page *tracker.CardPage) (map[string]*seed, error) {
	listed := page.Cards
	seeds := make(map[string]*seed, len(listed))
	for i := range listed {
		seeds[listed[i].ID] = &seed{}
	}
	if len(seeds) == 0 {
		return seeds, nil
	}
	if err := t.readUnmatched(ctx, seeds); err != nil {
		return nil, err
	}
	if err := t.readRows(ctx, seeds); err != nil {
		return nil, err
	}
	var ids []string
	for i := range listed {
		card := &listed[i]
		if s := seeds[card.ID]; len(s.rows)+len(s.unmatched) > 0 || t.mayStart(card) || t.baseline.mayStart(card) {
			ids = append(ids, card.ID)
		}
	}
	if len(ids) == 0 {
		return seeds, nil
	}
	cards, n, err := bytelimit.FirstCards(ctx, t.Store, t.TenantID, ids)
	for _, card := range cards {
		if !card.Deleted {
			seeds[card.ID].card = card
		}
	}
	if n < len(ids) {
		last := slices.IndexFunc(listed, func(card tracker.Card) bool { return card.ID == ids[n-1] })
		page.Cards = listed[:last+1]
		page.Next = listed[last].Key()
	}
	return seeds, err
}

// mayStart reports whether a timer or a sweep may act on a card. t may be nil.
func (t *tenant) mayStart(card *tracker.Card) bool {
	return t != nil && slices.ContainsFunc(t.rules, func(r *rule) bool { return r.startsByItself() && r.m.MayHold(card) })
}

// hasTrigger reports whether a row's trigger is enabled or leaving. t may be nil.
func (t *tenant) hasTrigger(row *trigger.Effect) bool {
	return t != nil && (t.byID[row.SubscriptionID] != nil || t.handover.Leaves(row.SubscriptionID))
}

// ownCopy returns a seed that a play may change, with the rows of this configuration's triggers.
func (t *tenant) ownCopy(shared *seed) *seed {
	s := *shared
	s.card = s.card.Clone()
	s.unmatched = slices.Clone(s.unmatched)
	s.rows = slices.DeleteFunc(slices.Clone(s.rows), func(row trigger.Effect) bool { return !t.hasTrigger(&row) })
	return &s
}

func (t *tenant) readUnmatched(ctx context.Context, seeds map[string]*seed) error {
	head, err := t.Store.HeadGet(ctx, t.TenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, s := range seeds {
		s.logEnd = head.Seq
	}
	if head.Cursor >= head.Seq {
		return nil
	}
	upTo := min(head.Seq, head.Cursor+unmatchedMax)
	t.tailFarBehind = t.tailFarBehind || upTo < head.Seq
	for after := head.Cursor; ; {
		events, cut, err := bytelimit.Read(ctx, bytelimit.Page, func(ctx context.Context) ([]trigger.Event, error) {
			return t.Store.EventList(ctx, t.TenantID, after, upTo)
		})
		for i := range events {
			if s := seeds[events[i].CardID]; s != nil && events[i].After != nil {
				s.unmatched = append(s.unmatched, events[i])
			}
		}
		if !cut {
			return err
		}
		after = events[len(events)-1].Seq
	}
}

// readRows reads the rows of enabled and leaving triggers that have yet to act.
func (t *tenant) readRows(ctx context.Context, seeds map[string]*seed) error {
	rows, err := t.unfinished.read(ctx, t.Store, t.TenantID, slices.Sorted(maps.Keys(seeds)))
	if err != nil {
		return err
	}
	for i := range rows {
		row := &rows[i]
		isPlayed := row.Job() == trigger.JobDo || row.Job().ForBot()
		hasTrigger := t.hasTrigger(row) || t.baseline.hasTrigger(row)
		if isPlayed && hasTrigger {
			seeds[row.CardID].rows = append(seeds[row.CardID].rows, *row)
		}
		if row.Job() == trigger.JobWriteBack && row.State.Live() && row.Event.Moved() {
			seeds[row.CardID].unwritten = new(editplan.ChangeOf(&row.Event.BoardEvent))
		}
	}
	return nil
}
