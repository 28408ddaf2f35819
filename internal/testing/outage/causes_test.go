package outage_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func onEachStore(t *testing.T, test func(*testing.T, trigger.Store)) {
	t.Helper()
	for name, open := range map[string]func(*testing.T) trigger.Store{
		"embedded": func(*testing.T) trigger.Store { return boardmem.New() },
		"wrapped":  func(*testing.T) trigger.Store { return struct{ trigger.Store }{boardmem.New()} },
		"MongoDB":  func(t *testing.T) trigger.Store { return testdb.Store(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, open(t))
		})
	}
}

func read(tb testing.TB, store trigger.Store, tenantID string) *ops.Failures {
	tb.Helper()
	found, err := ops.ReadFailures(tb.Context(), store, tenantID, trigger.EffectFilter{})
	require.NoError(tb, err)
	return found
}

func lines(f *ops.Failures) (out []string) {
	for _, c := range f.Causes {
		out = append(out, fmt.Sprint(c.Count, " in ", c.Tenants, ": ", c.What))
	}
	return out
}

func TestW30_ACauseIsTheSameInEachTenantAndView(t *testing.T) {
	t.Parallel()
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		fleet := outage.Seed(t, store, 4)
		fleet[3].Correct(t, store)
		all := read(t, store, "")
		require.Equal(t, []string{"32 in 4: deploy.example returned 401", "20 in 2: crm.example returned 422", "8 in 4: chat.example returned 503"}, lines(all))
		assert.Equal(t, "60 failed launches in 4 tenants, with 3 causes", all.String())
		assert.Equal(t, fleet[0].Began, all.Causes[0].First)
		assert.Equal(t, fleet[3].Began.Add(time.Hour), all.Causes[0].Last)
		assert.Equal(t, 10, all.Causes[1].Corrected)

		own := read(t, store, "t001")
		assert.Equal(t, all.Causes[0].ID, own.Causes[0].ID)
		shared, err := ops.Causes(t.Context(), store, ops.CausesParams{TenantID: "t001", Shared: true})
		require.NoError(t, err)
		assert.Equal(t, own, shared.Failures)
		assert.Len(t, shared.Causes, 2)
		byText, err := ops.Causes(t.Context(), store, ops.CausesParams{TenantID: "t001"})
		require.NoError(t, err)
		assert.Len(t, byText.Causes, 10, "the released list keeps its entries")

		for bot, want := range map[string]int{"deploy": 60, "other": 0} {
			found, err := ops.ReadFailures(t.Context(), store, "", trigger.EffectFilter{BotID: bot})
			require.NoError(t, err)
			assert.Equal(t, want, found.Count, bot)
		}
	})
}

// A store that counts the fleet's rows itself must tell apart all that a tenant's list does.
func TestCausesOfEachKindOfRow(t *testing.T) {
	t.Parallel()
	type row = trigger.Effect
	kinds := []struct {
		what   string
		change func(*row)
	}{
		{"a.example returned 500", func(*row) {}},
		{"a.example returned 500", func(e *row) { e.Reason = trigger.ReasonPermanent }},
		{"a.example returned 502", func(e *row) { e.Errors[1].Status = 502; e.MaybeSent = true }},
		{"a.example returned 504", func(e *row) { e.Errors[1].Status = 504; e.Lost = 1 }},
		{"a.example returned 507", func(e *row) { e.Errors[1].Status = 507; e.Run = &trigger.Run{StartedAt: e.CreatedAt} }},
		{"recorded.example returned 500", func(e *row) { e.Errors[1].Host = "Recorded.example" }},
		{"b.example:8443 gave no response", func(e *row) { e.Errors = []trigger.AttemptError{{Host: "b.example:8443", Message: "timeout"}} }},
		{"bot deploy failed with status 500", func(e *row) { e.Errors[1].Host = "" }}, // as version 0.9.0 stored it
		{"bot deploy failed", func(e *row) { e.Errors = nil }},
		{"a run of bot deploy failed", func(e *row) { e.Reason = trigger.ReasonRunFailed; e.Run = &trigger.Run{Text: "no disk"} }},
		{"replicas crashed or hung during attempts for bot deploy", func(e *row) { e.Reason = trigger.ReasonLeaseExhausted }},
		{"an action of trigger ship failed with status 500", func(e *row) { e.Kind = trigger.KindAction }},
		{"projection up failed with status 500", func(e *row) { e.Kind = trigger.KindProjection; e.ProjectionID = "up~aaaaaa" }},
		{"connection gitea failed with status 500", func(e *row) { e.Kind = trigger.KindProjection; e.HookID = "gitea~aaaaaa" }},
		{"a webhook of connection gitea failed with status 500", func(e *row) {
			e.Kind = trigger.KindProjection
			e.HookID = "gitea~aaaaaa"
			e.Event.Kind = trigger.KindDelivery
		}},
		{"the condition of trigger large failed", func(e *row) {
			e.Kind = trigger.KindEvent
			e.Reason = trigger.ReasonPoison
			e.Errors = []trigger.AttemptError{{Subscription: "large~aaaaaa", Evaluation: "no such key"}}
		}},
		{"", func(e *row) { e.MadeGoodBy = "later" }},
	}
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		tenant := outage.NewTenant(t, store, 0)
		var want []string
		for _, kind := range kinds {
			e := tenant.Row("a.example", 500)
			kind.change(&e)
			tenant.Add(t, store, e)
			if kind.what != "" {
				want = append(want, "1 in 1: "+kind.what)
			}
		}
		tenant.Correct(t, store)
		all := read(t, store, "")
		assert.ElementsMatch(t, want, lines(all))
		assert.Equal(t, read(t, store, tenant.ID), all)
	})
}

// flood gives one tenant many failures, between two tenants that have one.
func flood(t *testing.T, store trigger.Store, rows int) *ops.Failures {
	t.Helper()
	for n, count := range []int{1, rows, 1} {
		tenant := outage.NewTenant(t, store, n)
		failed := make([]trigger.Effect, count)
		for i := range failed {
			failed[i] = tenant.Row("a.example", 401)
		}
		tenant.Add(t, store, failed...)
	}
	return read(t, store, "")
}

func TestATenantAcrossTwoPagesCountsOnce(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	require.Equal(t, "5003 failed launches in 3 tenants, with 1 cause", flood(t, testdb.Store(t), 5001).String())
}

func TestW30_ACutCountSaysSo(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	require.Equal(t, "At least 20002 failed launches in 3 tenants, with 1 cause", flood(t, boardmem.New(), 20_001).String())
}

func TestW30_AFleetsRetryTouchesOnlyItsCause(t *testing.T) {
	t.Parallel()
	onEachStore(t, func(t *testing.T, store trigger.Store) {
		ctx := t.Context()
		fleet := outage.Seed(t, store, 3)
		dead := ops.NewDeadLetters(store, engine.NewBoard(store, zerolog.Nop()), zerolog.Nop())
		dead.BulkRate = 100_000
		b, err := dead.BulkPrepare(ctx, ops.BulkParams{
			AllTenants: true, Action: trigger.ActionReplay, By: "ann", PerMinute: 1, Filter: trigger.EffectFilter{State: trigger.StateFailed, BotID: "deploy"},
			Only: trigger.Selection{Causes: []string{read(t, store, "").Causes[0].ID}},
		})
		require.NoError(t, err)
		assert.Equal(t, 3, b.Tenants)
		var parts []string
		record := func(part *trigger.Bulk, apply func() error) error {
			err := apply()
			parts = append(parts, fmt.Sprint(part.TenantID, ": ", part.Applied, " of ", part.Count))
			return err
		}
		b, err = dead.BulkRunFleet(ctx, b.ID, b.Digest, time.Nanosecond, record)
		require.NoError(t, err)
		assert.Equal(t, 8, b.Next, "one page")

		t.Log("resuming skips a row that has changed, and one that has failed since")
		_, err = dead.Decide(ctx, trigger.Decision{TenantID: "t001", EffectID: b.Sample[8], Action: trigger.ActionDiscard, By: "bob"})
		require.NoError(t, err)
		fleet[2].Add(t, store, fleet[2].Row("deploy.example", 401))
		b, err = dead.BulkRunFleet(ctx, b.ID, b.Digest, 0, record)
		require.NoError(t, err)
		assert.Equal(t, []string{"t000: 8 of 8", "t001: 7 of 8", "t002: 8 of 8"}, parts)
		assert.Equal(t, map[string]int{"401 pending": 23, "401 discarded": 1}, fleet.Changed(t, store))
		last, err := store.EffectGet(ctx, "t002", b.Last)
		require.NoError(t, err)
		assert.WithinDuration(t, b.PacedFrom.Add(23*time.Minute), last.NotBefore, time.Second, "one a minute in all tenants together")
	})
}

// The audit log lists only the latest call of a decision.
func TestATenantsPartIncludesEarlierCalls(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), boardmem.New()
	outage.Seed(t, store, 2)
	dead := ops.NewDeadLetters(store, engine.NewBoard(store, zerolog.Nop()), zerolog.Nop())
	dead.BulkRate = 100_000
	b, err := dead.BulkPrepare(ctx, ops.BulkParams{AllTenants: true, Action: trigger.ActionDiscard, By: "ann", Filter: trigger.EffectFilter{State: trigger.StateFailed}})
	require.NoError(t, err)
	_, err = dead.Decide(ctx, trigger.Decision{TenantID: "t000", EffectID: b.Sample[0], Action: trigger.ActionDiscard, By: "bob"})
	require.NoError(t, err)
	for _, want := range []string{"9 of 20", "19 of 20", "10 of 10"} {
		var got *trigger.Bulk
		_, err := dead.BulkRunFleet(ctx, b.ID, b.Digest, time.Nanosecond, func(part *trigger.Bulk, apply func() error) error {
			got = part
			return apply()
		})
		require.NoError(t, err)
		assert.Equal(t, want, fmt.Sprint(got.Applied, " of ", got.Count))
	}
}
