package trigger

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// OutsidersPolicy returns `outsiders`, or its default. bot is the kind of the subscription's bot, or "" if it has none.
//
// The default depends on the effect. An action or a Slack message starts no agent, so it may react to anyone. The
// exception is a comment that gives an order: with `allow`, any stranger could use /close.
func (s *SubscriptionSpec) OutsidersPolicy(bot BotKind) Outsiders {
	switch {
	case s.Outsiders != "":
		return s.Outsiders
	case s.Feed: // it has to send every change
		return OutsidersAllow
	case s.Do == nil && bot != BotSlack:
		return OutsidersHold
	case s.Type() == ruletype.Command:
		return OutsidersIgnore
	case s.Do != nil && (s.awaitsCommand() || s.copiesComment()):
		return OutsidersIgnore
	}
	return OutsidersAllow
}

// copiesComment reports whether an action takes a value from a comment, so that the commenter would choose that value.
func (s *SubscriptionSpec) copiesComment() bool {
	for _, source := range s.Expressions() {
		tokens := exprtext.Scan(source)
		readsComment := tokens.Reads().Any("event.command") || tokens.Selects("comment", "text", "body")
		if readsComment && source != s.When {
			return true
		}
	}
	return false
}

// slashCommand matches the start of a text or a pattern that stands for a command.
var slashCommand = lazyregexp.MustCompile(`^(\(\?\w+\))?\^?(\\s\*)?/[\pL(]`)

// awaitsCommand reports whether `when` looks for a command in a comment, also at any depth of a payload. A trigger that
// compares the commenter with the card's author is meant for reporters.
func (s *SubscriptionSpec) awaitsCommand() bool {
	tokens := exprtext.Scan(s.When)
	reads := tokens.Reads()
	if reads.Any("card.author") && reads.Any("actor") {
		return false
	}
	namesCommand := slices.ContainsFunc(tokens, func(t exprtext.Token) bool { return t.Kind == exprtext.String && slashCommand.MatchString(t.Value()) })
	return reads.Any("event.command") || (namesCommand && tokens.Selects("comment", "text", "body"))
}

// DoesWork reports whether the bot's launches start work, such as an agent's run. Any other bot gets messages, which
// have laxer limits (docs/reference/launch-control.md). A nil bot is unknown, and counts as one that does work.
func (b *Bot) DoesWork() bool {
	if b == nil || b.KnowsRuns() || b.KindOf() == BotGitHub {
		return true
	}
	return b.KindOf() == BotHTTP && b.Replay == ReplayUnsafe && !b.OfMembers()
}

// SendsMessages reports whether the subscription's launches report what has happened, so that no later change of a
// card ends them. A launch that waits for time or blockers, consumes a label, counts as a round, or asks for an offered
// action, is about the card as it is when the launch is sent. bot may be nil.
func (s *SubscriptionSpec) SendsMessages(bot *Bot) bool {
	if !s.Launches() || s.Feed || bot.DoesWork() {
		return false
	}
	isOffered := bot.ForMembers && bot.KindOf() != BotSlack
	waits := s.Timed() || s.WaitForBlockers
	return !isOffered && !waits && len(s.Consume) == 0 && s.Rounds == 0
}

// The defaults of SubscriptionSpec.MaxPerCard.
const (
	// MaxPerCardDefault is that of a bot that does work.
	MaxPerCardDefault = 5
	// MaxPerCardOtherwise is that of actions and messages. It ends a loop that triggerd can't trace.
	MaxPerCardOtherwise = 100
)

// PerCard returns how often the subscription may fire for a card within a day; 0 means that there is no limit. bot
// may be nil.
func (s *SubscriptionSpec) PerCard(bot *Bot) int {
	switch {
	case s.MaxPerCard != nil:
		return *s.MaxPerCard
	case s.Feed:
		return 0
	case s.Do != nil:
		return MaxPerCardOtherwise
	case bot.DoesWork():
		return MaxPerCardDefault
	case bot.KindOf() == BotSlack:
		return 0
	}
	return MaxPerCardOtherwise
}

// StormLimits says from how many matches on the storm guard pauses a subscription. 0 means that there is no limit.
type StormLimits struct {
	PerMinute, PerHour int
	// NewCardsPerDay counts only the matches of cards' creations.
	NewCardsPerDay int
	// TrackerOnly is set if PerMinute counts only the matches of cards that follow a tracker.
	TrackerOnly bool
}

// Guarded reports whether the storm guard may pause the subscription. A pause would silence an alert's report of that
// pause, and a feed has to send every change (W39, the feed).
func (s *SubscriptionSpec) Guarded() bool {
	turnedOff := s.MaxPerMinute != nil && *s.MaxPerMinute == 0
	return !turnedOff && !s.Alerts() && !s.Feed
}

// StormLimits returns the limits of the storm guard. bot may be nil.
func (s *SubscriptionSpec) StormLimits(bot *Bot) StormLimits {
	opensIssues := s.Do != nil && s.Do.Create != nil && s.Do.Create.Issue
	switch {
	case !s.Guarded():
		return StormLimits{}
	case s.MaxPerMinute != nil:
		return StormLimits{PerMinute: *s.MaxPerMinute}
	case opensIssues, s.Do == nil && bot.DoesWork():
		return StormLimits{PerMinute: MaxPerMinuteDefault}
	case !s.Launches():
		return StormLimits{PerMinute: MaxPerMinuteDefault, TrackerOnly: true, PerHour: MaxPerHour, NewCardsPerDay: MaxNewCardsPerDay}
	}
	return StormLimits{PerHour: MaxPerHour, NewCardsPerDay: MaxNewCardsPerDay}
}
