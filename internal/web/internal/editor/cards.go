package editor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file edits on.cards. The sentence has its menu only where pull requests can have cards.

const cardsField = "on.cards"

// testsCards reports whether the trigger's conditions are about cards.
func (b *Builder) testsCards() bool { return b.HasCard() || b.Type().SelectsCards() }

// hasPullCards reports whether a connection gives pull requests cards on the trigger's board.
func (b *Builder) hasPullCards() bool {
	board := *b.Draft.board()
	return slices.ContainsFunc(b.Hooks, func(h api.Hook) bool { return h.PullRequests && (board == "" || board == h.BoardID) })
}

// seesPulls reports whether the page offers conditions on pull requests.
func (b *Builder) seesPulls() bool {
	cards := b.Spec.On.Cards
	return cards.NamesPulls() || b.Event == eventPushed || (cards == "" && b.hasPullCards())
}

func (b *Builder) applyCards() {
	d := &b.Draft
	switch {
	case !b.testsCards():
		b.Spec.On.Cards = ""
	case d.Event == eventPushed && d.Opened != eventPushed:
		b.Spec.On.Cards = cmp.Or(d.Chosen.Cards, trigger.CardsPullRequests)
	case b.mustChooseCards() && slices.ContainsFunc(b.Spec.On.Kinds, rule.OnlyOfLinks):
		b.Spec.On.Cards = cmp.Or(d.Chosen.Cards, trigger.CardsIssues)
	case b.mustChooseCards():
		b.Spec.On.Cards = cmp.Or(d.Chosen.Cards, trigger.CardsAll)
	default:
		b.Spec.On.Cards = d.Chosen.Cards
	}
}

// mustChooseCards reports whether the trigger needs on.cards to do what its sentence says: without the field, a review
// or a merge would not reach a pull request's own card. A stored trigger keeps its meaning until its event changes.
func (b *Builder) mustChooseCards() bool {
	d := &b.Draft
	isNew := b.IsNew && d.CopyOf == ""
	ofLinks := rule.MissesOwnCards(&trigger.EventFilter{Kinds: b.Spec.On.Kinds})
	return b.hasPullCards() && ofLinks && (isNew || d.Event != d.Opened)
}

// cardsLines returns the line that chooses between issues and pull requests, if there is a choice.
func (b *Builder) cardsLines(word string) []line {
	cards := b.Spec.On.Cards
	if !b.testsCards() || (cmp.Or(cards, b.Draft.On.Cards) == "" && !b.hasPullCards()) {
		return nil
	}
	var menu []Option
	choices := []trigger.Cards{trigger.CardsIssues, trigger.CardsPullRequests, trigger.CardsAll}
	switch {
	case b.mustChooseCards():
	case rule.MissesOwnCards(&trigger.EventFilter{Kinds: b.Spec.On.Kinds}):
		menu = []Option{{"", "cards that link the pull request"}}
	case b.Spec.CardsSeen() == trigger.CardsIssues && cards == "":
		menu = []Option{{"", words.NounFor(trigger.CardsIssues).Many}}
		choices = choices[1:]
	case cards == "":
		menu = []Option{{"", "any card"}}
	}
	for _, choice := range choices {
		menu = append(menu, Option{string(choice), words.NounFor(choice).Many})
	}
	control := Control{Name: cardsField, Label: FieldLabel(cardsField), Value: string(cards), Options: menu, Wrong: b.wrong(cardsField, 0)}
	return []line{{Word: word, Parts: []Control{control}}}
}

// withNoun returns the words of a menu with the trigger's noun for its cards: "a pull request is created".
func (b *Builder) withNoun(text string) string {
	noun := words.NounFor(b.Spec.On.Cards)
	return strings.NewReplacer("a card", noun.Any(), "cards", noun.Many, "card", noun.One).Replace(text)
}
