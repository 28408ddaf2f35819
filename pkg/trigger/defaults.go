package trigger

import (
	"slices"
	"strings"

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
	isText := func(use exprtext.Use) bool {
		_, field, _ := strings.Cut(string(use.Path), ".comment.")
		return use.Path.Within("event.command") || exprtext.Path(field).Within("text", "body")
	}
	for _, source := range s.Expressions() {
		if slices.ContainsFunc(exprtext.Scan(source).Reads().Uses, isText) {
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
