package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Outsiders returns what the subscription does with an outsider's event, given the kind of its
// bot. By default it holds the launch if it requires a label or an assignee, because an issue form
// sets those for anyone.
func (m *Matcher) Outsiders(bot trigger.BotKind) trigger.Outsiders {
	switch {
	case m.sub.Outsiders != "":
		return m.sub.Outsiders
	case bot != trigger.BotSlack && m.requiresTriage():
		return trigger.OutsidersHold
	}
	return trigger.OutsidersAllow
}

// OutsidersFor is Outsiders for one event. By default an outsider's comment or card.activity starts nothing, and what
// an outsider caused through an action or a run is held: it may have moved the card to where maintainers
// put approved work. So is what an outsider's linked pull request fires: the card may be a maintainer's.
// And so is a trigger that requires a column, where outsiders can choose that.
func (m *Matcher) OutsidersFor(e *trigger.Event, bot trigger.BotKind) trigger.Outsiders {
	switch {
	case m.sub.Outsiders != "", bot == trigger.BotSlack && m.sub.Type() != ruletype.Command:
	case e.Kind == tracker.KindActivity && e.ByRun == "":
		return trigger.OutsidersIgnore
	case e.Action != nil && !e.IsUndo(), e.ByRun != "", isAboutLinkedPull(e):
		return trigger.OutsidersHold
	case e.Kind == tracker.KindCommented:
		return trigger.OutsidersIgnore
	case e.Account.ChoosesColumn && m.requiresColumn():
		return trigger.OutsidersHold
	}
	return m.Outsiders(bot)
}

// requiresTriage reports whether the subscription requires a label or an assignee.
func (m *Matcher) requiresTriage() bool {
	otherKind := func(k tracker.Kind) bool { return k != tracker.KindLabeled && k != tracker.KindAssigned }
	inConditions := len(m.labelsAll)+len(m.labelsAny)+len(m.assignees) > 0
	inWhen := m.when != nil && m.when.triage
	inKinds := len(m.Kinds) > 0 && !slices.ContainsFunc(m.Kinds, otherKind)
	return inConditions || inWhen || inKinds || m.launchesByDue()
}

// requiresColumn reports whether the subscription requires a column.
func (m *Matcher) requiresColumn() bool {
	return m.sub.On.To != "" || len(m.sub.If.Columns) > 0 || m.when != nil && m.when.column ||
		len(m.Kinds) > 0 && !slices.ContainsFunc(m.Kinds, func(k tracker.Kind) bool { return k != tracker.KindMoved })
}

// Requires reports whether the subscription requires a setting of the event's card:
// a condition names it, or `when` holds only with it.
func (m *Matcher) Requires(e *trigger.Event, s tracker.Setting) bool {
	switch {
	case s.Label != "" && (slices.Contains(m.labelsAll, s.Label) || slices.Contains(m.labelsAny, s.Label)),
		s.Assignee != "" && slices.Contains(m.assignees, s.Assignee),
		s.Column != "" && (m.sub.On.To == s.Column || slices.Contains(m.sub.If.Columns, s.Column)):
		return true
	case m.when == nil || e.After == nil:
		return false
	}
	without := *e.After
	without.Labels = slices.DeleteFunc(slices.Clone(without.Labels), tracker.InFold([]string{s.Label}))
	without.Assignees = slices.DeleteFunc(slices.Clone(without.Assignees), tracker.InFold([]string{s.Assignee}))
	if without.ColumnID == s.Column {
		without.ColumnID = ""
	}
	if value := without.Planning.Field(s.Field); value != nil {
		*value = ""
	}
	holds := func(card *tracker.Snapshot) (bool, error) {
		return m.whenHolds(m.Seen(NewFacts(e)), &cardFacts{s: card})
	}
	with, _ := holds(e.After) // a failed evaluation counts as false
	still, err := holds(&without)
	return with && !still && err == nil
}

// byTrusted is actor.trusted. A worker replaces the presumed trust by the result of a look-up.
func byTrusted(e *trigger.Event) bool { return e.Account.Presumed != tracker.Outsider }
