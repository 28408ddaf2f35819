package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// again deletes the subscription and creates another one of its name, for events from now on.
func (b *Bundle) again(t *testing.T, id, next string) {
	t.Helper()
	old, err := b.Real.Subscriptions().Get(t.Context(), Tenant, id)
	require.NoError(t, err)
	require.NoError(t, b.Real.Subscriptions().Delete(t.Context(), Tenant, id, old.Revision))
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	b.Subscribe(t, next, "bug", func(s *trigger.Subscription) { s.ActiveFromSeq = head.Seq })
}

// TestT9_ASubscriptionsNameIsUsedAgain: one effect waits for a launch and one for the end of a
// pause when their subscription is deleted. Another one of its name launches neither.
func (b *Bundle) TestT9_ASubscriptionsNameIsUsedAgain(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "ship~aaaaaa", "bug")
	waits := b.Fired(t, "c1").ID
	_, err := b.DeadLetters().SubscriptionPause(ctx, Tenant, "ship", "mona", "")
	require.NoError(t, err)
	held := b.Fired(t, "c2").ID
	require.Equal(t, trigger.StateHeld, b.Row(t, held).State)

	b.again(t, "ship~aaaaaa", "ship~bbbbbb")
	now, err := b.Real.Subscriptions().Get(ctx, Tenant, "ship")
	require.NoError(t, err)
	require.False(t, now.Paused)
	_, err = b.DeadLetters().SubscriptionPause(ctx, Tenant, "ship", "mona", "")
	require.NoError(t, err)
	_, released, err := b.DeadLetters().SubscriptionResume(ctx, Tenant, "ship~bbbbbb", "mona")
	require.NoError(t, err)
	require.Zero(t, released)
	_, err = b.Attempt(t, waits)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeSubscriptionGone, b.Row(t, waits).Outcome)
	require.Equal(t, trigger.StateHeld, b.Row(t, held).State)
	require.Empty(t, b.Launches.All())

	its := b.Fired(t, "c3")
	require.Equal(t, "ship~bbbbbb", its.SubscriptionID)
	_, err = b.Attempt(t, its.ID)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, its.ID).Outcome)
	require.Len(t, b.Launches.All(), 1)
}

// TestT9_ABotsNameIsUsedAgain: an effect waits for a bot that is paused. The bot is deleted, and
// another one gets its name. It is neither paused nor launched for that effect.
func (b *Bundle) TestT9_ABotsNameIsUsedAgain(t *testing.T) {
	ctx := t.Context()
	to := func(bot string) func(*trigger.Subscription) {
		return func(s *trigger.Subscription) { s.BotID = bot }
	}
	require.NoError(t, b.Real.Tenants().Save(ctx, &trigger.Tenant{ID: Tenant, Name: Tenant, Revision: 1}))
	b.Bot(t, "fixer~aaaaaa")
	b.Subscribe(t, "s1", "bug", to("fixer~aaaaaa"))
	waits := b.Fired(t, "c1").ID
	_, err := b.DeadLetters().Pause(ctx, trigger.Pause{TenantID: Tenant, BotID: "fixer~aaaaaa", By: "mona"})
	require.NoError(t, err)

	require.NoError(t, b.Real.Bots().Delete(ctx, Tenant, "fixer~aaaaaa", 1))
	b.Bot(t, "fixer~bbbbbb")
	_, err = b.Attempt(t, waits)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeBotGone, b.Row(t, waits).Outcome)
	require.Empty(t, b.Launches.All())

	sub, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
	require.NoError(t, err)
	sub.BotID, sub.Revision = "fixer~bbbbbb", sub.Revision+1
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	its := b.Fired(t, "c2")
	b.Work(t, 1)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, its.ID).Outcome)
}
