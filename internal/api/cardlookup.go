package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/cardname"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardLookup finds the cards that a request names. It adds display names to tracker.CardIDs. They come last, so a
// name that a response has given to a card always finds that card.
type cardLookup struct {
	store    trigger.Store
	tenantID string
	// triggerName is set if the request is about a trigger, whose board decides between cards with one display name.
	triggerName string
	// indexed makes an error name the entry of its field, as in cards[2].
	indexed bool
}

func (a *API) cardsOf(tenantID string) cardLookup {
	return cardLookup{store: a.Store, tenantID: tenantID}
}

func (l cardLookup) forTrigger(name string) cardLookup {
	l.triggerName = name
	return l
}

// ids returns the ids of the cards that the texts name, in their order. A name of no card is returned as it is, if it
// has a name's form.
func (l cardLookup) ids(ctx context.Context, field string, texts []string) ([]string, error) {
	ids := slices.Clone(texts)
	formed := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return !hasNameForm(text) })
	found, err := tracker.CardIDs(ctx, cardFinder{l.store}, l.tenantID, field, formed)
	if err != nil {
		return nil, err
	}
	var unresolved []string
	for i, text := range texts {
		if at := slices.Index(formed, text); at >= 0 {
			ids[i] = found[at]
		}
		if ids[i] == text && !cardname.IsID(text) {
			unresolved = append(unresolved, text)
		}
	}
	candidates, err := l.displayed(ctx, unresolved...)
	if err != nil {
		return nil, err
	}
	for i, text := range texts {
		if !slices.Contains(unresolved, text) {
			continue
		}
		namesakes := calledBy(candidates, text)
		if len(namesakes) == 0 && !hasNameForm(text) {
			return nil, tracker.Fieldf(l.entry(field, i), "must be %s", cardname.Help)
		}
		if ids[i], err = l.choose(ctx, l.entry(field, i), text, namesakes); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

func (l cardLookup) entry(field string, i int) string {
	if l.indexed {
		return fieldpath.Index(field, i)
	}
	return field
}

func hasNameForm(text string) bool {
	_, _, ok := tracker.ParseCard(text)
	return ok
}

// displayed returns the cards whose display name is one of the texts, as it is or in upper case.
func (l cardLookup) displayed(ctx context.Context, texts ...string) ([]tracker.Card, error) {
	var names []tracker.CardName
	for _, text := range texts {
		for _, spelling := range []string{text, strings.ToUpper(text)} {
			if name := (tracker.CardName{DisplayName: spelling}); spelling != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	if len(names) == 0 {
		return nil, nil
	}
	cards, err := l.store.CardsNamed(ctx, l.tenantID, names)
	if err != nil {
		return nil, fmt.Errorf("find cards of %s by display name: %w", l.tenantID, err)
	}
	return cards, nil
}

// calledBy returns the cards whose display name is the text, or else the text in upper case.
func calledBy(cards []tracker.Card, text string) []tracker.Card {
	for _, spelling := range []string{text, strings.ToUpper(text)} {
		differs := func(c tracker.Card) bool { return c.DisplayName != spelling }
		if called := slices.DeleteFunc(slices.Clone(cards), differs); len(called) > 0 {
			return called
		}
	}
	return nil
}

// choose returns the id of the one card that a text means, given the cards with that display name. It returns the
// text if there is no such card, or if the text is a card's id.
func (l cardLookup) choose(ctx context.Context, field, text string, namesakes []tracker.Card) (string, error) {
	if len(namesakes) == 0 {
		return text, nil
	}
	if _, err := tracker.CardGet(ctx, l.store, l.tenantID, text); !errors.Is(err, tracker.ErrNotFound) {
		return text, err
	}
	if len(namesakes) > 1 {
		boardID, err := l.boardID(ctx)
		if err != nil {
			return "", err
		}
		namesakes = slices.DeleteFunc(namesakes, func(c tracker.Card) bool { return boardID != "" && c.BoardID != boardID })
	}
	if len(namesakes) != 1 {
		return "", tracker.Fieldf(field, "is the name of several cards: use the card's key, as in key:T-17")
	}
	return namesakes[0].ID, nil
}

// boardID returns the board of the lookup's trigger; "" if there is no such trigger, or it has no board.
func (l cardLookup) boardID(ctx context.Context) (string, error) {
	if l.triggerName == "" {
		return "", nil
	}
	s, err := l.store.Subscriptions().Get(ctx, l.tenantID, l.triggerName)
	if errors.Is(err, tracker.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return s.On.BoardID, nil
}
