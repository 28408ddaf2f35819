package lint

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// VanishedLabels warns of each label that a subscription names, and that the trackers of its board no longer have.
func (r *Tenant) VanishedLabels(s *trigger.Subscription) []match.Warning {
	var w warnings
	trackers, _ := r.TrackersOf(s.On.BoardID)
	for _, t := range trackers {
		if !t.HasToken() {
			continue
		}
		state, err := r.HookState(trigger.HookComparisonID(t.ID))
		if err != nil || state.Comparison == nil || len(state.Comparison.Vanished) == 0 {
			continue
		}
		for _, l := range namedLabels(s) {
			if slices.Contains(state.Comparison.Vanished, tracker.Fold(l.name)) {
				w.add(l.field, "the label %q was renamed or deleted on %s (connection %s): change the trigger, or create the label again", l.name, t.Title(), t.Name())
			}
		}
	}
	return w.list
}

type namedLabel struct{ field, name string }

// namedLabels returns the labels in a subscription's conditions and actions, each with the first field that has it.
func namedLabels(s *trigger.Subscription) (all []namedLabel) {
	add := func(field string, names ...string) {
		for _, name := range names {
			if !slices.ContainsFunc(all, func(l namedLabel) bool { return l.name == name }) {
				all = append(all, namedLabel{field, name})
			}
		}
	}
	add("if.labels_all", s.If.LabelsAll...)
	add("if.labels_any", s.If.LabelsAny...)
	add("if.labels_none", s.If.LabelsNone...)
	for _, l := range match.Literals(s.When, []string{"card.labels", "event.before.labels", "event.added", "event.removed"}) {
		add("when", l.Value)
	}
	for path, action := range s.Actions() {
		add(path+".add_labels", action.AddLabels...)
		add(path+".remove_labels", action.RemoveLabels...)
		if action.Create != nil {
			add(path+".create.labels", action.Create.Labels...)
		}
	}
	return all
}
