package phrasebook

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Scope is the set of things that a trigger's `when` can see. It decides which phrases the trigger can have.
type Scope uint

const (
	card Scope = 1 << iota
	clock
	body
	files
	comment
	actor
	pull
	addsLabels
	removesLabels
	addsPeople
	removesPeople
	edit

	// Everything allows each phrase.
	Everything = ^Scope(0)
)

// Allows reports whether a trigger with the scope can have a phrase.
func (s Scope) Allows(p *Phrase) bool { return s&p.needs == p.needs }

// NeedsClock reports whether the phrase compares a date with the time of the event.
func (p *Phrase) NeedsClock() bool { return p.needs == clock }

// HasZone reports whether the phrase depends on a time zone.
func (p *Phrase) HasZone() bool { return strings.Contains(p.source, "ZONE") }

// ScopeOf returns the scope of a trigger.
func ScopeOf(s *trigger.SubscriptionSpec) Scope { return ScopeAs(s.Type(), s) }

// ScopeAs returns the scope of an unfinished trigger that will have a type.
func ScopeAs(t ruletype.Type, s *trigger.SubscriptionSpec) Scope {
	switch {
	case !t.Allows(ruletype.Conditions), s.Alerts():
		return 0
	case t.OnEdge():
		return card
	case t.SelectsCards():
		return card | clock | body | files
	}
	kinds := match.KindsOf(&trigger.Subscription{SubscriptionSpec: *s})
	scope := card | clock
	if t == ruletype.Command {
		kinds = []tracker.Kind{tracker.KindCommented}
	}
	some := func(wanted ...tracker.Kind) bool {
		return slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return slices.Contains(wanted, k) })
	}
	every := func(is func(tracker.Kind) bool) bool {
		return len(kinds) > 0 && !slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return !is(k) })
	}
	grant := func(part Scope, allowed bool) {
		if allowed {
			scope |= part
		}
	}
	grant(body, every(func(k tracker.Kind) bool { return k == tracker.KindCreated || k == tracker.KindEdited }))
	grant(edit, every(func(k tracker.Kind) bool { return k == tracker.KindEdited }))
	grant(files, every(func(k tracker.Kind) bool { return k == tracker.KindPushed }))
	grant(comment, some(tracker.KindCommented))
	grant(actor, every(func(k tracker.Kind) bool { return trigger.SourceOf(k) == trigger.SourceBoard }))
	grant(pull, every(func(k tracker.Kind) bool { return strings.HasPrefix(string(k), "pull_request.") }) && !some(tracker.KindPushed))
	// event.added and event.removed have either labels or people, so only the kinds say which.
	labels := some(tracker.KindLabeled, tracker.KindUnlabeled)
	people := some(tracker.KindAssigned, tracker.KindUnassigned)
	grant(addsLabels, some(tracker.KindLabeled) && !people)
	grant(removesLabels, some(tracker.KindUnlabeled) && !people)
	grant(addsPeople, some(tracker.KindAssigned) && !labels)
	grant(removesPeople, some(tracker.KindUnassigned) && !labels)
	return scope
}
