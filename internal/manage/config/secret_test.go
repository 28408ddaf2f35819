package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAWholeURLThatDoesNotFitIsNoSecret(t *testing.T) {
	t.Parallel()
	const slack, discord = "https://hooks.slack.com/services/${secret}", "https://discord.com/api/v10/webhooks/${secret}?wait=true"
	for _, c := range []struct {
		kind      trigger.BotKind
		url, text string
		rejected  bool
	}{
		{trigger.BotSlack, slack, "https://hooks.slack.com/services/T1/B1/Zq", false},
		{trigger.BotSlack, slack, "T1/B1/Zq", false},
		{trigger.BotSlack, slack, "https://hooks.slack.com/triggers/T1/Zq", true},
		{trigger.BotSlack, slack, "https://hooks.slack-gov.com/services/T1/B1/Zq", true},
		{trigger.BotHTTP, discord, "17/Zq", false},
		{trigger.BotHTTP, discord, "https://discord.com/api/webhooks/17/Zq", true},
		{trigger.BotHTTP, "https://teams.example/powerautomate/${secret}", "https://teams.example:443/powerautomate/a?sig=Zq", true},
		{trigger.BotHTTP, "https://relay.example/${secret}", "https://chat.example/hooks/Zq", false},
		{trigger.BotHTTP, "https://chat.example/relay?to=${secret}", "https://chat.example/hooks/Zq", false},
	} {
		secret := botSecret(&trigger.Bot{BotSpec: trigger.BotSpec{Kind: c.kind, URL: c.url}})
		err := secret.check(secret.withoutURL(c.text))
		if !c.rejected {
			require.NoError(t, err, c.text)
			continue
		}
		require.ErrorContains(t, err, "begins differently", c.text)
		require.NotContains(t, err.Error(), "Zq")
	}
}
