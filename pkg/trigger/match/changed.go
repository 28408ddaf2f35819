package match

import (
	"slices"

	"cel.dev/cel-go/common/ast"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A subscription on card.labeled, card.unlabeled or card.assigned that names labels or people in `if` fires only for a
// change of one of those.

// noteEventField records that a part of an expression reads something that replaces a default of its subscription.
func (x *expression) noteEventField(e ast.Expr) {
	switch pathOf(e) {
	case "actor":
		x.actor = true
	case "event.command":
		x.command = true
	case "event.added":
		x.added = true
	case "event.removed":
		x.removed = true
	}
}

// namesChange reports whether the event must have changed one of the labels or people that the subscription names.
// For a removal or an assignment, `when` can say instead what must have changed.
func (m *Matcher) namesChange(e *trigger.Event) bool {
	switch {
	case !m.onEvent:
		return false
	case e.Kind == tracker.KindLabeled:
		return len(m.labelsAll)+len(m.labelsAny) > 0
	case e.Kind == tracker.KindUnlabeled:
		return len(m.labelsNone) > 0 && (m.when == nil || !m.when.removed)
	case e.Kind == tracker.KindAssigned:
		return len(m.assignees) > 0 && (m.when == nil || !m.when.added)
	}
	return false
}

// changedNamed reports whether the event has made such a change, or need not.
func (m *Matcher) changedNamed(f *Facts) bool {
	switch {
	case !m.namesChange(f.e):
		return true
	case f.e.Kind == tracker.KindUnlabeled:
		return haveCommon(m.labelsNone, f.foldedRemoved())
	case f.e.Kind == tracker.KindAssigned:
		return haveCommon(m.assignees, f.foldedAdded())
	}
	return haveCommon(m.labelsAll, f.foldedAdded()) || haveCommon(m.labelsAny, f.foldedAdded())
}

// describeChanged adds that rule, if it applies.
func (m *Matcher) describeChanged(v *Verdict, f *Facts, names display.Names) {
	if !m.namesChange(f.e) {
		return
	}
	held := m.changedNamed(f)
	switch cond := &m.sub.If; f.e.Kind {
	case tracker.KindUnlabeled:
		asked := m.asked(names).Labels(cond.LabelsNone)
		v.add("removed", held, "the removal of one of "+list(asked, ""), "removed: "+list(names.Labels(f.e.Removed), "no labels"), eitherOf("", asked)+" was not removed by this event")
	case tracker.KindAssigned:
		asked := m.asked(names).People(cond.Assignees)
		v.add("added", held, "just assigned to one of "+list(asked, ""), "assigned: "+list(names.People(f.e.Added), "nobody"), eitherOf("", asked)+" was not assigned by this event")
	default:
		asked := m.asked(names).Labels(slices.Concat(cond.LabelsAll, cond.LabelsAny))
		v.add("added", held, "just labelled with one of "+list(asked, ""), "added: "+list(names.Labels(f.e.Added), "no labels"), eitherOf("", asked)+" was not added by this event")
	}
}
