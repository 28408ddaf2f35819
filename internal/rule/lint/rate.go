package lint

import (
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// RateWarnings names the triggers whose storm guard would hold a burst that the bot's rate is meant to delay.
func (r *Tenant) RateWarnings(bot *trigger.Bot) []match.Warning {
	if bot.Rate == "" {
		return nil
	}
	var guarded []string
	for _, s := range r.Triggers() {
		launchesBot := s.BotID == bot.ID && !s.Disabled && s.Mode != trigger.ModePromote
		guardIsOff := s.Feed || (s.MaxPerMinute != nil && *s.MaxPerMinute == 0)
		if launchesBot && !guardIsOff && !s.Alerts() && !s.Type().Scheduled() {
			guarded = append(guarded, s.Name())
		}
	}
	if len(guarded) == 0 {
		return nil
	}
	if bot.OfMembers() {
		return []match.Warning{{Field: "rate", Message: "a trigger that fires very often is still paused automatically"}}
	}
	message := fmt.Sprintf("a burst of events still pauses these triggers: %s. To let their launches wait for the rate instead, set max_per_minute: 0 on each",
		strings.Join(guarded, ", "))
	return []match.Warning{{Field: "rate", Message: message}}
}
