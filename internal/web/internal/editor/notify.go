package editor

import (
	"cmp"
	"unicode/utf8"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// titleMax is the maximum number of characters in a trigger's title.
const titleMax = 100

// Notification begins a trigger that sends a Slack message whenever another trigger fires.
func (v *Vocabulary) Notification(s *trigger.SubscriptionSpec) Draft {
	same := trigger.SubscriptionSpec{
		On: s.On, If: s.If, When: s.When, For: s.For, Idle: s.Idle, WaitForBlockers: s.WaitForBlockers, Missed: s.Missed, Outsiders: s.Outsiders,
	}
	if title := s.Title + " (notification)"; s.Title != "" && utf8.RuneCountInString(title) <= titleMax {
		same.Title = title
	}
	d := DraftFrom(same)
	d.Bot = cmp.Or(first(v.BotsFor(useNotify)), useNotify.Placeholder())
	return d
}
