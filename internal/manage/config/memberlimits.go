package config

import (
	"fmt"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file applies member_limits to what is saved. A value that a trigger already has stays valid, so that the
// triggers from before a limit can still be edited and enabled.

// limitSchema describes trigger.Limit.
type limitSchema struct{}

// Schema implements huma.SchemaProvider.
func (limitSchema) Schema(huma.Registry) *huma.Schema {
	count := &huma.Schema{Type: huma.TypeInteger, Minimum: new(0.0), Maximum: new(float64(member.LimitMax))}
	word := &huma.Schema{Type: huma.TypeString, Enum: []any{string(trigger.Unlimited)}}
	count.PrecomputeMessages()
	word.PrecomputeMessages()
	return &huma.Schema{AnyOf: []*huma.Schema{count, word}}
}

// roomOf returns the room of a trigger or a bot.
func roomOf[T any](v *T) Room {
	if member.Owns(v) {
		return roomOfMembers
	}
	return roomOfTenant
}

// Full says why a tenant has no room for the new resource v, or returns "". all has the stored ones of its kind.
func (k *Kind[T]) Full(refs *References, all []T, v *T) string {
	have := len(k.SharingRoom(all, v))
	noun := wording.Kind(k.Name)
	if !member.Owns(v) {
		if have < k.Max {
			return ""
		}
		return fmt.Sprintf("a tenant can have at most %d %ss: delete one first", k.Max, noun)
	}
	limit := refs.MemberLimits.Triggers
	if _, isBot := any(v).(*trigger.Bot); isBot {
		limit = refs.MemberLimits.Bots
		noun = "webhook"
	}
	most, limited := limit.Count()
	switch {
	case have >= k.Max:
		return fmt.Sprintf("you can have at most %s: delete one first", wording.Plural(k.Max, noun))
	case !limited || have < most:
		return ""
	case most == 0:
		return fmt.Sprintf("your limit allows no %ss of your own: ask for a higher limit", noun)
	}
	return fmt.Sprintf("your limit is %s, and you have %d: delete %d first, or ask for a higher limit", wording.Plural(most, noun), have, have-most+1)
}

// restrictTrigger checks the guards and the schedule of a members' trigger that is being saved.
func (r *References) restrictTrigger(was, s *trigger.Subscription) (found []tracker.FieldError) {
	if !s.ByMember {
		return nil
	}
	reject := func(field, want string) { found = append(found, tracker.FieldError{Field: field, Want: want}) }
	if raises(was.MaxPerMinute, s.MaxPerMinute, trigger.MaxPerMinuteDefault) {
		reject("max_per_minute", fmt.Sprintf("must be 1 to %d", trigger.MaxPerMinuteDefault))
	}
	if raises(was.MaxPerCard, s.MaxPerCard, member.PerCardMax) {
		reject("max_per_card", fmt.Sprintf("must be 1 to %d", member.PerCardMax))
	}
	sameSweep := was.Sweeps() && was.On.Schedule == s.On.Schedule
	if s.Sweeps() && !sameSweep && firesTwiceInAnHour(s.On.Schedule) {
		reject("on.schedule", "can go through a board's cards at most once an hour")
	}
	return found
}

// raises reports whether an edit takes a guard beyond both its maximum and its earlier value. 0 turns a guard off.
func raises(was, next *int, most int) bool {
	switch {
	case next == nil:
		return false
	case was == nil:
	case *was == 0:
		return false
	default:
		most = max(most, *was)
	}
	return *next == 0 || *next > most
}

// firesTwiceInAnHour reports whether a valid schedule names several minutes. Each of its hours then has all of them.
func firesTwiceInAnHour(text string) bool {
	schedule, err := cron.Parse(text, time.UTC)
	if err != nil {
		return false
	}
	first := schedule.Next(time.Date(2000, time.December, 31, 23, 59, 0, 0, time.UTC))
	return schedule.Next(first).Sub(first) < time.Hour
}
