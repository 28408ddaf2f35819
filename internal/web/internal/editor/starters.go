package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/editplan"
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
	case b.hasPhrase(phrasebook.Person, false), b.impliesPerson():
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
	return b.Shows("on.actors") && b.allows(phrasebook.Named(phrasebook.Person)) && !b.impliesPerson()
}

// impliesPerson reports whether only people start the trigger without a condition for that, as with "someone comments".
func (b *Builder) impliesPerson() bool {
	return b.Event == eventCommented && len(b.Spec.On.Actors) == 0 && !exprtext.ReadsAny(b.Spec.When, "actor", "event.command")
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
