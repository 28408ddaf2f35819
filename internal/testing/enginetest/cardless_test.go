package enginetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// An event without a card launches a bot, also hours later. If that fails, an event without a
// card says so, and no loop comes of it.
func TestEventWithoutACard(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "pager")
	b.Subscribe(t, "labels", "bug")
	for id, kind := range map[string]tracker.Kind{"nightly": "bot.paused", "watch": trigger.KindEffectFailed} {
		s := &trigger.Subscription{TenantID: Tenant, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
			BotID: map[string]string{"nightly": "bot1", "watch": "pager"}[id], On: trigger.EventFilter{Kinds: []tracker.Kind{kind}}, Args: map[string]string{"by": "${actor.id}"},
		}}
		require.NoError(t, b.Subscriptions().Save(ctx, s))
	}
	emit := func(eid string) {
		_, err := b.Relay.Append(ctx, Tenant, []trigger.Event{{TenantID: Tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
			EID: "custom:" + eid, Kind: "bot.paused", At: b.Now(), Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "clock"},
		}}}, time.Now())
		require.NoError(t, err)
		b.Drain(t)
	}
	emit("1")
	b.Pass(3 * time.Hour)
	b.Work(t, 1)
	require.Equal(t, []string{"nightly  launched"}, b.Outcomes(t))
	var body map[string]any
	require.NoError(t, json.Unmarshal([]byte(b.Launches.All()[0].Body), &body))
	require.NotContains(t, body, "card")
	require.NotContains(t, body["event"], "card_id")
	require.Equal(t, map[string]any{"by": "clock"}, body["args"])

	emit("2")
	b.Work(t, 1, Rejecting("bot1", "pager"))
	b.Announce(t)
	b.Work(t, 1, Rejecting("bot1", "pager"))
	b.Announce(t)
	require.Equal(t, []string{"nightly  launched", "nightly  ", "watch  ", "watch  loop_cut"}, b.Outcomes(t))
	require.Equal(t, tracker.Cause{}.Then("nightly", ""), b.Announced(t)[2].Cause, "the first two are those that were emitted")

	log, err := ops.NewExplainer(b.Real).SubscriptionLog(ctx, Tenant, "watch", 0, 10)
	require.NoError(t, err)
	require.Equal(t, ops.AnswerLoopCut, log.Entries[0].Answer)
	require.Contains(t, log.Entries[0].Sentence, "An earlier launch of this trigger led to the event.")
}
