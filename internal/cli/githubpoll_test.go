package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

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
