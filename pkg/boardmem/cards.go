package boardmem

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// comments has the comments of one card.
type comments struct {
	Comments []tracker.Comment `json:"comments"`
}

// CardsWrite implements tracker.CardStore (E1).
func (s *store) CardsWrite(_ context.Context, ws ...tracker.CardWrite) []error {
	defer s.lock()()
	errs := make([]error, len(ws))
	for i, w := range ws {
		errs[i] = s.cardWrite(w)
	}
	return errs
}

func (s *store) cardWrite(w tracker.CardWrite) error {
	k := key{w.Next.TenantID, w.Next.ID}
	have := s.cards.get(k)
	ok := have != nil
	if ok != (w.PrevRev != 0) || (ok && (have.Rev != w.PrevRev || have.Incarnation != w.PrevIncarnation)) {
		return fmt.Errorf("write card %s/%s at rev %d: %w", k.tenant, k.id, w.PrevRev, tracker.ErrConflict)
	}
	next := *w.Next
	if (!ok || have.Number != next.Number) && s.cards.byNumber.first(prefixed(k.tenant, number(next.Number))) != nil {
		return fmt.Errorf("write card %s/%s: the number %d is taken: %w", k.tenant, k.id, next.Number, tracker.ErrConflict)
	}
	next.Pending, next.PendingAt = nil, time.Time{}
	if ok {
		next.Pending, next.PendingAt = have.Pending, have.PendingAt
	}
	if w.Event != nil {
		next.Pending = append(slices.Clone(next.Pending), *w.Event)
		next.PendingAt = s.Now()
	}
	s.cards.put(k, next)
	if ok && have.Incarnation != next.Incarnation {
		s.comments.delete(k)
	}
	if w.KeepComments != nil {
		s.comments.put(k, comments{slices.Clone(*w.KeepComments)})
	}
	if w.Comment != nil {
		s.comments.put(k, comments{append(s.commentsOf(k), *w.Comment)})
	}
	return nil
}

// cardDelete deletes a card and its comments.
func (s *store) cardDelete(k key) {
	s.cards.delete(k)
	s.comments.delete(k)
}

// CardNumbersTake implements tracker.CardStore.
func (s *store) CardNumbersTake(_ context.Context, tenantID string, n int) (int64, error) {
	defer s.lock()()
	have := s.heads.get(headKey(tenantID))
	if have == nil {
		return 0, fmt.Errorf("take %d numbers for cards of %s: no head: %w", n, tenantID, tracker.ErrNotFound)
	}
	next := *have
	next.CardNumber += int64(n)
	return s.heads.put(headKey(tenantID), next).CardNumber - int64(n) + 1, nil
}

// CardsNamed implements tracker.CardStore.
func (s *store) CardsNamed(_ context.Context, tenantID string, names []tracker.CardName) (out []tracker.Card, err error) {
	defer s.lock()()
	for _, name := range names {
		if name.DisplayName != "" {
			out = append(out, s.namesakes(tenantID, name.DisplayName)...)
			continue
		}
		named := s.cards.byAddress.scan(ofTenant(tenantID, name.Address), false)
		if name.Address == "" {
			named = s.cards.byNumber.scan(prefixed(tenantID, number(name.Number)), false)
		}
		for card := range named {
			if !card.Deleted {
				out = append(out, clone.Of(*card))
			}
		}
	}
	return out, nil
}

// namesakes returns up to tracker.NamesakesMax cards with a display name.
func (s *store) namesakes(tenantID, name string) (out []tracker.Card) {
	for card := range s.cards.byDisplayName.scan(ofTenant(tenantID, name), false) {
		if out = append(out, card.Listed()); len(out) == tracker.NamesakesMax {
			break
		}
	}
	return out
}

// CardsGet implements tracker.CardStore.
func (s *store) CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	defer s.lock()()
	stored := func(yield func(*tracker.Card) bool) {
		for _, id := range cardIDs {
			if card := s.cards.get(key{tenantID, id}); card != nil && !yield(card) {
				return
			}
		}
	}
	cards := copiesWithin(ctx, stored, unlimited, stripCard)
	var out []*tracker.Card
	for i := range cards {
		out = append(out, &cards[i])
	}
	return out, nil
}

// CardPendingRemove implements tracker.CardStore (E3, E4).
func (s *store) CardPendingRemove(_ context.Context, tenantID string, cards []*tracker.Card) error {
	defer s.lockLazily()()
	for _, read := range cards {
		k := key{tenantID, read.ID}
		card := s.cards.get(k)
		if card == nil {
			continue
		}
		next := *card
		next.Pending = slices.DeleteFunc(slices.Clone(card.Pending), func(e tracker.BoardEvent) bool {
			return slices.ContainsFunc(read.Pending, func(r tracker.BoardEvent) bool { return r.EID == e.EID })
		})
		if len(next.Pending) == 0 && card.Deleted && read.Deleted {
			s.cardDelete(k)
			continue
		}
		if len(next.Pending) == 0 && !card.Deleted {
			next.PendingAt = time.Time{}
		}
		s.cards.put(k, next)
	}
	return nil
}

// CardsPending implements tracker.CardStore.
func (s *store) CardsPending(_ context.Context, before time.Time, limit int) ([]tracker.PendingCard, error) {
	defer s.lock()()
	var out []tracker.PendingCard
	for _, card := range s.cards.byPendingAt.list(upTo(before), limit) {
		out = append(out, tracker.PendingCard{TenantID: card.TenantID, CardID: card.ID, PendingAt: card.PendingAt})
	}
	return out, nil
}

// CardPendingTouch implements tracker.CardStore (E3).
func (s *store) CardPendingTouch(_ context.Context, p tracker.PendingCard, now time.Time) (bool, error) {
	defer s.lock()()
	k := key{p.TenantID, p.CardID}
	card := s.cards.get(k)
	if card == nil || card.PendingAt.IsZero() || !card.PendingAt.Equal(p.PendingAt) {
		return false, nil
	}
	next := *card
	next.PendingAt = now
	s.cards.put(k, next)
	return true, nil
}

// CardPendingEIDs implements tracker.CardStore (R4).
func (s *store) CardPendingEIDs(_ context.Context, tenantID string, eids []string) ([]string, error) {
	defer s.lock()()
	var out []string
	for _, eid := range eids {
		if s.cards.byPendingEID.first(ofTenant(tenantID, eid)) != nil {
			out = append(out, eid)
		}
	}
	return out, nil
}

// CardList implements tracker.CardStore.
func (s *store) CardList(_ context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	defer s.lock()()
	places := placeSpan(p.TenantID, p.BotID, p.BoardID, p.ColumnID)
	if p.After != nil {
		places = places.past(entry(placeTerm(p.TenantID, p.BotID, p.After), key{p.TenantID, p.After.ID}), p.Backward)
	}
	return p.Page(func(yield func(tracker.Card, error) bool) {
		for _, k := range take(s.cards.byPlace.keys(places, p.Backward), p.ReadLimit()) {
			if !yield(s.cards.read(k).Listed(), nil) {
				return
			}
		}
	})
}

// CardCount implements tracker.CardStore.
func (s *store) CardCount(_ context.Context, tenantID, boardID, columnID string) (int, error) {
	defer s.lock()()
	return min(s.cards.byPlace.count(placeSpan(tenantID, "", boardID, columnID)), tracker.CardCountMax), nil
}

// CardComments implements tracker.CardStore.
func (s *store) CardComments(_ context.Context, tenantID, cardID string) ([]tracker.Comment, error) {
	defer s.lock()()
	k := key{tenantID, cardID}
	if !s.cards.has(k) {
		return nil, fmt.Errorf("comments of card %s/%s: %w", tenantID, cardID, tracker.ErrNotFound)
	}
	return s.commentsOf(k), nil
}

func (s *store) commentsOf(k key) []tracker.Comment {
	if of := s.comments.get(k); of != nil {
		return slices.Clone(of.Comments)
	}
	return nil
}
