package editor

import (
	"fmt"

	"github.com/triggerd/triggerd/internal/service/member"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits says what the limits are.
func (b *Builder) Limits() string {
	perCard := "no limit per card"
	if n := b.PerCard(); n > 0 {
		perCard = fmt.Sprintf("%d per card per day", n)
	}
	perMinute := "no limit per minute"
	if n := b.PerMinute(); n > 0 {
		perMinute = fmt.Sprintf("%d per minute", n)
	}
	if !b.Shows("max_per_card") {
		return wording.Capital(perMinute)
	}
	return wording.Capital(perCard + ", " + perMinute)
}

// Restricted reports whether the restrictions of runs_per_month apply to the trigger.
func (b *Builder) Restricted() bool { return b.ByMember && b.LimitedRuns }

// PerCard returns how often the trigger may fire for a card in a day; 0 if there is no limit.
func (b *Builder) PerCard() int {
	if b.Restricted() && b.Spec.MaxPerCard == nil && b.HasCard() {
		return member.PerCardMax
	}
	chosen := b.Spec.BotID != "" || b.Spec.MaxPerCard != nil
	if !chosen || !b.HasCard() {
		return 0
	}
	return b.Spec.PerCardFor(b.kindOfBot(b.Spec.BotID))
}

// PerMinute returns the limit of the storm guard.
func (b *Builder) PerMinute() int {
	if b.Spec.Alerts() {
		return 0
	}
	if b.Spec.MaxPerMinute == nil {
		return trigger.MaxPerMinuteDefault
	}
	return *b.Spec.MaxPerMinute
}
