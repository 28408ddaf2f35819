package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// titles has the titles of a tenant's triggers, by name. Pages show titles, and use names in addresses and forms.
type titles struct {
	byName map[string]string
	call   *call
}

func (c *call) titlesOf(triggers []api.Subscription) titles {
	found := titles{byName: make(map[string]string), call: c}
	for i := range triggers {
		found.byName[triggers[i].Name] = triggers[i].Title
	}
	return found
}

// titles reads the tenant's titles. After an error, the page shows names.
func (c *call) titles() titles {
	triggers, _ := c.triggers()
	return c.titlesOf(triggers)
}

// titleOf is titles().of for a page that names one trigger.
func (c *call) titleOf(name string) string {
	var s api.Subscription
	if _, err := c.api.Get(c.Context(), c.path("subscriptions", name), nil, &s); err != nil {
		return c.called().Trigger(name)
	}
	return c.shownName(&s)
}

// mentionOf is titleOf within a sentence, where a member's name for a trigger needs quotation marks.
func (c *call) mentionOf(name string) string {
	if c.isMember() {
		return c.called().Mention(name)
	}
	return c.titleOf(name)
}

// of returns what pages call a trigger, which may be deleted.
func (t titles) of(name string) string {
	if t.call.isMember() {
		return t.call.called().Trigger(name)
	}
	return cmp.Or(t.byName[name], name)
}

// inRow returns a copy of a row for display, whose trigger and bot are of no use for addresses.
func (t titles) inRow(e *api.Effect) *api.Effect {
	shown := *e
	shown.Subscription = t.of(e.Subscription)
	shown.Bot = t.call.called().Bot(e.Bot)
	return &shown
}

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
	if e.Report != nil {
		shown.Report = new(*e.Report)
		shown.Report.Bot = t.call.called().Bot(e.Report.Bot)
	}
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
func (c *call) shownName(s *api.Subscription) string {
	if s == nil {
		return ""
	}
	return c.called().Of(storedTrigger(s))
}

// compareShown orders two titles or names, ignoring case.
func compareShown(a, b string) int { return cmp.Compare(tracker.Fold(a), tracker.Fold(b)) }

// triggersByTitle reads the tenant's triggers, sorted by what pages call them.
func (c *call) triggersByTitle() ([]api.Subscription, error) {
	triggers, err := c.triggers()
	shown := make(map[string]string, len(triggers))
	for i := range triggers {
		shown[triggers[i].Name] = c.shownName(&triggers[i])
	}
	slices.SortStableFunc(triggers, func(a, b api.Subscription) int { return compareShown(shown[a.Name], shown[b.Name]) })
	return triggers, err
}

// revertedNote returns the sentence that follows the confirmation of a change, if a file manages the trigger.
func revertedNote(s *api.Subscription) string {
	if !s.ManagedByFile {
		return ""
	}
	return " " + wording.RevertedByApply
}
