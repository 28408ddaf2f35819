package match

import (
	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planned returns the snapshot that has the card's planning fields and its time of creation. A launch's texts
// take them from the card if the event lacks them.
func (c *cardFacts) planned() *tracker.Snapshot {
	if c.now != nil && c.s.LacksPlanning() {
		return c.now.Snapshot()
	}
	return c.s
}

func planningField(name string) *types.FieldType {
	return textField(func(c *cardFacts) string { return *c.planned().Planning.Field(name) })
}

// createdAtField returns card.created_at. Without a value, it is the time of the event, so that no card looks older than it is.
func createdAtField() *types.FieldType {
	isSet := func(c *cardFacts) bool { return !c.planned().CreatedAt.IsZero() }
	return field(cel.TimestampType, func(c *cardFacts) any {
		if !isSet(c) && c.event != nil {
			return types.Timestamp{Time: c.event.At.UTC()}
		}
		return types.Timestamp{Time: c.planned().CreatedAt.UTC()}
	}, isSet)
}

// Undecided reports whether the event may fire the subscription, depending on fields that its snapshot lacks
// (tracker.Snapshot.LacksPlanning). It then gets a row, whose attempt asks the tracker and matches again.
// That does not apply with approve, because a release skips the conditions.
func (m *Matcher) Undecided(e *trigger.Event) bool {
	if !e.After.LacksPlanning() || m.sub.Approve || !exprtext.ReadsAny(m.sub.When, exprtext.PlanningPaths...) {
		return false
	}
	f := m.Seen(NewFacts(e))
	switch {
	case !m.holds(&f.after):
		return false
	case e.Fires != "":
		return e.Fires == m.sub.ID
	case m.sub.Timed() && e.Before != nil && m.holds(&f.before): // it has its timer
		return false
	}
	return m.accepts(f) && m.changedNamed(f) && m.heldBeforeActivity(f)
}
