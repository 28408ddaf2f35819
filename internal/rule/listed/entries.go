// Package listed compares the people and labels that a trigger names with those that declared boards list.
package listed

import (
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Kind is what a list has. Its value is the noun for messages.
type Kind string

// The kinds.
const (
	Person Kind = "person"
	Label  Kind = "label"
)

func (k Kind) list() declared.Kind {
	if k == Person {
		return declared.OfPeople
	}
	return declared.OfLabels
}

// Name is a person or a label as a trigger writes it.
type Name struct {
	Kind Kind
	Text string
}

// Entry is a person or a label in a list of a trigger.
type Entry struct {
	Name
	// Field is its path, such as "do.assign[0]".
	Field string
	// Place points into the trigger's list.
	Place *string
}

// Entries returns the people and labels in a trigger's lists, except for expressions and actors that no board lists.
// Those of a new card belong to another board, which is never a declared one.
func Entries(s *trigger.SubscriptionSpec) (entries []Entry) {
	add := func(field string, kind Kind, list []string, skip func(string) bool) {
		for i, text := range list {
			if skip == nil || !skip(text) {
				entries = append(entries, Entry{Name{kind, text}, fmt.Sprintf("%s[%d]", field, i), &list[i]})
			}
		}
	}
	if ActorsAreListed(s) {
		add("on.actors", Person, s.On.Actors, IsUnlistedActor)
	}
	add("if.labels_all", Label, s.If.LabelsAll, nil)
	add("if.labels_any", Label, s.If.LabelsAny, nil)
	add("if.labels_none", Label, s.If.LabelsNone, nil)
	add("if.assignees", Person, s.If.Assignees, nil)
	add("consume", Label, s.Consume, nil)
	for path, a := range s.Actions() {
		add(path+".add_labels", Label, a.AddLabels, match.HasExpression)
		add(path+".remove_labels", Label, a.RemoveLabels, match.HasExpression)
		add(path+".assign", Person, a.Assign, match.HasExpression)
		add(path+".unassign", Person, a.Unassign, match.HasExpression)
	}
	return entries
}

// ActorsAreListed reports whether a board's people cause a trigger's events. Anybody can send a custom event, and
// triggerd causes those about launches.
func ActorsAreListed(s *trigger.SubscriptionSpec) bool {
	return !slices.ContainsFunc(s.On.Kinds, trigger.IsCustomKind) && !slices.ContainsFunc(s.On.Kinds, trigger.IsEffectEvent)
}

// IsUnlistedActor reports whether an actor is the application, a bot or a token.
func IsUnlistedActor(actor string) bool {
	isBot := tracker.NameOf(actor) != actor || strings.HasPrefix(actor, "bot:")
	return isBot || tracker.Fold(actor) == "application" || strings.HasPrefix(actor, "token:")
}

// Names returns the names of entries.
func Names(entries []Entry) []Name {
	names := make([]Name, len(entries))
	for i, e := range entries {
		names[i] = e.Name
	}
	return names
}
