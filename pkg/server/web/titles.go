package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// titles has the titles of a tenant's triggers, by name. Pages show titles, and use names in addresses and forms.
type titles map[string]string

func titlesOf(triggers []api.Subscription) titles {
	found := make(titles)
	for i := range triggers {
		found[triggers[i].Name] = triggers[i].Title
	}
	return found
}

// titles reads the tenant's titles. After an error, the page shows names.
func (c *call) titles() titles {
	triggers, _ := c.triggers()
	return titlesOf(triggers)
}

// titleOf is titles().of for a page that names one trigger.
func (c *call) titleOf(name string) string {
	var s api.Subscription
	_, _ = c.api.Get(c.Context(), c.path("subscriptions", name), nil, &s)
	return cmp.Or(s.Title, name)
}

// of returns what pages call a trigger: its title, or its name if it has none or was deleted.
func (t titles) of(name string) string { return cmp.Or(t[name], name) }

// ofEach is of for several triggers.
func (t titles) ofEach(names []string) (shown []string) {
	for _, name := range names {
		shown = append(shown, t.of(name))
	}
	return shown
}

// inChange returns a copy of a change for display, with titles for the triggers that it names.
func (t titles) inChange(e *ops.TimelineEntry) *ops.TimelineEntry {
	shown := *e
	shown.Ran = t.of(e.Ran)
	if e.Action == nil {
		return &shown
	}
	shown.Action = new(*e.Action)
	shown.Action.Undoes = t.of(e.Action.Undoes)
	if e.Actor.Kind == tracker.ActorSystem {
		shown.Actor.Name = t.of(e.Actor.Name)
	}
	return &shown
}

// shownName returns what pages call a trigger; "" for nil.
func shownName(s *api.Subscription) string {
	if s == nil {
		return ""
	}
	return cmp.Or(s.Title, s.Name)
}

// compareShown orders two titles or names, ignoring case.
func compareShown(a, b string) int { return cmp.Compare(tracker.Fold(a), tracker.Fold(b)) }

// triggersByTitle reads the tenant's triggers, sorted by what pages call them.
func (c *call) triggersByTitle() ([]api.Subscription, error) {
	triggers, err := c.triggers()
	slices.SortStableFunc(triggers, func(a, b api.Subscription) int { return compareShown(shownName(&a), shownName(&b)) })
	return triggers, err
}

// revertedNote returns the sentence that follows the confirmation of a change, if a file manages the trigger.
func revertedNote(s *api.Subscription) string {
	if !s.ManagedByFile {
		return ""
	}
	return " " + wording.RevertedByApply
}
