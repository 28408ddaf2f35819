package naming

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

type config struct {
	triggers map[string]*trigger.Subscription
	bots     map[string]*trigger.Bot
}

func (c config) Trigger(id string) *trigger.Subscription { return c.triggers[id] }
func (c config) Bot(id string) *trigger.Bot              { return c.bots[id] }
func (config) HasOneBoard() bool                         { return true }

func TestMembersCallATriggerByItsSentence(t *testing.T) {
	t.Parallel()
	slack := trigger.BotSpec{Kind: trigger.BotSlack}
	for _, c := range []struct {
		name                 string
		spec                 trigger.BotSpec
		ofMembers            bool
		shown, mention, deed string
	}{
		{"m-slack", slack, true, "Slack", "Slack", "notify Slack"},
		{"m-slack-2", slack, true, "Slack channel 2", "Slack channel 2", "notify Slack channel 2"},
		{"m-team-news", slack, true, "team news", "the Slack channel “team news”", "notify team news on Slack"},
		{"m-webhook", trigger.BotSpec{}, true, "Webhook", "the webhook", "call the webhook"},
		{"m-webhook-2", trigger.BotSpec{}, true, "Webhook 2", "webhook 2", "call webhook 2"},
		{"m-zapier-2", trigger.BotSpec{}, true, "zapier 2", "the webhook “zapier 2”", "call the webhook zapier 2"},
		{"archive", trigger.BotSpec{ForMembers: true, Title: "Archive it"}, false, "Archive it", "“Archive it”", "Archive it"},
		{"send-mail", trigger.BotSpec{ForMembers: true}, false, "Send mail", "“Send mail”", "Send mail"},
		{"billing-sync", trigger.BotSpec{}, false, "The application", "the application", "notify the application"},
		{"ops-alerts", slack, false, "Slack", "Slack", "notify Slack"},
	} {
		bot := &trigger.Bot{ID: c.name, BotSpec: c.spec}
		bot.SetOfMembers(c.ofMembers)
		s := &trigger.Subscription{ID: "m-tell", ByMember: true}
		s.On = trigger.EventFilter{BoardID: "work", To: "done"}
		s.BotID = c.name
		known := config{map[string]*trigger.Subscription{s.ID: s}, map[string]*trigger.Bot{c.name: bot}}

		members := New(known, nil, true)
		assert.Equal(t, c.shown, members.Bot(c.name))
		assert.Equal(t, c.mention, members.BotMention(c.name))
		assert.Equal(t, "When a card enters done, "+c.deed, members.Trigger(s.ID))
		assert.Equal(t, "“When a card enters done, "+c.deed+"”", members.Mention(s.ID))
		assert.Equal(t, deletedTrigger, members.Mention("m-gone"))

		operators := New(known, nil, false)
		assert.Equal(t, c.name, operators.BotMention(c.name))
		assert.Equal(t, "m-tell", operators.Mention(s.ID))

		s.Title = "Tell"
		assert.Equal(t, "Tell", members.Trigger(s.ID))
		assert.Equal(t, "“Tell”", operators.Mention(s.ID))
	}
}

func TestTheSentenceOfAnOperatorsTriggerHidesItsTexts(t *testing.T) {
	t.Parallel()
	s := &trigger.Subscription{ID: "remind"}
	s.On.To = "done"
	s.Do = &trigger.CardAction{Comment: "the secret"}
	assert.Equal(t, "When a card enters done, comment “…”", New(config{}, nil, true).Of(s))
}
