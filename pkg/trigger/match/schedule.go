package match

import (
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkSchedule refuses a schedule that is invalid, or has conditions but no board. Without one it refuses
// the fields that go with it.
func (f *faults) checkSchedule(s *trigger.Subscription) {
	on, scheduled := s.On, s.On.Schedule != ""
	on.Schedule, on.Zone = "", ""
	if s.Sweeps() {
		on.BoardID = ""
		on.To = ""
	}
	boardless := scheduled && !s.Sweeps()
	const needsBoard = "can't be combined with on.schedule without on.board, which has no card"
	for _, c := range []struct {
		field string
		wrong bool
		want  string
	}{
		{"on.zone", !scheduled && s.On.Zone != "" && !s.SetsDue(), "requires on.schedule, or an action with due"},
		{"missed", !scheduled && s.Missed != "", "requires on.schedule"},
		{"overlap", !scheduled && s.Overlap != "", "requires on.schedule"},
		{"missed", !slices.Contains([]trigger.Missed{"", trigger.MissedOnce, trigger.MissedSkip}, s.Missed), "must be once or skip"},
		{"overlap", !slices.Contains([]trigger.Overlap{"", trigger.OverlapSkip, trigger.OverlapQueue}, s.Overlap), "must be skip or queue"},
		{"on", scheduled && !noFilters(&on), "a schedule can't be combined with any field but zone, board, and with a board also to: create a separate trigger"},
		{"if", boardless && !noConditions(&s.If), needsBoard},
		{"when", boardless && s.When != "", needsBoard},
		{"idle", boardless && s.Idle != "", needsBoard},
		{"mode", s.ScheduledOnce() && s.Mode == trigger.ModePromote, "must be direct with on.schedule, which has no card"},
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
