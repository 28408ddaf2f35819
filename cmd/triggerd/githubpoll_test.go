package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnExplicitGitHubEveryTurnsPollingOff(t *testing.T) {
	poll := func(args ...string) time.Duration {
		args = append([]string{"serve"}, args...)
		parser, err := newParser(&cli{}, args)
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		return gitHubPoll(parsed)
	}
	require.Equal(t, 15*time.Second, poll("--lease", "3m"))
	require.Zero(t, poll("--github-every", "5m"))
	t.Setenv("TRIGGERD_GITHUB_EVERY", "5m")
	require.Zero(t, poll())
}

func TestStatusAdvisesNoNewSecretIfGitHubDeniesAWorkflow(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	bot, err := o.store.Bots().Get(t.Context(), "acme", fixerID)
	require.NoError(t, err)
	bot.Kind = trigger.BotGitHub
	bot.Revision++
	require.NoError(t, o.store.Bots().Save(t.Context(), bot))
	_, err = o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID("acme", 7), greetID), TenantID: "acme", SubscriptionID: greetID, BotID: fixerID, EventSeq: 7,
		State: trigger.StateFailed, Reason: trigger.ReasonPermanent, UpdatedAt: o.store.Now(),
		Errors: []trigger.AttemptError{{Message: "GitHub answered 403 Forbidden: the organization requires SAML single sign-on", Status: 403}},
	}})
	require.NoError(t, err)
	out := o.run(t, "status", "--tenant", "acme").out
	require.Contains(t, out, "single sign-on. Give the bot's token that access on GitHub")
	require.NotContains(t, out, "bots rotate")
}
