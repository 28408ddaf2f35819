package trigger

import "github.com/triggerd/triggerd/internal/text/lazyregexp"

// commentText matches the fields of expressions that hold a comment's text, also in a webhook's payload.
var commentText = lazyregexp.MustCompile(`\bevent[\s)]*\.\s*command\b|\bcomment[\s)]*\.\s*(text|body)\b`)

// SuggestedOutsiders returns the value of `outsiders` that the editor preselects and that warnings suggest. bot is
// the kind of the subscription's bot, or "" if it has none.
//
// An action or a Slack message starts no agent, so it may react to anyone. The exception is a comment that gives an
// order: with `allow`, any stranger could use /close.
func (s *SubscriptionSpec) SuggestedOutsiders(bot BotKind) Outsiders {
	switch {
	case s.Do == nil && bot != BotSlack:
		return OutsidersHold
	case s.On.Command != "":
		return OutsidersIgnore
	case s.Do != nil && (&Subscription{SubscriptionSpec: *s}).fieldReading(commentText) != "":
		return OutsidersIgnore
	}
	return OutsidersAllow
}

// PerCardFor is PerCard, given the kind of the subscription's bot: Slack messages have no limit by default.
func (s *SubscriptionSpec) PerCardFor(bot BotKind) int {
	if s.MaxPerCard == nil && bot == BotSlack {
		return 0
	}
	return s.PerCard()
}
