package trigger

import (
	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// SuggestedOutsiders returns the value of `outsiders` that the editor preselects and that warnings suggest. bot is
// the kind of the subscription's bot, or "" if it has none.
//
// An action or a Slack message starts no agent, so it may react to anyone. The exception is a comment that gives an
// order: with `allow`, any stranger could use /close.
func (s *SubscriptionSpec) SuggestedOutsiders(bot BotKind) Outsiders {
	switch {
	case s.Do == nil && bot != BotSlack:
		return OutsidersHold
	case s.Type() == ruletype.Command:
		return OutsidersIgnore
	case s.Do != nil && s.readsCommentText():
		return OutsidersIgnore
	}
	return OutsidersAllow
}

// readsCommentText reports whether an expression reads a comment's text, also at any depth of a payload.
func (s *SubscriptionSpec) readsCommentText() bool {
	for _, source := range s.Expressions() {
		tokens := exprtext.Scan(source)
		if tokens.Reads().Any("event.command") || tokens.Selects("comment", "text", "body") {
			return true
		}
	}
	return false
}

// PerCardFor is PerCard, given the kind of the subscription's bot: Slack messages have no limit by default.
func (s *SubscriptionSpec) PerCardFor(bot BotKind) int {
	if s.MaxPerCard == nil && bot == BotSlack {
		return 0
	}
	return s.PerCard()
}

// namelessPerCard is the default max_per_card of an action that a nameless person's change has fired.
const namelessPerCard = 100

// PerCard is SubscriptionSpec.PerCard for a row of the subscription. A change without an actor may be an application's
// reaction to a result. Such a loop has no chain of causes, so a limit has to end it.
func (e *Effect) PerCard(s *Subscription) int {
	if s.MaxPerCard == nil && s.Do != nil && e.Event.Actor.IsNameless() {
		return namelessPerCard
	}
	return s.PerCard()
}
