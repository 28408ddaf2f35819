package boardmem

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// cardDocs is the collection of cards, with its indexes.
type cardDocs struct {
	*docs[tracker.Card]
	// byPlace has each card that is not deleted under its placeTerm without a bot, and with its bot.
	byPlace                                *index[tracker.Card]
	byNumber, byAddress, byBlocker, byLink *index[tracker.Card]
	byOpenPull, byPendingAt, byPendingEID  *index[tracker.Card]
	byDisplayName                          *index[tracker.Card]
}

func newCardDocs(s *store) cardDocs {
	type card = tracker.Card
	d := newDocs[card](s, "cards").onDemand(
		"tenant_id", "board_id", "column_id", "position", "bot_id", "deleted", "number", "external", "blocked_by", "links", "pending", "pending_at",
		"display_name",
	)
	return cardDocs{
		docs: d,
		byPlace: d.index(func(c *card) []string {
			switch {
			case c.Deleted:
				return nil
			case c.BotID == "":
				return []string{placeTerm(c.TenantID, "", c.Key())}
			}
			return []string{placeTerm(c.TenantID, "", c.Key()), placeTerm(c.TenantID, c.BotID, c.Key())}
		}),
		byNumber:  d.index(func(c *card) []string { return termIf(c.Number != 0, c.TenantID, number(c.Number)) }),
		byAddress: d.index(addressTerms),
		byBlocker: d.index(func(c *card) []string {
			return termsOf(c.BlockedBy, func(b tracker.Blocker) string { return b.CardID })
		}),
		byLink: d.index(func(c *card) []string { return termsOf(c.Links, func(l tracker.Link) string { return l.Key }) }),
		byOpenPull: d.index(func(c *card) []string {
			open := slices.ContainsFunc(c.Links, func(l tracker.Link) bool { return l.State == tracker.PullOpen })
			return termIf(open && !c.Deleted, c.TenantID)
		}),
		byDisplayName: d.index(func(c *card) []string { return termIf(c.DisplayName != "" && !c.Deleted, c.DisplayName) }),
		byPendingAt:   d.index(func(c *card) []string { return termIf(!c.PendingAt.IsZero(), instant(c.PendingAt)) }),
		byPendingEID:  d.index(func(c *card) []string { return termsOf(c.Pending, func(e tracker.BoardEvent) string { return e.EID }) }),
	}
}

func placeTerm(tenantID, botID string, k *tracker.CardKey) string {
	return term(tenantID, botID, k.BoardID, k.ColumnID, k.Position)
}

// placeSpan returns the span of byPlace with the cards of a bot, board and column. Each may be empty.
func placeSpan(tenantID, botID, boardID, columnID string) span {
	switch {
	case boardID == "":
		return prefixed(tenantID, botID)
	case columnID == "":
		return prefixed(tenantID, botID, boardID)
	}
	return prefixed(tenantID, botID, boardID, columnID)
}

// termsOf returns a term for each element of a list.
func termsOf[E any](list []E, field func(E) string) (terms []string) {
	for _, e := range list {
		terms = append(terms, term(field(e)))
	}
	return terms
}

// CardsBlockedBy implements trigger.BlockerIndex.
func (s *store) CardsBlockedBy(_ context.Context, tenantID string, cardIDs []string) ([]string, error) {
	return s.cardIDs(s.cards.byBlocker, tenantID, cardIDs...), nil
}

// CardsLinked implements trigger.LinkIndex.
func (s *store) CardsLinked(_ context.Context, tenantID, key string) ([]string, error) {
	return s.cardIDs(s.cards.byLink, tenantID, key), nil
}

// CardsWithOpenPulls implements trigger.OpenPullIndex.
func (s *store) CardsWithOpenPulls(_ context.Context, tenantID string, limit int) (cards []tracker.Card, _ error) {
	defer s.lock()()
	for card := range s.cards.byOpenPull.scan(prefixed(tenantID), false) {
		cards = append(cards, clone.Of(tracker.Card{ID: card.ID, BoardID: card.BoardID, ColumnID: card.ColumnID, Links: card.Links, Pulls: card.Pulls}))
		if len(cards) == limit {
			break
		}
	}
	return cards, nil
}

// cardIDs returns the ids of the cards that an index has under any of the values.
func (s *store) cardIDs(ix *index[tracker.Card], tenantID string, values ...string) (ids []string) {
	defer s.lock()()
	for _, value := range values {
		for k := range ix.keys(ofTenant(tenantID, value), false) {
			ids = append(ids, k.id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// addressTerms returns the terms of an issue's address and of its short name.
func addressTerms(c *tracker.Card) []string {
	address := c.Address()
	_, number, numbered := strings.Cut(address, "#")
	return append(termIf(c.External != nil, address), termIf(numbered, "#"+number)...)
}
