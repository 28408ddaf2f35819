package boardmongo_test

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// damage writes rows of one lane, and damages the first.
func damage(t *testing.T, store *boardmongo.Store, state trigger.State, update bson.D) []trigger.Effect {
	t.Helper()
	now := store.Now()
	rows := make([]trigger.Effect, 7)
	for i := range rows {
		event := trigger.EventID("acme", int64(i+1))
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(event, "s1"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b", EventSeq: int64(i + 1), SubscriptionID: "s1", BotID: "b", Event: trigger.Event{TenantID: "acme", Seq: int64(i + 1)},
			State: state, NotBefore: now.Add(-time.Second), CreatedAt: now, UpdatedAt: now,
		}
		if state == trigger.StateClaimed {
			rows[i].ClaimID, rows[i].Attempts, rows[i].Worker = "dead", 1, "dead"
		}
	}
	_, err := store.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	_, err = store.Database().Collection("trigger_effects").UpdateByID(t.Context(), rows[0].ID, update)
	require.NoError(t, err)
	return rows
}

func set(key string, value any) bson.D {
	return bson.D{{Key: "$set", Value: bson.D{{Key: key, Value: value}}}}
}

func unset(key string) bson.D {
	return bson.D{{Key: "$unset", Value: bson.D{{Key: key, Value: ""}}}}
}

// A damaged row ends or fails with an error that says why. The other rows of its lane are done
// at their first attempt, or at the first after their lease.
func TestW4_DamagedRowsHoldUpNobody(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		state  trigger.State
		update bson.D
		ends   trigger.State
	}{
		{"no end of its lease", trigger.StateClaimed, unset("not_before"), trigger.StateDone},
		{"a text for the end of its lease", trigger.StateClaimed, set("not_before", "soon"), trigger.StateDone},
		{"no claim id", trigger.StateClaimed, unset("claim_id"), trigger.StateDone},
		{"no due time", trigger.StatePending, set("not_before", nil), trigger.StateDone},
		{"attempts are a text", trigger.StatePending, set("attempts", "1"), trigger.StateDone},
		{"attempts of a claimed row are a text", trigger.StateClaimed, set("attempts", "1"), trigger.StateDone},
		{"attempts are null", trigger.StatePending, set("attempts", nil), trigger.StateDone},
		{"no id", trigger.StatePending, unset("id"), trigger.StateDone},
		{"errors are a text", trigger.StatePending, set("errors", "x"), trigger.StateFailed},
		{"errors of a claimed row are a text", trigger.StateClaimed, set("errors", "x"), trigger.StateFailed},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			store := testdb.Store(t)
			rows := damage(t, store, c.state, c.update)
			log := new(bytes.Buffer)
			settled := make(chan trigger.Settle, 100)
			worker := &engine.EffectWorker{
				Outbox: store, Lanes: store, Pauses: store.Pauses(), Epochs: store, Clock: store, Name: "w", Logger: zerolog.New(zerolog.SyncWriter(log)),
				Evaluator: &engine.Evaluator{Board: &engine.Board{Cards: store, Log: store, Clock: store}, Store: store, Config: store},
				Settled:   func(_ trigger.Effect, s trigger.Settle) { settled <- s },
			}
			late, err := store.LanesLate(t.Context())
			require.NoError(t, err)
			require.Len(t, late, 1)
			require.NoError(t, store.LaneMarkMany(t.Context(), late))
			require.NoError(t, worker.Start(context.WithoutCancel(t.Context())))
			for range rows {
				select {
				case <-settled:
				case <-time.After(wait.Deadline):
					t.Fatal("a row stands still")
				}
			}
			worker.Stop()
			listed, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 100})
			require.NoError(t, err)
			require.Len(t, listed, len(rows))
			for i, row := range listed {
				want := trigger.StateDone // of a subscription that is gone
				if i == 0 {
					want = c.ends
				}
				require.Equal(t, []any{rows[i].ID, want}, []any{row.ID, row.State}, log.String())
				if i > 0 {
					require.Equal(t, rows[i].Attempts+1, row.Attempts)
				}
			}
			if c.ends == trigger.StateFailed {
				require.Contains(t, listed[0].Errors[0].Message, "damaged")
				require.Equal(t, 1, bytes.Count(log.Bytes(), []byte("the stored row is damaged; it fails")), log.String())
				failed, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 100, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}})
				require.NoError(t, err)
				require.Len(t, failed, 1)
			}
		})
	}
}

// A damaged row whose lease ran out first does not keep the other rows from being taken over.
func TestW4_ADamagedRowStopsNoTakeovers(t *testing.T) {
	t.Parallel()
	for name, update := range map[string]bson.D{
		"no id":                      unset("id"),
		"attempts are null":          set("attempts", nil),
		"attempts are a text":        set("attempts", "1"),
		"the claim id is a number":   set("claim_id", 5),
		"the delivery began at null": set("delivery_started_at", nil),
		"errors of a delivery that began are null": {{Key: "$set", Value: bson.D{
			{Key: "errors", Value: nil}, {Key: "delivery_started_at", Value: time.Unix(0, 0)},
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := testdb.Store(t)
			rows := damage(t, store, trigger.StateClaimed, update)
			_, err := store.Database().Collection("trigger_effects").UpdateByID(t.Context(), rows[0].ID, set("not_before", store.Now().Add(-time.Hour)))
			require.NoError(t, err)
			var all, taken []string
			for i := range rows {
				now := store.Now()
				row, err := store.EffectReclaim(t.Context(), trigger.ClaimParams{
					TenantID: "acme", Lane: "bot:b", ClaimID: fmt.Sprint("r", i), Worker: "w", Now: now, LeaseEnd: now.Add(time.Minute), Limit: 1,
				})
				require.NoError(t, err)
				require.NotNil(t, row)
				all, taken = append(all, rows[i].ID), append(taken, row.ID)
			}
			require.ElementsMatch(t, all, taken)
		})
	}
}

// If a batch of settles fails at one row, that is an error and not reported as a lost claim:
// the server may still apply the settle.
func TestW2_ASettleThatFailedIsNotToldAsRefused(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	rows := damage(t, store, trigger.StateClaimed, set("errors", "x"))
	settles := make([]trigger.Settle, 2)
	for i := range settles {
		now := store.Now()
		settles[i] = trigger.Settle{
			Fence: rows[i].Fence(), At: now, To: trigger.StatePending, NotBefore: now, Error: &trigger.AttemptError{At: now, Attempt: 1, Message: "status 500"},
		}
	}
	_, err := store.EffectSettleMany(t.Context(), settles)
	require.Error(t, err)
}

// Settles of one claim that are written together keep their own outcomes.
func TestW2_SettlesOfOneClaimKeepTheirOutcomes(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	rows := damage(t, store, trigger.StateClaimed, unset("errors"))
	outcomes := []trigger.Outcome{trigger.OutcomeLaunched, trigger.OutcomeCardGone, trigger.OutcomeLaunched, trigger.OutcomeBotGone, trigger.OutcomeCardGone}
	settles := make([]trigger.Settle, len(outcomes))
	for i, o := range outcomes {
		settles[i] = trigger.Settle{Fence: rows[i].Fence(), At: store.Now(), To: trigger.StateDone, Outcome: o}
		if i == 2 {
			settles[i].RunID = fmt.Sprint("run-", i)
		}
	}
	applied, err := store.EffectSettleMany(t.Context(), settles)
	require.NoError(t, err)
	require.NotContains(t, applied, false)
	for i, o := range outcomes {
		row, err := store.EffectGet(t.Context(), "acme", rows[i].ID)
		require.NoError(t, err)
		require.Equal(t, []any{o, settles[i].RunID}, []any{row.Outcome, row.RunID})
	}
}

// TestT6_ADamagedHeadHidesNoTenant: the list of tenants with work has the others too.
func TestT6_ADamagedHeadHidesNoTenant(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	for _, tenant := range []string{"acme", "other"} {
		_, err := store.HeadLift(ctx, tenant)
		require.NoError(t, err)
		_, err = store.SeqAllocate(ctx, tenant, 1, false)
		require.NoError(t, err)
	}
	_, err := store.Database().Collection("tenant_heads").UpdateOne(ctx, bson.D{{Key: "_id", Value: "acme"}},
		bson.D{{Key: "$set", Value: bson.D{{Key: "poison", Value: "a text"}}}})
	require.NoError(t, err)
	heads, err := store.HeadsDirty(ctx, store.Now().Add(time.Hour), 10)
	require.NoError(t, err)
	require.Len(t, heads, 2)
}

// A repair by hand wrote another type where a date belongs: a text, which the driver reads
// as a time, or one that it can't read.
func TestW4_ARowWithoutADateCanBeReleased(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	now := store.Now()
	for i, damage := range []any{now.Format(time.RFC3339Nano), true, nil} {
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), "s1"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b",
			State: trigger.StateHeld, UpdatedAt: now,
		}
		_, err := store.EffectMaterialize(ctx, "acme", []trigger.Effect{row})
		require.NoError(t, err)
		_, err = store.Database().Collection("trigger_effects").UpdateOne(ctx, bson.D{{Key: "_id", Value: row.ID}},
			bson.D{{Key: "$set", Value: bson.D{{Key: "updated_at", Value: damage}}}})
		require.NoError(t, err)
		rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: "acme", IDs: []string{row.ID}})
		require.NoError(t, err)
		require.Len(t, rows, 1)
		step := trigger.ReleaseStep(trigger.StatePending, false, now)
		n, err := store.EffectUpdateMany(ctx, rows, step)
		require.NoError(t, err)
		require.Equal(t, 1, n, damage)
		n, err = store.EffectUpdateMany(ctx, rows, step)
		require.NoError(t, err)
		require.Zero(t, n, "it has changed since it was read")
	}
}

// One token is damaged, of another tenant and of this one.
func TestE4_DamagedTokensHoldUpNoDeletion(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	for _, tenant := range []string{"acme", "other"} {
		require.NoError(t, store.Tokens().Save(ctx, &trigger.Token{ID: "t-" + tenant, Hash: tenant, TenantID: tenant, Revision: 1}))
	}
	_, err := store.Database().Collection("api_tokens").UpdateMany(ctx, bson.D{}, bson.D{{Key: "$set", Value: bson.D{{Key: "created_at", Value: true}}}})
	require.NoError(t, err)
	require.NoError(t, maintenance.TenantQuiesce(ctx, store, &trigger.Tenant{ID: "acme"}))
	n, err := store.TenantPurge(ctx, "acme", 10)
	require.NoError(t, err)
	require.Equal(t, 1, n)
	left, err := store.Database().Collection("api_tokens").CountDocuments(ctx, bson.D{})
	require.NoError(t, err)
	require.EqualValues(t, 1, left)
}

// The hook can't be read, or has no revision that a deletion could name.
func TestE4_DamagedHooksHoldUpNoDeletion(t *testing.T) {
	t.Parallel()
	for name, update := range map[string]bson.D{"unreadable": set("updated_at", true), "no revision": unset("revision")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
			defer cancel()
			store := testdb.Store(t)
			require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1, DeletingAt: store.Now()}))
			require.NoError(t, store.Hooks().Save(ctx, &trigger.Hook{TenantID: "acme", ID: "h1", Revision: 1}))
			_, err := store.Database().Collection("hooks").UpdateByID(ctx, "acme/h1", update)
			require.NoError(t, err)
			reaper := &maintenance.Reaper{Store: store, Logger: zerolog.Nop(), After: time.Nanosecond, Quiet: time.Nanosecond}
			for err == nil {
				require.NoError(t, ctx.Err(), "the tenant is still there")
				_ = reaper.Reap(ctx) // it may fail, and go on the next time
				_, err = store.Tenants().Get(ctx, "", "acme")
			}
			require.ErrorIs(t, err, tracker.ErrNotFound)
		})
	}
}
