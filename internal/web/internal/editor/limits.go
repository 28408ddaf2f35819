package editor

import (
	"fmt"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits says what the limits are.
func (b *Builder) Limits() string {
	perCard := "no limit per card"
	if n := b.PerCard(); n > 0 {
		perCard = fmt.Sprintf("%d per card per day", n)
	}
	perMinute := b.stormLimits()
	if !b.Shows("max_per_card") {
		return wording.Capital(perMinute)
	}
	return wording.Capital(perCard + ", " + perMinute)
}

// PerCard returns how often the trigger may fire for a card in a day; 0 if there is no limit.
func (b *Builder) PerCard() int {
	if !b.HasCard() {
		return 0
	}
	return b.Spec.PerCard(b.limitedBot())
}

// TightPerCard is PerCard if ordinary use can reach that limit, and otherwise 0.
func (b *Builder) TightPerCard() int {
	if n := b.PerCard(); n < trigger.MaxPerCardOtherwise {
		return n
	}
	return 0
}

// stormLimits says the limits of the storm guard.
func (b *Builder) stormLimits() string {
	limits := b.Spec.StormLimits(b.limitedBot())
	hourly := fmt.Sprintf("%d per hour", limits.PerHour)
	switch {
	case limits.TrackerOnly && len(b.Hooks) > 0:
		return fmt.Sprintf("%s, and %d per minute for a tracker’s cards", hourly, limits.PerMinute)
	case limits.PerHour > 0:
		return hourly
	case limits.PerMinute > 0:
		return fmt.Sprintf("%d per minute", limits.PerMinute)
	}
	return "no limit per minute"
}

// limitedBot returns the bot on which the default limits depend. Until one is chosen, that is a webhook.
func (b *Builder) limitedBot() *trigger.Bot {
	if b.isChannel(b.Spec.BotID) { // it may be a placeholder
		return &trigger.Bot{Kind: trigger.BotSlack}
	}
	if bot := b.botNamed(b.Spec.BotID); bot != nil {
		return storedBot(bot)
	}
	return &trigger.Bot{}
}
