package boardmongo_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestParkedPages pages through 2,400 failed rows among others. Each comes once, by id, and
// the server reads only the rows of the page.
func TestParkedPages(t *testing.T) {
	t.Parallel()
	const tenant = "acme"
	mon := newCommands()
	store := openStore(t, mon)
	ctx, now := t.Context(), store.Now()
	var docs []any
	var failed, poor []string
	add := func(seq int64, sub string, state trigger.State) {
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenant, seq), sub), TenantID: tenant, Kind: trigger.KindLaunch, SubscriptionID: sub, Lane: "bot:b",
			EventSeq: seq, State: state, NotBefore: now, UpdatedAt: now,
		}
		docs = append(docs, keyed(row.ID, row))
		if state == trigger.StateFailed {
			if failed = append(failed, row.ID); sub == "s2" {
				poor = append(poor, row.ID)
			}
		}
	}
	seq := int64(40_000_000)
	for i := range 1200 {
		if i%200 == 0 {
			for range 300 {
				seq++
				add(seq, "s1", trigger.StateDone)
			}
		}
		seq++
		add(seq, "s1", trigger.StateFailed)
		add(seq, "s2", trigger.StateFailed)
	}
	insertAll(t, store, "trigger_effects", docs)
	pages := func(f trigger.EffectFilter, limit, read int) (got []string) {
		f.State = trigger.StateFailed
		for after := ""; ; after = got[len(got)-1] {
			mon.reset()
			page, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: f, AfterID: after, Limit: limit})
			require.NoError(t, err)
			require.LessOrEqual(t, len(page), limit)
			require.LessOrEqual(t, rowsRead(t, store, mon), read)
			for _, row := range page {
				got = append(got, row.ID)
			}
			if len(page) < limit {
				return got
			}
		}
	}
	require.Equal(t, failed, pages(trigger.EffectFilter{}, 300, 300))
	require.Equal(t, poor, pages(trigger.EffectFilter{SubscriptionID: "s2"}, 250, 500))
	require.Empty(t, pages(trigger.EffectFilter{SubscriptionID: "s3"}, 10, len(failed)))

	// An id that is none, and those before and behind all.
	for after, want := range map[string]int{
		"": 5, "acme": 5, "acme/": 5, "acme/x": 0, "acmf": 0, "zz": 0, failed[len(failed)-3]: 2, "acme/4": 0, "acme/0": 5,
	} {
		page, err := store.EffectList(ctx, trigger.EffectQuery{
			TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, AfterID: after, Limit: 5,
		})
		require.NoError(t, err)
		require.Len(t, page, want, after)
	}
}

// A page of the newest rows of cards or of a subscription costs no more if there are many.
func TestNewestRows(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	docs := rowsOf(store, trigger.StateDone, 1, 5000)
	insertAll(t, store, "trigger_effects", docs)
	for _, q := range []trigger.EffectQuery{
		{CardIDs: []string{"even"}},
		{CardIDs: []string{"even", "odd"}},
		{CardIDs: []string{"even", "odd"}, AfterID: trigger.EventID("acme", 3000)},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "s1"}},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "s1"}, AfterID: trigger.EventID("acme", 3000)},
	} {
		q.TenantID, q.Newest, q.Limit = "acme", true, 50
		mon.reset()
		page, err := store.EffectList(t.Context(), q)
		require.NoError(t, err)
		require.Len(t, page, 50)
		require.LessOrEqual(t, rowsRead(t, store, mon), 51)
	}
}

// rowsOf makes rows of one tenant, an event each, that ended ten days ago.
func rowsOf(store *boardmongo.Store, state trigger.State, from, n int) (docs []any) {
	old := store.Now().Add(-10 * 24 * time.Hour)
	for seq := from; seq < from+n; seq++ {
		id := trigger.EffectID(trigger.EventID("acme", int64(seq)), "s1")
		docs = append(docs, keyed(id, trigger.Effect{
			ID: id, TenantID: "acme", Kind: trigger.KindLaunch, SubscriptionID: "s1", Lane: "bot:b", EventSeq: int64(seq), State: state, UpdatedAt: old,
			CardID: []string{"even", "odd"}[seq%2], Event: trigger.Event{LoggedAt: old},
		}))
	}
	return docs
}

// TestR4_TheJanitorReadsNoRowsThatCantGo: rows of events that are kept cost it
// nothing, however many there are; and a page of rows that go costs no more when
// many are due.
func TestR4_TheJanitorReadsNoRowsThatCantGo(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	ctx := t.Context()
	j := &maintenance.Janitor{
		Cards: store, Log: store, Heads: store, Outbox: store, Clock: store, Logger: zerolog.Nop(), Events: 30 * 24 * time.Hour, Rows: 7 * 24 * time.Hour,
	}
	old := store.Now().Add(-10 * 24 * time.Hour)
	var rounds []string
	for _, span := range [][2]int{{1, 500}, {501, 5000}} {
		var events []any
		for seq := span[0]; seq < span[0]+span[1]; seq++ {
			e := trigger.Event{TenantID: "acme", Seq: int64(seq), Source: trigger.SourceBoard, LoggedAt: old}
			e.EID = fmt.Sprint("board:", seq)
			events = append(events, keyed(e.ID(), e))
		}
		insertAll(t, store, "board_events", events)
		insertAll(t, store, "trigger_effects", rowsOf(store, trigger.StateDone, span[0], span[1]))
		_, err := store.HeadLift(ctx, "acme")
		require.NoError(t, err)
		mon.reset()
		require.NoError(t, j.Clean(ctx))
		require.Zero(t, rowsRead(t, store, mon))
		rounds = append(rounds, mon.String())
		j = &maintenance.Janitor{Cards: j.Cards, Log: j.Log, Heads: j.Heads, Outbox: j.Outbox, Clock: j.Clock, Logger: j.Logger, Events: j.Events, Rows: j.Rows}
	}
	require.Equal(t, rounds[0], rounds[1], "ten times as many rows")

	t.Log("the events are gone")
	_, err := store.Database().Collection("board_events").DeleteMany(ctx, bson.D{})
	require.NoError(t, err)
	mon.reset()
	page, err := store.EffectsOver(ctx, "acme", "", 6000, 500)
	require.NoError(t, err)
	require.Len(t, page, 500)
	require.LessOrEqual(t, rowsRead(t, store, mon), 500)
	require.NoError(t, j.Clean(ctx))
	left, err := store.EffectsOver(ctx, "acme", "", 6000, 500)
	require.NoError(t, err)
	require.Empty(t, left)
}

// TestR4_TheJanitorReadsNoRowsThatAreToStay: done rows whose events are gone, but
// which are kept for longer, cost it one page, however many there are.
func TestR4_TheJanitorReadsNoRowsThatAreToStay(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	ctx := t.Context()
	insertAll(t, store, "trigger_effects", rowsOf(store, trigger.StateDone, 1, 5000))
	_, err := store.HeadLift(ctx, "acme")
	require.NoError(t, err)
	mon.reset()
	j := &maintenance.Janitor{
		Cards: store, Log: store, Heads: store, Outbox: store, Clock: store, Logger: zerolog.Nop(), Events: 7 * 24 * time.Hour, Rows: 10*24*time.Hour + time.Hour,
	}
	require.NoError(t, j.Clean(ctx)) // some are due within a day: it looks for those that are now, too
	require.LessOrEqual(t, rowsRead(t, store, mon), 2*500+10)
}

// TestEffectsHeldCostsWithSubscriptions: which subscriptions have held rows costs no
// more when they have many.
func TestEffectsHeldCostsWithSubscriptions(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	var want []trigger.SubscriptionKey
	seq := 0
	for tenant, perSubscription := range map[string]int{"acme": 3000, "other": 2, "zoo": 1500} {
		for _, sub := range []string{"s1", "s2", "s3"} {
			want = append(want, trigger.SubscriptionKey{TenantID: tenant, SubscriptionID: sub})
			var docs []any
			for range perSubscription {
				seq++
				id := trigger.EffectID(trigger.EventID(tenant, int64(seq)), sub)
				docs = append(docs, keyed(id, trigger.Effect{
					ID: id, TenantID: tenant, Kind: trigger.KindLaunch, SubscriptionID: sub, EventSeq: int64(seq), State: trigger.StateHeld, Reason: trigger.ReasonPaused,
				}))
			}
			insertAll(t, store, "trigger_effects", docs)
		}
	}
	mon.reset()
	found, err := store.EffectsHeld(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, want, found)
	require.LessOrEqual(t, mon.count(), 2*len(want)+1)
	require.LessOrEqual(t, rowsRead(t, store, mon), 100*(2*len(want)+1))
}

// rowsRead counts the rows that the server reads for what was sent, and requires that it
// sorts none.
func rowsRead(t *testing.T, store *boardmongo.Store, sent *commands) (n int) {
	t.Helper()
	for _, find := range sent.finds() {
		if find.coll == "trigger_effects" {
			p := planOf(t, store, find.body)
			require.False(t, p.Sorts)
			n += p.Read
		}
	}
	t.Logf("%d rows are read by %s", n, sent)
	return n
}
