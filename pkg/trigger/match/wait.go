package match

import (
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A subscription with timers is about a card's state: its conditions, on.board and on.to. Any change
// of the card can begin or end that state, regardless of its actor.

// stateKinds are the kinds of events with which conditions can begin to hold.
var stateKinds = []tracker.Kind{
	tracker.KindCreated, tracker.KindMoved, tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindAssigned, tracker.KindUnassigned,
}

// checkWaits rejects `for` unless the subscription describes a state that can last.
func (f *faults) checkWaits(s *trigger.Subscription) {
	if s.WaitForBlockers && !s.Type().Allows(ruletype.WaitForBlockers) {
		f.add("wait_for_blockers", "can't be combined with on.schedule")
	}
	if s.Order == trigger.OrderTrigger && !s.Type().Allows(ruletype.TriggerOrder) {
		f.add("order", "trigger can't be combined with idle, because one active card would hold up all later ones: use card")
	}
	if s.For == "" && s.Idle == "" {
		return
	}
	_, err := s.Delay()
	if fault, ok := errors.AsType[*tracker.FieldError](err); ok {
		*f = append(*f, *fault)
	}
	field := "for"
	if s.For == "" {
		field = "idle"
	}
	stateless := s.On.To == "" && noConditions(&s.If) && s.When == ""
	moment := "describes a moment, and " + field + " needs a state that lasts: use on.to, if or when"
	rest := s.On
	rest.Kinds = nil
	rest.BoardID = ""
	rest.To = ""
	switch i := slices.IndexFunc(s.On.Kinds, func(k tracker.Kind) bool { return !slices.Contains(stateKinds, k) }); {
	case s.For != "" && s.Idle != "":
		f.add("idle", "can't be combined with for: activity postpones idle, and does not postpone for")
	case s.Idle != "" && s.Type().Scheduled(): // checkSchedule checks the rest
	case i >= 0:
		f.add(fmt.Sprintf("on.kinds[%d]", i), "%s", moment)
	case !noFilters(&rest):
		f.add(field, "can be combined only with board, to and kinds in on: a schedule, a command, a source, an actor or a from column %s", moment)
	case stateless && s.For != "":
		f.add("for", "needs a state that lasts: use on.to, if or when")
	}
}

// inPlace reports whether the card is on on.board and in on.to, as far as the subscription names them.
func (m *Matcher) inPlace(s *tracker.Snapshot) bool {
	on := &m.sub.On
	return (on.To == "" || on.To == s.ColumnID) && (on.BoardID == "" || on.BoardID == s.BoardID)
}

// entered returns the column that on.to is compared with.
func (m *Matcher) entered(e *trigger.Event) string {
	if m.sub.Timed() && e.After != nil {
		return e.After.ColumnID
	}
	return e.ToColumn
}

// startsTimer is Fires for an event of KindTimerStarted. The subscription may have been edited since.
func (m *Matcher) startsTimer(e *trigger.Event) (bool, error) {
	if !m.sub.Timed() || e.After == nil {
		return false, nil
	}
	return m.HoldsFor(e, e.After)
}

// Breaks reports whether the time that a subscription with `for` has counted for the event's card is
// void: its conditions hold on only one side of the event, or the card is deleted.
func (m *Matcher) Breaks(e *trigger.Event) bool {
	if !m.sub.Timed() || e.Source != trigger.SourceBoard || e.Before == nil || e.After == nil {
		return false
	}
	// A failed evaluation counts as false. If the conditions may have begun to hold, Fires reports the error.
	was, _ := m.HoldsFor(e, e.Before)
	is, _ := m.HoldsFor(e, e.After)
	return was != (is && e.Kind != tracker.KindDeleted)
}

// Leaves reports whether the event Breaks conditions that held before it.
func (m *Matcher) Leaves(e *trigger.Event) bool {
	if !m.Breaks(e) {
		return false
	}
	held, _ := m.HoldsFor(e, e.Before)
	return held
}
