package enginetest

import "github.com/triggerd/triggerd/pkg/trigger"

// WithAllActions adds an action for each moment of a run. Each comments with its name.
func WithAllActions(s *trigger.Subscription) {
	s.If = trigger.Conditions{}
	s.On = trigger.EventFilter{BoardID: "b1", To: "ready"}
	s.Then = trigger.Then{
		Started:    &trigger.CardAction{Move: "doing", Comment: "started"},
		NeedsInput: &trigger.CardAction{Comment: "asks ${run.text}"},
		Succeeded:  &trigger.CardAction{Move: "review", AddLabels: []string{"solved"}, Comment: "succeeded ${run.url}"},
		Failed:     &trigger.CardAction{Move: "open", Comment: "${run.state}"},
		Stopped:    &trigger.CardAction{Comment: "stopped"},
	}
}

// Pulls makes a bot fetch its launches.
func Pulls(s *trigger.BotSpec) { s.Kind, s.URL, s.Reports = trigger.BotPull, "", false }

// ConsumesLabel makes a subscription consume the labels that it requires.
func ConsumesLabel(s *trigger.Subscription) { s.Consume = s.If.LabelsAll }

// Ranked sets a subscription's rank.
func Ranked(rank int) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.Rank = rank }
}

// RetriesRuns sets how often a bot's failed runs are retried.
func RetriesRuns(n int) func(*trigger.BotSpec) { return func(s *trigger.BotSpec) { s.RetryRuns = n } }

// SilentAfterAMinute makes a bot's runs lost after a minute without a report.
func SilentAfterAMinute(s *trigger.BotSpec) { s.SilentAfter = "1m" }

// AwaitingBlockers makes a subscription wait for its card's blockers.
func AwaitingBlockers(s *trigger.Subscription) { s.WaitForBlockers = true }

// When sets a subscription's expression.
func When(source string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.When = source }
}

// FailingCondition can't be evaluated on a card without labels.
const FailingCondition = `card.labels[0] == "bug"`
