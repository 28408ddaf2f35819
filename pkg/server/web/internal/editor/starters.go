package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/editplan"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// peopleOnly names the checkbox that stands for the phrase "a person did it".
const peopleOnly = "people_only"

// Starters says who can start the trigger.
func (b *Builder) Starters() string {
	who := "People and other triggers"
	// An action changes only cards, and its changes are no activity.
	byAction := func(k tracker.Kind) bool { return slices.Contains(tracker.Kinds(), k) && k != tracker.KindActivity }
	switch on := &b.Spec.On; {
	case len(on.Actors) > 0:
		who = "Only " + b.ActorsControl().Value
	case b.hasPhrase(phrasebook.Author, false):
		who = "Only the card’s author"
	case b.hasPhrase(phrasebook.Person, false):
		who = "Only people"
	case len(on.Kinds) > 0 && !slices.ContainsFunc(on.Kinds, byAction):
		machines := "bots"
		if b.ByMember {
			machines = "programs"
		}
		who = "People and " + machines
		if b.hasPhrase(phrasebook.Person, true) {
			who = "Only " + machines
		}
	case b.hasPhrase(phrasebook.Person, true):
		who = "Only other triggers"
	}
	narrowed := b.hasPhrase(phrasebook.Outsider, false) || b.hasPhrase(phrasebook.Outsider, true) || b.hasPhrase(phrasebook.Author, true)
	if narrowed || exprtext.ReadsAny(b.code(), "actor") {
		who += ", as far as its conditions allow"
	}
	return who
}

// OffersPeopleOnly reports whether the page has the checkbox. A state trigger can't see who changed the card.
func (b *Builder) OffersPeopleOnly() bool {
	return b.Shows("on.actors") && b.allows(phrasebook.Named(phrasebook.Person))
}

// PeopleOnly reports whether the checkbox is checked.
func (b *Builder) PeopleOnly() bool {
	return b.OffersPeopleOnly() && b.hasPhrase(phrasebook.Person, false)
}

func (d *Draft) setPeopleOnly(checked bool) {
	d.Phrases = slices.DeleteFunc(slices.Clone(d.Phrases), func(p phrase) bool { return p.ID == phrasebook.Person })
	if checked {
		d.Phrases = append(d.Phrases, phrase{ID: phrasebook.Person})
	}
}

// suggestPerson makes "someone comments" mean a person, unless the trigger says who may comment. Other triggers'
// comments would fire it otherwise. Once the visitor has cleared the checkbox, the phrase does not return.
func (b *Builder) suggestPerson() {
	d := &b.Draft
	person := phrase{ID: phrasebook.Person}
	if d.PersonSuggested {
		d.PersonDeclined = !slices.Contains(d.Phrases, person)
		d.setPeopleOnly(false)
	}
	namesWho := len(d.Chosen.Actors) > 0 || exprtext.ReadsAny(d.Code, "actor") ||
		slices.ContainsFunc(d.Phrases, func(p phrase) bool { return p.row().Topic == person.row().Topic })
	d.PersonSuggested = d.Event == eventCommented && d.Opened != eventCommented && !namesWho && !d.PersonDeclined
	if d.PersonSuggested {
		d.setPeopleOnly(true)
	}
	b.apply()
}

// saysSomeone reports whether the start of the sentence already says a phrase, which then has no line.
func (b *Builder) saysSomeone(p phrase) bool {
	return b.Event == eventCommented && p.ID == phrasebook.Person && !p.Not
}

// planner returns a planner that knows which labels stand for columns.
func (v *Vocabulary) planner() *editplan.Planner {
	planner := &editplan.Planner{Boards: v.boardsByName()}
	for i := range v.Hooks {
		planner.Hooks = append(planner.Hooks, trigger.Hook{ID: v.Hooks[i].Name, HookSpec: v.Hooks[i].HookSpec})
	}
	return planner
}

// StartedBy returns the names of the other enabled triggers whose actions can fire a trigger, or start its timer.
func (v *Vocabulary) StartedBy(name string, s *trigger.SubscriptionSpec) (names []string) {
	var finder chain.Finder
	planner := v.planner()
	target := &trigger.Subscription{ID: name, SubscriptionSpec: *s}
	for _, other := range v.subscriptions() {
		for _, action := range other.Actions() {
			if other.ID != name && !other.Disabled && finder.Fires(planner, chain.Action{CardAction: action, Of: other}, target) {
				names = append(names, other.ID)
				break
			}
		}
	}
	return names
}
