package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rows gives a tenant n rows, as if its log had n events.
func (b *bundle) rows(t *testing.T, tenant string, n int) (ids []string) {
	t.Helper()
	var rows []trigger.Effect
	for i := range n {
		event := trigger.Event{TenantID: tenant, Seq: int64(i + 1), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			EID: tracker.NewBoardEID(), Kind: tracker.KindCreated, CardID: servertest.IssueCard(),
		}}
		row := trigger.Effect{
			ID: trigger.EffectID(event.ID(), "greet"), TenantID: tenant, Kind: trigger.KindLaunch, Lane: trigger.LaneBot(servertest.BotID), State: trigger.StatePending,
			NotBefore: b.Mem.Now(), SubscriptionID: "greet", BotID: servertest.BotID, EventSeq: event.Seq, CardID: event.CardID, Event: event,
			Plan: &trigger.LaunchPlan{BotID: servertest.BotID, Body: "s3cret plan"}, Rendered: "s3cret rendering", CreatedAt: b.Mem.Now(), UpdatedAt: b.Mem.Now(),
		}
		if i%5 == 0 {
			row.State, row.Outcome, row.RunID = trigger.StateDone, trigger.OutcomeLaunched, "run-7"
		}
		rows, ids = append(rows, row), append(ids, row.ID)
	}
	_, err := b.Mem.EffectMaterialize(t.Context(), tenant, rows)
	require.NoError(t, err)
	_, err = b.Mem.HeadLift(t.Context(), tenant)
	require.NoError(t, err)
	return ids
}

// No response contains an encrypted secret, a token's hash or the body of a launch. (do
// checks that in every test.)
func TestAnswersHoldNoSecrets(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	for op, path := range calls() {
		a := b.get(t, admin, path)
		require.Equal(t, http.StatusOK, a.Status)
		for _, h := range b.Hidden {
			assert.NotContains(t, a.Body, h, op)
		}
		assert.NotContains(t, a.Body, "v1:", op)
	}
	require.GreaterOrEqual(t, len(b.Hidden), 8, "two texts of each of four secrets")
}

func TestTheStoreFailsUnderTheAPI(t *testing.T) {
	t.Parallel()
	b := filled(t)
	token := b.token(t, "acme")
	asks := map[string]string{
		"list-effects": "EffectList", "get-effect": "EffectGet", "get-card": "CardsGet", "list-events": "EventList",
		"get-tenant": "TenantGet", "list-pauses": "PauseList", "list-cards": "CardList",
		"explain-card": "CardsGet", "log-subscription": "SubscriptionGet", "get-status": "EffectList",
	}
	for op, c := range boardReads() {
		asks[op] = c[1]
	}
	for op, call := range asks {
		for _, failing := range []string{call, "TokenByHash"} {
			b.Store.Fail(failing)
			a := b.get(t, token, calls()[op])
			require.Equal(t, http.StatusServiceUnavailable, a.Status, "%s, %s", op, failing)
			require.Equal(t, retryAfter, a.Header.Get("Retry-After"), "%s, %s", op, failing)
			a.problem(t)
			b.Store.Heal()
		}
		require.Equal(t, http.StatusOK, b.get(t, token, calls()[op]).Status)
	}
}
