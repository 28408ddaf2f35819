package words

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Sentence says all that a trigger does: "When a card in Ready has ship-it, launch implementer and consume the
// label". It has every clause.
func (r *Rule) Sentence() Phrase {
	return slices.Concat(r.Gist(), slices.Concat(r.Then()...), r.onLeave(), r.dueZone())
}

// Gist is Sentence without what happens later.
func (r *Rule) Gist() Phrase { return say("{}, {}", r.cause(), r.Effect()) }

// cause says when the trigger fires: "When a card enters Ready", or "Every day at 09:00 UTC".
func (r *Rule) cause() Phrase {
	on := &r.spec.On
	cs := r.stated()
	switch r.Type {
	case ruletype.Schedule, ruletype.Digest: // a digest's effect names the cards
		return scheduleWords(on.Schedule, on.Zone)
	case ruletype.Feed:
		return plain("When a keyed card changes")
	case ruletype.Sweep:
		return say("{}, for each {}{}", scheduleWords(on.Schedule, on.Zone), r.card(), r.swept())
	case ruletype.Idle:
		return say("When {}{} has had no activity for {}{}{}", r.aCard(), r.described(cs), span(r.spec.Idle), r.timerStart(), r.asides(cs))
	case ruletype.Timer:
		state, rest := r.state(cs)
		return say("When {} for {}{}{}", state, span(r.spec.For), r.timerStart(), r.asides(rest))
	case ruletype.State:
		state, rest := r.state(cs)
		return say("When {}{}", state, r.asides(rest))
	}
	return say("When {}{}", r.events(cs), r.asides(cs))
}

// stated returns the clauses without those that exclude nothing.
func (r *Rule) stated() rule.Clauses {
	cs := r.Clauses
	if slices.Equal(cs.Values(rule.Columns), cs.Values(rule.To)) {
		cs = cs.Without(rule.Columns)
	}
	mayLackCard := slices.ContainsFunc(r.spec.On.Kinds, func(k tracker.Kind) bool { return !trigger.HasCard(k) })
	if r.names.OnlyBoard && !mayLackCard {
		cs = cs.Without(rule.Board)
	}
	return cs
}

// asides follow the event. `when` comes first, because it may describe the card.
func (r *Rule) asides(cs rule.Clauses) Phrase {
	said, _ := r.inPosition(cs, asAside)
	if cs.Has(rule.When) {
		return say(", and {}{}", r.expression(r.spec.When), slices.Concat(said...))
	}
	return slices.Concat(said...)
}

// timerStart says which events start a timer, if not all do.
func (r *Rule) timerStart() Phrase {
	if !r.Clauses.Has(rule.Kinds) {
		return nil
	}
	start := ", counted from when " + happens(r.spec.On.Kinds)
	if r.Type == ruletype.Idle {
		start += " or has other activity"
	}
	return plain(start)
}

// swept describes the cards of a schedule: " in Review with blocked".
func (r *Rule) swept() Phrase {
	out := r.described(r.stated())
	if r.Clauses.Has(rule.Idle) {
		out = say("{} whose last activity was at least {} ago", out, span(r.spec.Idle))
	}
	switch {
	case !r.Clauses.Has(rule.When):
		return out
	case r.Type == ruletype.Digest: // it names the cards in the plural, and a phrase is about one
		return say("{}, listing a card if {}", out, r.expression(r.spec.When))
	}
	return say("{}, if {}", out, r.expression(r.spec.When))
}

func span(text string) Phrase { return strong(wording.SpelledOut(text)) }

// state says what a card has to be like: "a card in Ready has ship-it". It also returns the clauses without a predicate.
func (r *Rule) state(cs rule.Clauses) (Phrase, rule.Clauses) {
	predicates, rest := r.inPosition(cs, asPredicate)
	besidesWhen, _ := r.inPosition(cs.Without(rule.When), asPredicate)
	switch {
	case len(besidesWhen) > 0:
		return say("{}{} {}", r.aCard(), r.place(cs), join(predicates, "and")), rest
	case cs.Has(rule.To) || cs.Has(rule.Columns):
		return say("{} is{}", r.aCard(), join(append([]Phrase{r.place(cs)}, predicates...), "and")), rest
	case len(r.when().Terms) > 0:
		return say("{}{} is new or changes so that {}", r.aCard(), r.place(cs), r.expression(r.spec.When)), rest
	}
	return say("{} becomes true for {}{}", code(r.spec.When), r.aCard(), r.place(cs)), rest
}

// described follows "a card": " in Ready with bug". It is empty if any card will do.
func (r *Rule) described(cs rule.Clauses) Phrase {
	attributes, _ := r.inPosition(cs, asAttribute)
	if len(attributes) == 0 {
		return r.place(cs)
	}
	return say("{} {}", r.place(cs), separated(attributes, " and "))
}

// place says where a card is: " in Ready on plan".
func (r *Rule) place(cs rule.Clauses) Phrase {
	var columns []Phrase
	for _, field := range []rule.Field{rule.To, rule.Columns} {
		if cs.Has(field) {
			columns = append(columns, say(" in {}", join(each(cs.Values(field), r.column), "or")))
		}
	}
	out := separated(columns, " and also")
	if cs.Has(rule.Board) {
		out = say("{} on {}", out, r.board(r.spec.On.BoardID))
	}
	return out
}
