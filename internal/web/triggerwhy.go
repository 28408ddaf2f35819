package web

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
)

// triggerWhy is the part of a trigger's page in which the visitor picks a card, and reads what the trigger did for it.
type triggerWhy struct {
	// Text is what the visitor searches for. Cards are what the search has found, and More says that there are others.
	Text  string
	Cards []api.ListedCard
	More  bool
	// Cut is set if the search has ended before the last card, although it had room for more.
	Cut bool
	// Card is the chosen one, if any. Why is nil if the trigger does not concern that card.
	Card *api.CardDetail
	Why  *why
}

const (
	// whyCardsMax is how many cards the picker offers.
	whyCardsMax = 50
	// whyPagesMax bounds a search. Each page examines tracker.CardScanMax cards.
	whyPagesMax = 100
)

// triggerWhy returns nil for a trigger that has no cards.
func (c *call) triggerWhy(s *api.Subscription) (*triggerWhy, error) {
	hasNoCards := s.Alerts() || (s.Type().Scheduled() && !s.Type().SelectsCards())
	if hasNoCards {
		return nil, nil
	}
	query := c.URL.Query()
	w := &triggerWhy{Text: strings.TrimSpace(query.Get("find"))}
	if err := w.search(c, s.On.BoardID); err != nil {
		return nil, err
	}
	chosen := query.Get("why")
	if w.Text != "" && len(w.Cards) == 1 && !w.Cut {
		chosen = w.Cards[0].ID
	}
	if chosen == "" {
		return w, nil
	}
	err := w.explain(c, s, chosen)
	if isRejection(err) { // the card was deleted
		w.Card = nil
		return w, nil
	}
	return w, err
}

// search finds the card that Text names, or else the cards that contain Text. board is empty for all boards.
func (w *triggerWhy) search(c *call, board string) error {
	if mayBeName := strings.Trim(w.Text, "./") != ""; mayBeName {
		var card api.ListedCard
		_, err := c.api.Get(c.Context(), c.path("cards", w.Text), nil, &card)
		if err != nil && !isRejection(err) {
			return err
		}
		if err == nil && (board == "" || card.Board == board) {
			w.Cards = []api.ListedCard{card}
			return nil
		}
	}
	query := url.Values{"board": {board}, "text": {w.Text}}
	for range whyPagesMax {
		var found api.Page[api.ListedCard]
		query.Set("limit", strconv.Itoa(whyCardsMax-len(w.Cards)))
		if _, err := c.api.Get(c.Context(), c.path("cards"), query, &found); err != nil && !isRejection(err) {
			return err
		}
		w.Cards = append(w.Cards, found.Items...)
		w.More = found.Next != ""
		if !w.More || len(w.Cards) >= whyCardsMax {
			return nil
		}
		query.Set("after", found.Next)
	}
	w.Cut = true
	return nil
}

// isRejection reports whether the API does not know what a request names, or can't accept the name.
func isRejection(err error) bool {
	return isStatus(err, http.StatusNotFound) || isStatus(err, http.StatusUnprocessableEntity)
}

// explain asks the card's own page, so that both pages give the same answer.
func (w *triggerWhy) explain(visitor *call, s *api.Subscription, card string) error {
	c := new(*visitor)
	c.Request = visitor.Clone(visitor.Context())
	c.SetPathValue("card", card)
	d := &cardPage{At: c.cardURL()}
	if _, err := c.api.Get(c.Context(), c.cardPath(), nil, &d.CardDetail); err != nil {
		return err
	}
	c.setSubject(d.Key == "")
	if err := d.readTriggers(c); err != nil {
		return err
	}
	switch menu, err := c.moves(); {
	case err == nil:
		d.Moves = menu.Moves
	case !isStatus(err, http.StatusNotFound): // the board may be deleted
		return err
	}
	d.triggers = slices.DeleteFunc(d.triggers, func(other api.Subscription) bool { return other.Name != s.Name })
	if err := d.readWhys(c); err != nil {
		return err
	}
	w.Card = &d.CardDetail
	if len(d.Whys) > 0 {
		w.Why = &d.Whys[0]
		w.Why.Open = true
	}
	if w.Why != nil && !c.canEdit() {
		w.Why.Fixes = nil
	}
	return nil
}
