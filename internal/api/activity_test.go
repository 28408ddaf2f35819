package api

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// aged gives a row the age at which its event happened.
func (b *bundle) aged(age time.Duration) func(*trigger.Effect) {
	return func(e *trigger.Effect) { e.CreatedAt = b.Mem.Now().Add(-age) }
}

func TestOverview(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.token(t, "acme")
	retries := func(e *trigger.Effect) { e.FailingSince = e.CreatedAt }
	b.rowIn(t, 1, trigger.StateDone, b.aged(30*time.Hour))
	b.rowIn(t, 2, trigger.StateFailed, b.aged(2*time.Hour+time.Minute))
	b.rowIn(t, 3, trigger.StateDone, b.aged(2*time.Hour+time.Minute))
	b.rowIn(t, 4, trigger.StatePending, b.aged(time.Minute), retries)
	b.rowIn(t, 5, trigger.StatePending, b.aged(time.Minute))
	b.rowIn(t, 6, trigger.StateRunning, b.aged(time.Minute))
	b.rowIn(t, 7, trigger.StateHeld, b.aged(time.Minute))
	b.rowIn(t, 8, trigger.StatePending, b.aged(time.Minute), func(e *trigger.Effect) { e.Kind = trigger.KindProjection }) // no launch
	out := body[ops.Overview](t, b.get(t, viewer, "/v1/tenants/acme/overview"), http.StatusOK)
	require.Equal(t, []int{1, 1, 1, 1, 1, 0}, []int{out.Waiting.N, out.Retrying.N, out.Running.N, out.Held.N, out.Failed.N, out.Reconcile.N})
	require.NotNil(t, out.WaitingSince)
	require.Nil(t, out.CountedFrom)
	require.Len(t, out.Hours, 24)
	require.Equal(t, []int{2, 1}, []int{out.Hours[21].Launches, out.Hours[21].Failed})
	require.Equal(t, 1, out.Hours[23].Launches, "the one that runs")
}

func TestBotHealth(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer, path := b.token(t, "acme"), "/v1/tenants/acme/bots/"+servertest.BotID+"/health"
	get := func() ops.BotHealth { return body[ops.BotHealth](t, b.get(t, viewer, path), http.StatusOK) }
	require.Equal(t, ops.BotUnknown, get().State)
	now := b.Mem.Now()
	b.rowIn(t, 1, trigger.StateDone, b.aged(time.Hour), func(e *trigger.Effect) {
		e.ClaimedAt, e.DoneAt = now.Add(-time.Hour), now.Add(-time.Hour+200*time.Millisecond)
	})
	h := get()
	require.Equal(t, []any{ops.BotAnswers, int64(200), 1}, []any{h.State, h.TookMS, h.Days[6].Launches})

	tries := now.Add(time.Minute)
	b.rowIn(t, 2, trigger.StatePending, b.aged(time.Minute), func(e *trigger.Effect) {
		e.NotBefore, e.FailingSince = tries, now.Add(-time.Minute)
		e.Errors = []trigger.AttemptError{{At: now.Add(-time.Second), Attempt: 1, Message: "bot at 127.0.0.1 refused the connection"}}
	})
	h = get()
	require.Equal(t, []any{ops.BotFails, "bot at 127.0.0.1 refused the connection", 1}, []any{h.State, h.Cause, h.Waiting.N})
	require.True(t, h.NextTry.Equal(tries))
	require.True(t, h.Since.Equal(now.Add(-time.Minute)))

	b.rowIn(t, 3, trigger.StateFailed, func(e *trigger.Effect) {
		e.Reason, e.Errors = trigger.ReasonPermanent, []trigger.AttemptError{{At: now, Attempt: 1, Message: "bot at 127.0.0.1 answered 422", Status: 422}}
	})
	h = get()
	require.Equal(t, []any{ops.BotRefuses, "bot at 127.0.0.1 answered 422"}, []any{h.State, h.Cause})

	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	require.Equal(t, http.StatusOK, b.ask(t, editor, http.MethodPut, "acme/bots/"+servertest.BotID+"/pause", `{"note":"it moves"}`, "").Status)
	h = get()
	require.Equal(t, []any{ops.BotPaused, "token:e", "it moves"}, []any{h.State, h.By, h.Cause})
	all := body[BotsHealth](t, b.get(t, viewer, "/v1/tenants/acme/bot-health"), http.StatusOK)
	require.Len(t, all.Items, 1)
	require.Equal(t, h.Cause, all.Items[0].Cause)
}

// A bot that triggerd has put off fails since then, until it accepts a launch.
func TestBotHealthOfABotThatIsPutOff(t *testing.T) {
	t.Parallel()
	b := setup(t)
	now := b.Mem.Now()
	pause := &trigger.Pause{TenantID: "acme", BotID: servertest.BotID, By: trigger.PausedByTriggerd, At: now.Add(-time.Hour), Until: now.Add(time.Minute), Note: "it is busy", Revision: 1}
	require.NoError(t, b.Mem.Pauses().Save(t.Context(), pause))
	path := "/v1/tenants/acme/bots/" + servertest.BotID + "/health"
	h := body[ops.BotHealth](t, b.get(t, b.token(t, "acme"), path), http.StatusOK)
	require.Equal(t, []any{ops.BotFails, "it is busy"}, []any{h.State, h.Cause})
	require.True(t, h.NextTry.Equal(pause.Until))
	require.True(t, h.Since.Equal(pause.At))
}

func TestBotHealthOfABotThatFetches(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	require.Equal(t, http.StatusCreated, b.post(t, editor, "/v1/tenants/acme/bots", `{"name":"worker","kind":"pull"}`).Status)
	bot, err := b.Mem.Bots().Get(t.Context(), "acme", "worker")
	require.NoError(t, err)
	get := func() ops.BotHealth {
		return body[ops.BotHealth](t, b.get(t, editor, "/v1/tenants/acme/bots/worker/health"), http.StatusOK)
	}
	require.Equal(t, ops.BotUnknown, get().State)
	i := &trigger.Instance{TenantID: "acme", BotID: bot.ID, Name: "laptop", At: b.Mem.Now(), Revision: 1}
	require.NoError(t, b.Mem.Instances().Save(t.Context(), i))
	h := get()
	require.Equal(t, []any{ops.BotAnswers, 1}, []any{h.State, h.Instances})
	i.At, i.Revision = b.Mem.Now().Add(-time.Hour), 2
	require.NoError(t, b.Mem.Instances().Save(t.Context(), i))
	h = get()
	require.Equal(t, []any{ops.BotFails, 0}, []any{h.State, h.Instances})
}

func TestReplicas(t *testing.T) {
	t.Parallel()
	b := start(t)
	admin := b.token(t, "")
	require.Eventually(t, func() bool {
		page := body[Page[Replica]](t, b.get(t, admin, "/v1/replicas"), http.StatusOK)
		return len(page.Items) == 1 && page.Items[0].Alive && page.Items[0].Slots > 0 && page.Items[0].StartedAt != nil
	}, servertest.Wait, 20*time.Millisecond)
}

// More launches than are read are not passed over in silence.
func TestOverviewOfManyLaunches(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	at := b.Mem.Now().Add(-time.Minute)
	rows := make([]trigger.Effect, 10_001)
	for i := range rows {
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), "greet"), TenantID: "acme", Kind: trigger.KindLaunch, State: trigger.StateDone, Outcome: trigger.OutcomeLaunched,
			BotID: servertest.BotID, EventSeq: int64(i + 1), CreatedAt: at, UpdatedAt: at, DoneAt: at,
		}
	}
	_, err := b.Mem.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	out := body[ops.Overview](t, b.get(t, b.token(t, "acme"), "/v1/tenants/acme/overview"), http.StatusOK)
	require.Equal(t, 10_000, out.Hours[23].Launches)
	require.True(t, out.CountedFrom.Equal(at))
}
