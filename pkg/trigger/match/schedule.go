package match

import (
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkSchedule refuses a schedule that is invalid, or has conditions but no board. Without one it refuses
// the fields that go with it.
func (f *faults) checkSchedule(s *trigger.Subscription) {
	t := s.Type()
	scheduled := t.Scheduled()
	on := s.On
	on.Schedule, on.Zone = "", ""
	if t.SelectsCards() {
		on.BoardID = ""
		on.To = ""
	}
	const needsBoard = "can't be combined with on.schedule without on.board, which has no card"
	for _, c := range []struct {
		field string
		wrong bool
		want  string
	}{
		{"on.zone", s.On.Zone != "" && !s.UsesZone(), "requires on.schedule, an action with due, or a date without a zone"},
		{"missed", !t.Allows(ruletype.Missed) && s.Missed != "", "requires on.schedule"},
		{"overlap", !t.Allows(ruletype.Overlap) && s.Overlap != "", "requires on.schedule"},
		{"missed", !slices.Contains([]trigger.Missed{"", trigger.MissedOnce, trigger.MissedSkip}, s.Missed), "must be once or skip"},
		{"overlap", !slices.Contains([]trigger.Overlap{"", trigger.OverlapSkip, trigger.OverlapQueue}, s.Overlap), "must be skip or queue"},
		{"on", scheduled && !noFilters(&on), "a schedule can't be combined with any field but zone, board, and with a board also to: create a separate trigger"},
		{"if", !t.Allows(ruletype.Conditions) && !noConditions(&s.If), needsBoard},
		{"when", !t.Allows(ruletype.Conditions) && s.When != "", needsBoard},
		{"idle", !t.Allows(ruletype.IdleTime) && s.Idle != "", needsBoard},
		{"mode", !t.Allows(ruletype.Promote) && s.Mode == trigger.ModePromote, "must be direct with on.schedule, which has no card"},
	} {
		if c.wrong {
			f.add(c.field, "%s", c.want)
		}
	}
	if !scheduled {
		return
	}
	_, err := s.On.Cron()
	if fault, ok := errors.AsType[*tracker.FieldError](err); ok {
		*f = append(*f, *fault)
	}
}
