package match

import (
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkSchedule refuses a schedule that is invalid, or has conditions. Without one it refuses
// the fields that go with it.
func (f *faults) checkSchedule(s *trigger.Subscription) {
	on, scheduled := s.On, s.On.Schedule != ""
	on.Schedule, on.Zone = "", ""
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
		{"on", scheduled && !noFilters(&on), "a schedule can't be combined with any field but zone: create a separate trigger"},
		{"if", scheduled && !noConditions(&s.If), "can't be combined with on.schedule, which has no card"},
		{"when", scheduled && s.When != "", "can't be combined with on.schedule, which has no card"},
		{"mode", scheduled && s.Mode == trigger.ModePromote, "must be direct with on.schedule, which has no card"},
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
