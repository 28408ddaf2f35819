package trigger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDefaultLimitsFollowTheBot(t *testing.T) {
	t.Parallel()
	work := trigger.StormLimits{PerMinute: 100}
	hourly := trigger.StormLimits{PerHour: 10_000, NewCardsPerDay: 10_000}
	ofMembers := trigger.BotSpec{Replay: trigger.ReplayUnsafe}
	ofMembers.SetOfMembers(true)
	for name, c := range map[string]struct {
		bot     trigger.BotSpec
		spec    trigger.SubscriptionSpec
		perCard int
		storm   trigger.StormLimits
	}{
		"a webhook":                {perCard: 100, storm: hourly},
		"a members' unsafe one":    {bot: ofMembers, perCard: 100, storm: hourly},
		"a broker":                 {bot: trigger.BotSpec{Kind: trigger.BotAMQP, Replay: trigger.ReplayUnsafe}, perCard: 100, storm: hourly},
		"Slack":                    {bot: trigger.BotSpec{Kind: trigger.BotSlack}, storm: hourly},
		"a hosted agent":           {bot: trigger.BotSpec{Replay: trigger.ReplayUnsafe}, perCard: 5, storm: work},
		"a bot that reports":       {bot: trigger.BotSpec{Reports: true}, perCard: 5, storm: work},
		"a pull bot":               {bot: trigger.BotSpec{Kind: trigger.BotPull}, perCard: 5, storm: work},
		"a repository's workflows": {bot: trigger.BotSpec{Kind: trigger.BotGitHub, GitHub: trigger.GitHubSpec{Event: "go"}}, perCard: 5, storm: work},
		"a feed":                   {spec: trigger.SubscriptionSpec{Feed: true}},
		"an alert":                 {spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: trigger.ProblemKinds()}}, perCard: 100},
		"no limits":                {spec: trigger.SubscriptionSpec{MaxPerMinute: new(0), MaxPerCard: new(0)}},
		"an action": {
			spec: trigger.SubscriptionSpec{Do: &trigger.CardAction{Move: "done"}}, perCard: 100,
			storm: trigger.StormLimits{PerMinute: 100, TrackerOnly: true, PerHour: 10_000, NewCardsPerDay: 10_000},
		},
	} {
		bot := &trigger.Bot{BotSpec: c.bot}
		assert.Equal(t, c.perCard, c.spec.PerCard(bot), name)
		assert.Equal(t, c.storm, c.spec.StormLimits(bot), name)
	}
}
