package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlackBotTakesTheWholeWebhookURL(t *testing.T) {
	t.Parallel()
	const slack = "https://hooks.slack.com/services/"
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	stores := func(name, url, secret string) {
		t.Helper()
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", name)
		require.NoError(t, err)
		opened, err := s.Sealer.Open(trigger.BotOwner("acme", bot.ID), bot.Secret)
		require.NoError(t, err)
		require.Equal(t, url+"${secret}", bot.URL)
		require.Equal(t, secret, string(opened))
		require.NotContains(t, v.get(t, "/w/acme/bots/"+name).Body+v.get(t, "/w/acme/bots/"+name+"/edit").Body, secret)
	}
	require.Contains(t, v.get(t, "/w/acme/new-slack").Body, `href="/w/acme/bots/new?recipe=slack"`)
	recipe := v.get(t, "/w/acme/bots/new?recipe=slack")
	blank := v.get(t, "/w/acme/bots/new?kind=slack")
	v.submit(t, recipe, "kind", "name", "whole", "secret", " "+slack+"T1/B1/Zq1 ")
	stores("whole", slack, "T1/B1/Zq1")
	v.submit(t, recipe, "kind", "name", "part", "secret", "T1/B1/Zq2")
	stores("part", slack, "T1/B1/Zq2")
	v.submit(t, blank, "kind", "name", "workflow", "secret", "https://hooks.slack.example/triggers/T1/Zq3")
	stores("workflow", "https://hooks.slack.example/", "triggers/T1/Zq3")

	v.submit(t, v.get(t, "/w/acme/bots/whole/edit"), "kind").shows(t, "whole was saved")
	stores("whole", slack, "T1/B1/Zq1")
	v.submit(t, v.get(t, "/w/acme/bots/workflow/edit"), "kind", "secret", slack+"T1/B1/Zq4")
	stores("workflow", slack, "T1/B1/Zq4")
	v.post(t, "/w/acme/bots/whole/secret", "secret", slack+"T1/B1/Zq5")
	stores("whole", slack, "T1/B1/Zq5")

	for _, page := range []seen{recipe, blank} {
		for _, typed := range []string{"", slack, "hooks.slack.com/services/T1/B1/Zq6"} {
			got := v.submit(t, page, "kind", "name", "bad", "secret", typed)
			require.Equal(t, http.StatusUnprocessableEntity, got.Status, typed)
			got.shows(t, "The URL must be the whole URL that Slack shows")
			require.NotContains(t, got.Body, "Zq6")
		}
	}
}
