package api

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// When a subscription or a projection is deleted, its queued rows end with that outcome (W6, conditions). A retried
// row is held, and so is one that a deleted bot may have received (W37, a repair loses nothing).
func TestW6_DeletionsEndWhatWasOwed(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.Subscribe(t)
	b.project(t)
	calls := b.configuredWrites(t)
	of := func(sub, bot string) func(*trigger.Effect) {
		return func(e *trigger.Effect) {
			e.ID, e.SubscriptionID, e.BotID, e.Lane = trigger.EffectID(e.Event.ID(), sub), sub, bot, trigger.LaneBot(bot)
			e.Event.After = (&tracker.Card{TenantID: "acme", ID: e.CardID, BoardID: "issues", ColumnID: "todo", Title: "t"}).Snapshot()
		}
	}
	want := map[string]trigger.Outcome{
		b.rowIn(t, 11, trigger.StatePending, of("s-del", servertest.BotID)): trigger.OutcomeSubscriptionGone,
		b.rowIn(t, 12, trigger.StateHeld, of("s-del", servertest.BotID)):    trigger.OutcomeSubscriptionGone,
		b.rowIn(t, 15, trigger.StatePending, func(e *trigger.Effect) {
			e.ID, e.Kind = trigger.ProjectionEffectID(e.Event.ID(), "p-del"), trigger.KindProjection
			e.SubscriptionID, e.BotID, e.ProjectionID, e.Lane = "", "", "p-del", trigger.LaneProjection("p-del")
		}): trigger.OutcomeSubscriptionGone,
	}
	sent := b.rowIn(t, 14, trigger.StatePending, of("greet", "b-del"))
	failed := b.rowIn(t, 13, trigger.StateFailed, of("s-del", servertest.BotID))
	require.NoError(t, b.Mem.Pauses().Save(ctx, &trigger.Pause{Revision: 1, TenantID: "acme", BotID: "b-del", By: "test", At: b.Mem.Now()}))
	sub := b.subscription(t, "greet")
	sub.BotID, sub.Revision = "b-del", 2
	require.NoError(t, b.Mem.Subscriptions().Save(ctx, sub))

	for _, op := range []string{"delete-subscription", "delete-projection"} {
		require.Equal(t, 200, b.write(t, editor, calls[op]).Status, op)
	}
	refused := b.write(t, editor, calls["delete-bot"])
	require.Equal(t, 409, refused.Status)
	require.Contains(t, refused.Body, "these triggers launch the bot: greet")
	sub.BotID, sub.Revision = servertest.BotID, 3
	require.NoError(t, b.Mem.Subscriptions().Save(ctx, sub))
	require.Contains(t, body[Deleted](t, b.write(t, editor, calls["delete-bot"]), 200).Notes[0], "1 unfinished launch")
	require.Equal(t, 200, b.post(t, editor, "/v1/tenants/acme/effects/"+url.PathEscape(failed)+"/replay", "").Status)
	held := map[string]trigger.Reason{failed: trigger.ReasonDeleted, sent: trigger.ReasonBotDeleted}

	b.run(t)
	require.Eventually(t, func() bool {
		for id, outcome := range want {
			row, err := b.Mem.EffectGet(ctx, "acme", id)
			require.NoError(t, err)
			if row.State != trigger.StateDone || row.Outcome != outcome {
				return false
			}
		}
		for id, reason := range held {
			row, err := b.Mem.EffectGet(ctx, "acme", id)
			require.NoError(t, err)
			if row.State != trigger.StateHeld || row.Reason != reason {
				return false
			}
		}
		return true
	}, servertest.Wait, 20*time.Millisecond)
	require.Empty(t, b.Launched)
}
