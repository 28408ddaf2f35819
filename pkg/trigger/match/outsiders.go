package match

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// OutsidersFor returns what the subscription does with an outsider's event, given the kind of its bot. By default, a
// bot ignores an outsider's comment or card.activity: a hold for each of those would bury the holds that matter.
func (m *Matcher) OutsidersFor(e *trigger.Event, bot trigger.BotKind) trigger.Outsiders {
	policy := m.sub.OutsidersPolicy(bot)
	if m.sub.Outsiders == "" && policy == trigger.OutsidersHold && isRemark(e) {
		return trigger.OutsidersIgnore
	}
	return policy
}

// isRemark reports whether the event is a card.activity, or a person's own comment on the card.
func isRemark(e *trigger.Event) bool {
	if e.ByRun != "" {
		return false
	}
	ownComment := e.Kind == tracker.KindCommented && e.Action == nil && !isAboutLinkedPull(e)
	return ownComment || e.Kind == tracker.KindActivity
}

// Requires reports whether the subscription requires a setting of the event's card:
// a condition names it, or `when` holds only with it.
func (m *Matcher) Requires(e *trigger.Event, s tracker.Setting) bool {
	if removed, isRemoval := s.Removed(); isRemoval {
		return m.excludes(e, removed)
	}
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
	return m.holdsUnlike(e, &without)
}

// excludes reports whether the subscription would skip the event's card if the card still had a former setting.
func (m *Matcher) excludes(e *trigger.Event, former tracker.Setting) bool {
	if e.After == nil {
		return false
	}
	with := *e.After
	switch {
	case former.Column != "":
		with.ColumnID = former.Column
	case former.Label != "":
		with.Labels = append(slices.Clone(with.Labels), former.Label)
	default:
		with.Assignees = append(slices.Clone(with.Assignees), former.Assignee)
	}
	if slices.Contains(m.labelsNone, former.Label) || m.Finished(&with) {
		return true
	}
	return m.when != nil && m.holdsUnlike(e, &with)
}

// holdsUnlike reports whether `when` holds for the event's card, and not for another state of that card.
func (m *Matcher) holdsUnlike(e *trigger.Event, other *tracker.Snapshot) bool {
	holds := func(card *tracker.Snapshot) (bool, error) {
		return m.whenHolds(m.Seen(NewFacts(e)), &cardFacts{s: card})
	}
	with, _ := holds(e.After) // a failed evaluation counts as false
	still, err := holds(other)
	return with && !still && err == nil
}

// byTrusted is actor.trusted. A worker replaces the presumed trust by the result of a look-up.
func byTrusted(e *trigger.Event) bool { return e.Account.Presumed != tracker.Outsider }
