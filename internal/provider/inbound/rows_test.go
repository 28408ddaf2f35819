package inbound

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestARedeliveryRetriesAFailedLookUp(t *testing.T) {
	t.Parallel()
	for was, want := range map[trigger.State]trigger.State{
		trigger.StateFailed:    trigger.StatePending,
		trigger.StateDone:      trigger.StateDone,
		trigger.StateDiscarded: trigger.StateDiscarded,
	} {
		store := boardmem.New()
		h := New(Params{Cards: Cards{Store: store}, Wake: func() {}})
		deliver := func() *trigger.Effect {
			d := &Request{Hook: &trigger.Hook{TenantID: "acme", ID: "hook"}, Envelope: provider.Envelope{Event: "issues", ID: "1"}, Body: []byte("{}")}
			answer, err := h.Defer(t.Context(), d, "")
			require.NoError(t, err)
			row, err := store.EffectGet(t.Context(), "acme", answer.Effect)
			require.NoError(t, err)
			return row
		}
		for range 2 {
			row := deliver()
			_, err := store.EffectUpdateMany(t.Context(), []trigger.Effect{*row}, trigger.SetField("state", was, trigger.StatePending))
			require.NoError(t, err)
			require.Equal(t, want, deliver().State, "it was %s", was)
		}
	}
}

func TestARowThatKeepsFailingIsLeftToAPerson(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), boardmem.New()
	hook := &trigger.Hook{TenantID: "acme", ID: "issues"}
	id := trigger.HookEffectID(trigger.EventID(hook.TenantID, 1), hook.ID, "write")
	_, err := store.EffectMaterialize(ctx, hook.TenantID, []trigger.Effect{{
		ID: id, TenantID: hook.TenantID, Kind: trigger.KindProjection, HookID: hook.ID, Lane: trigger.LaneHook(hook.ID),
		State: trigger.StateFailed, Replay: trigger.ReplaySafe, CreatedAt: store.Now(), UpdatedAt: store.Now(),
		Errors: []trigger.AttemptError{{Status: http.StatusUnauthorized}},
	}})
	require.NoError(t, err)
	replays := 0
	for range 10 {
		require.NoError(t, ReplayFailed(ctx, store, hook))
		row, err := store.EffectGet(ctx, hook.TenantID, id)
		require.NoError(t, err)
		failed, err := store.EffectUpdateMany(ctx, []trigger.Effect{*row}, trigger.SetField("state", trigger.StateFailed, trigger.StatePending))
		require.NoError(t, err)
		replays += failed
	}
	require.Equal(t, replaysMax, replays)
}
