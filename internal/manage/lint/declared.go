package lint

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// OfferAnAction is the alternative to `create` on a board whose cards belong to an application.
const OfferAnAction = "use an action that the application offers, which is a bot with for_members"

// seesDeclaredBoard reports whether a trigger's board is declared. Without a board, any board counts.
func (r *Tenant) seesDeclaredBoard(s *trigger.Subscription) bool {
	if s.On.BoardID != "" {
		return r.board(s.On.BoardID).IsDeclared()
	}
	for _, b := range r.Boards {
		if b.IsDeclared() && !b.IsRetired() {
			return true
		}
	}
	return false
}

// warnOfUnlisted warns of people and labels that only work on the boards without such a list. If each board has one,
// saving rejects them.
func (r *Tenant) warnOfUnlisted(w *warnings, s *trigger.Subscription) {
	entries := listed.Entries(&s.SubscriptionSpec)
	missing := r.Lists.Missing(s.On.BoardID, listed.Somewhere, listed.Names(entries))
	for _, e := range entries {
		if _, is := missing[e.Name]; is {
			plain := fmt.Sprintf("this %s is not on every board, so the trigger doesn't apply to all of them", e.Kind)
			w.addFor(s, e.Field, plain, "%q is not the id of a %s that the application has declared, so it only applies on boards without such a list", e.Text, e.Kind)
		}
	}
}

// warnOfSeveralAssignees warns of an action that assigns several people, if one of the trigger's boards allows only one.
func (r *Tenant) warnOfSeveralAssignees(w *warnings, s *trigger.Subscription) {
	for path, a := range s.Actions() {
		if len(a.Assign) > 1 && r.seesOneAssignee(s) {
			w.add(path+".assign", "on a board whose cards have only one assignee, only the last of these people is assigned")
		}
	}
}

func (r *Tenant) seesOneAssignee(s *trigger.Subscription) bool {
	for _, b := range r.Boards {
		if b.HasOneAssignee() && (s.On.BoardID == "" || s.On.BoardID == b.ID) {
			return true
		}
	}
	return false
}

// listedFields are the fields of `when` that can have ids of people or labels.
var listedFields = []string{"card.labels", "event.before.labels", "card.assignees", "event.before.assignees", "actor.id", "event.added", "event.removed"}

// warnOfUnlistedLiterals warns if `when` compares people or labels with something that is no id of one.
func (r *Tenant) warnOfUnlistedLiterals(w *warnings, s *trigger.Subscription) {
	if r.Lists == nil || !r.seesDeclaredBoard(s) {
		return
	}
	var names []listed.Name
	for _, l := range match.Literals(s.When, listedFields) {
		if kind := r.kindOfLiteral(s, l); kind != "" && l.Value != "" {
			names = append(names, listed.Name{Kind: kind, Text: l.Value})
		}
	}
	found := r.Lists.Find(s.On.BoardID, names, listed.Somewhere, listed.Everywhere)
	for _, name := range names {
		text := tracker.Clip(name.Text, tracker.LabelMaxBytes)
		switch m, restricted := found[name]; {
		case !restricted || m.ID != "":
		case len(m.Named) == 1:
			w.addFor(s, "when", fmt.Sprintf("can't find a %s by the name %q: choose it from the menu instead", name.Kind, text),
				"%q is the name of a %s, but an expression compares ids: write %q", text, name.Kind, m.Named[0])
		default:
			w.addFor(s, "when", fmt.Sprintf("names a %s that the application doesn't have, or has deleted", name.Kind),
				"%q is not the id of a %s that the application has declared", text, name.Kind)
		}
	}
}

// kindOfLiteral returns what a literal stands for; "" if that is unknown, or nothing that a board lists.
func (r *Tenant) kindOfLiteral(s *trigger.Subscription, l match.Literal) listed.Kind {
	switch l.Field {
	case "card.labels", "event.before.labels":
		return listed.Label
	case "card.assignees", "event.before.assignees":
		return listed.Person
	case "actor.id":
		isOwn := r.Bots[l.Value] != nil || slices.ContainsFunc(r.Triggers(), func(t *trigger.Subscription) bool { return t.Name() == l.Value })
		if isOwn || listed.IsUnlistedActor(l.Value) || !listed.ActorsAreListed(&s.SubscriptionSpec) {
			return ""
		}
		return listed.Person
	}
	ofLabels := slices.ContainsFunc(s.On.Kinds, oneOf(tracker.KindLabeled, tracker.KindUnlabeled))
	ofPeople := slices.ContainsFunc(s.On.Kinds, oneOf(tracker.KindAssigned, tracker.KindUnassigned))
	switch {
	case ofLabels == ofPeople:
		return ""
	case ofLabels:
		return listed.Label
	}
	return listed.Person
}

// warnOfUnkeyedCards warns of a new card on a board whose cards a feed serves. The feed skips cards without a key.
func (r *Tenant) warnOfUnkeyedCards(w *warnings, s *trigger.Subscription) {
	isFeed := func(t *trigger.Subscription) bool { return t.Feed && !t.Disabled }
	for path, a := range s.Actions() {
		if a.Create == nil || r.MayHaveKeyedCards == nil || !slices.ContainsFunc(r.Triggers(), isFeed) {
			continue
		}
		board := r.board(cmp.Or(a.Create.BoardID, s.On.BoardID))
		if board == nil || board.IsDeclared() {
			continue
		}
		if trackers, _ := r.TrackersOf(board.ID); len(trackers) == 0 && r.MayHaveKeyedCards(board.ID) {
			w.addFor(s, path+".create", "the new card never reaches the application: use an action that the application offers",
				"the card has no key, so the feed never sends it to the application: %s", OfferAnAction)
		}
	}
}
