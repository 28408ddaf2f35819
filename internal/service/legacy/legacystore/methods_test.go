package legacystore_test

import (
	"context"
	"crypto/rand"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/legacy/legacystore"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// must returns a value, and panics with an error.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestDeprecatedMethods(t *testing.T) {
	t.Parallel()
	checkAll := func(t *testing.T, store trigger.Store, old legacystore.Methods) {
		require.NoError(t, old.Ping(t.Context()))
		for _, check := range []func(*testing.T, trigger.Store, legacystore.Methods){checkResources, checkInstallation, checkRecords, checkLog, checkRows} {
			check(t, store, old)
		}
	}
	t.Run("memory", func(t *testing.T) {
		t.Parallel()
		store := boardmem.New()
		checkAll(t, store, legacystore.New(store))
	})
	t.Run("mongo", func(t *testing.T) {
		t.Parallel()
		store := testdb.Store(t)
		checkAll(t, store, legacystore.New(store))
	})
}

func checkResources(t *testing.T, _ trigger.Store, old legacystore.Methods) {
	t.Helper()
	const uuid = "01a20000-0000-7000-8000-000000000001"
	const id = "x~" + uuid
	ctx := t.Context()
	require.NoError(t, old.BoardSave(ctx, &tracker.Board{TenantID: "a", ID: id, Revision: 1}))
	require.NoError(t, old.BotSave(ctx, &trigger.Bot{TenantID: "a", ID: id, Revision: 1}))
	require.NoError(t, old.HookSave(ctx, &trigger.Hook{TenantID: "a", ID: id, Revision: 1}))
	require.NoError(t, old.SubscriptionSave(ctx, &trigger.Subscription{TenantID: "a", ID: id, Revision: 1}))
	require.NoError(t, old.ProjectionSave(ctx, &trigger.Projection{TenantID: "a", ID: id, Revision: 1}))
	require.Equal(t, []string{id, id, id, id, id, id}, []string{
		must(old.BoardGet(ctx, "a", uuid)).ID, must(old.BotGet(ctx, "a", "x")).ID, must(old.HookGet(ctx, "a", id)).ID,
		must(old.SubscriptionGet(ctx, "a", uuid)).ID, must(old.ProjectionGet(ctx, "a", uuid)).ID, must(old.SubscriptionPage(ctx, "a", "", 1))[0].ID,
	})
	count := func() int {
		return len(must(old.BoardList(ctx, "a"))) + len(must(old.BotList(ctx, "a"))) + len(must(old.HookList(ctx, "a"))) +
			len(must(old.SubscriptionList(ctx, "a"))) + len(must(old.ProjectionList(ctx, "a")))
	}
	for i, remove := range []func(context.Context, string, string, int64) error{old.BoardDelete, old.BotDelete, old.HookDelete, old.SubscriptionDelete, old.ProjectionDelete} {
		require.Equal(t, 5-i, count())
		require.ErrorIs(t, remove(ctx, "b", uuid, 1), tracker.ErrNotFound)
		require.ErrorIs(t, remove(ctx, "a", uuid, 2), tracker.ErrConflict)
		require.NoError(t, remove(ctx, "a", uuid, 1))
	}
	require.Zero(t, count())
}

func checkInstallation(t *testing.T, store trigger.Store, old legacystore.Methods) {
	t.Helper()
	ctx := t.Context()
	now := store.Now()
	later := now.Add(time.Minute)
	for id, deleting := range map[string]time.Time{"a": {}, "b": now, "c": {}, "d": {}} {
		require.NoError(t, old.TenantSave(ctx, &trigger.Tenant{ID: id, Revision: 1, DeletingAt: deleting}))
	}
	require.Equal(t, []string{"a", "c"}, must(old.TenantIDs(ctx, "", 2)))
	require.NoError(t, old.TenantRemove(ctx, "d", must(old.TenantGet(ctx, "d")).Revision))
	require.Empty(t, must(old.TenantIDs(ctx, "c", 2)))

	require.NoError(t, old.TokenCreate(ctx, &trigger.Token{ID: "t", Hash: "h"}))
	require.NoError(t, old.TokenRevoke(ctx, "t", now))
	require.NoError(t, old.TokenRevoke(ctx, "t", later))
	require.ErrorIs(t, old.TokenRevoke(ctx, "u", now), tracker.ErrNotFound)
	require.WithinDuration(t, now, must(old.TokenGet(ctx, "t")).RevokedAt, 0)
	require.Len(t, must(old.TokenList(ctx, "", 5)), 1)

	require.NoError(t, old.PauseSet(ctx, trigger.Pause{TenantID: "a", By: "first"}))
	require.NoError(t, old.PauseSet(ctx, trigger.Pause{TenantID: "a", By: "second"}))
	require.Equal(t, "first", must(old.PauseList(ctx))[0].By)
	require.True(t, must(old.PauseClear(ctx, "a", "")))
	require.False(t, must(old.PauseClear(ctx, "a", "")))

	require.True(t, must(old.FleetTake(ctx, "one", now, now)))
	require.False(t, must(old.FleetTake(ctx, "two", now, now.Add(-time.Second))))
	require.NoError(t, old.FleetSave(ctx, &trigger.Fleet{TakenAt: now, TakenBy: "one", CountedAt: now}))
	require.NoError(t, old.FleetSave(ctx, &trigger.Fleet{TakenAt: now, TakenBy: "two", CountedAt: later}))
	require.WithinDuration(t, now, must(old.FleetGet(ctx)).CountedAt, 0)

	require.Equal(t, []string{"one"}, must(old.ReplicaBeat(ctx, "one", now, now)))
	require.Equal(t, []string{"two"}, must(old.ReplicaBeat(ctx, "two", later, later)))
	require.NoError(t, old.ReplicaLeave(ctx, "two"))
	require.Equal(t, []string{"one"}, must(old.ReplicaBeat(ctx, "one", later, now)))
}

func checkRecords(t *testing.T, store trigger.Store, old legacystore.Methods) {
	t.Helper()
	ctx := t.Context()
	now := store.Now()
	require.NoError(t, old.AuditBegin(ctx, trigger.AuditEntry{TenantID: "a", ID: "1", At: now}))
	require.NoError(t, old.AuditComplete(ctx, "a", "1", trigger.AuditEnd{Status: 200}))
	require.Equal(t, 200, must(old.AuditList(ctx, "a", "", 5))[0].Status)

	require.NoError(t, old.BulkCreate(ctx, &trigger.Bulk{TenantID: "a", ID: "1", CreatedAt: now}))
	require.True(t, must(old.BulkAdvance(ctx, "a", "1", 0, 3, 2, 1)))
	require.False(t, must(old.BulkAdvance(ctx, "a", "1", 0, 3, 2, 1)))
	require.NoError(t, old.BulkStop(ctx, "a", "1"))
	bulk := must(old.BulkGet(ctx, "a", "1"))
	require.Equal(t, []any{3, 2, 1, true}, []any{bulk.Next, bulk.Applied, bulk.Refused, bulk.Stopped})

	for _, seen := range []bool{false, true} {
		require.Equal(t, seen, must(old.DeliverySeen(ctx, "a", "hook", "1")))
		require.NoError(t, old.DeliveryRecord(ctx, "a", "hook", "1", now))
	}

	// A key is released only while nobody else has used it.
	for _, c := range []struct {
		resource, kept string
		release        bool
	}{{"1", "1", true}, {"2", "2", false}, {"3", "2", true}, {"4", "2", false}} {
		key, again, err := old.CreateKeyReserve(ctx, trigger.CreateKey{TenantID: "a", ID: "k", ResourceID: c.resource, CreatedAt: now})
		require.NoError(t, err)
		require.Equal(t, []any{c.kept, c.kept != c.resource}, []any{key.ResourceID, again})
		if c.release {
			require.NoError(t, old.CreateKeyRelease(ctx, *key))
		}
	}
}

func checkLog(t *testing.T, store trigger.Store, old legacystore.Methods) {
	t.Helper()
	ctx := t.Context()
	now := store.Now()
	must(store.HeadLift(ctx, "a"))
	write := func(id string, deleted bool) tracker.CardWrite {
		return tracker.CardWrite{Next: &tracker.Card{TenantID: "a", ID: id, Incarnation: "i", Rev: 1, LastWrite: rand.Text(), Deleted: deleted}}
	}
	require.NoError(t, old.CardWrite(ctx, write("live", false)))
	require.ErrorIs(t, old.CardWrite(ctx, write("live", false)), tracker.ErrConflict)
	require.Equal(t, []bool{true}, must(old.CardWriteMany(ctx, "a", []tracker.CardWrite{write("deleted", true)})))
	require.False(t, must(old.CardBury(ctx, "a", "live", "i")))
	require.True(t, must(old.CardBury(ctx, "a", "deleted", "i")))
	require.Equal(t, "live", must(old.CardGet(ctx, "a", "live")).ID)
	_, err := old.CardGet(ctx, "a", "deleted")
	require.ErrorIs(t, err, tracker.ErrNotFound)

	must(store.SeqAllocate(ctx, "a", 3, false))
	require.NoError(t, store.EventInsertMany(ctx, "a", []trigger.Event{event(1, now), event(3, now)}))
	require.Equal(t, []int64{1, 3}, must(old.EventSeqs(ctx, "a", 0, 3)))
	require.Len(t, must(old.EventsRemovable(ctx, "a", 2, now.Add(time.Hour), 5)), 1)
	require.Empty(t, must(old.EventsRemovable(ctx, "a", 3, now.Add(-time.Hour), 5)))

	require.False(t, must(old.HeadAdvance(ctx, "a", 0, 4)))
	require.True(t, must(old.HeadAdvance(ctx, "a", 0, 1)))
	require.False(t, must(old.HeadAdvance(ctx, "a", 0, 2)))
	require.NoError(t, old.HeadDefer(ctx, "a", now.Add(time.Hour)))
	require.NoError(t, old.HeadWatchHole(ctx, "a", 1, 2, now))
	require.NoError(t, old.HeadWatchHole(ctx, "a", 1, 3, now))
	must(old.HeadWatchPoison(ctx, "a", 2, now))
	require.Equal(t, 2, must(old.HeadWatchPoison(ctx, "a", 2, now)).Tries)
	head := must(store.HeadGet(ctx, "a"))
	require.Equal(t, []int64{1, 2}, []int64{head.Cursor, head.HoleUpTo})
	require.True(t, head.DrainAfter.After(now.Add(time.Minute)))
}

func event(seq int64, at time.Time) trigger.Event {
	e := trigger.Event{Seq: seq, LoggedAt: at}
	e.TenantID = "a"
	e.EID = trigger.EventID("a", seq)
	e.At = at
	return e
}

func checkRows(t *testing.T, store trigger.Store, old legacystore.Methods) {
	t.Helper()
	ctx := t.Context()
	now := store.Now()
	var rows []trigger.Effect
	var id []string
	for i, state := range []trigger.State{trigger.StateDone, trigger.StateHeld, trigger.StateClaimed, trigger.StateFailed} {
		e := event(int64(i+1), now)
		id = append(id, trigger.EffectID(e.ID(), "s"))
		rows = append(rows, trigger.Effect{
			TenantID: "a", ID: id[i], Kind: trigger.KindLaunch, State: state, SubscriptionID: "s", CardID: "c", Lane: "bot:b", ClaimID: "claim",
			EventSeq: e.Seq, Event: e, UpdatedAt: now, AnnounceAt: now,
		})
	}
	must(store.EffectMaterialize(ctx, "a", rows))
	ids := func(rows []trigger.Effect, err error) (ids []string) {
		for _, row := range must(rows, err) {
			ids = append(ids, row.ID)
		}
		return ids
	}
	require.Equal(t, id[1:2], ids(old.EffectListByEvent(ctx, "a", rows[1].Event.ID())))
	require.Equal(t, []string{id[3], id[2]}, ids(old.EffectListByCard(ctx, "a", "c", trigger.EffectKey{EventSeq: math.MaxInt64}, 2)))
	require.Equal(t, []string{id[1], id[0]}, ids(old.EffectListByCard(ctx, "a", "c", trigger.EffectKey{EventSeq: 3, ID: id[2]}, 5)))
	require.Equal(t, []string{id[1], id[0]}, ids(old.EffectListBySubscription(ctx, "a", "s", 3, 5)))
	require.Equal(t, id[3:], ids(old.EffectsOfCards(ctx, trigger.CardEffectsParams{TenantID: "a", CardIDs: []string{"c"}, Limit: 1})))
	require.Equal(t, 1, must(old.EffectCount(ctx, "a", trigger.StateFailed, 5)))
	require.Equal(t, []int{0, 1}, []int{must(old.EffectHeldCount(ctx, "a", "s", 1)), must(old.EffectHeldCount(ctx, "a", "s", 2))})
	matches := must(old.EffectMatches(ctx, trigger.MatchesParams{TenantID: "a", SubscriptionID: "s", AfterSeq: 1, UpToSeq: 2}))
	require.Len(t, matches, 1)
	require.Equal(t, rows[1].Event.EID, matches[0].Unit)

	require.NoError(t, old.EffectsAnnounced(ctx, rows[:3], time.Time{}))
	require.Equal(t, id[3:], must(old.EffectsToAnnounce(ctx, "a", id)))
	require.ElementsMatch(t, id[1:], must(old.EffectsOpen(ctx, "a", id)))

	fence := rows[2].Fence()
	require.NoError(t, old.EffectPlan(ctx, fence, trigger.LaunchPlan{Body: "plan"}))
	require.NoError(t, old.EffectMarkConsumed(ctx, fence))
	require.NoError(t, old.EffectStart(ctx, fence, now, "sent"))
	require.NoError(t, old.EffectTouch(ctx, fence, now))
	require.ErrorIs(t, old.EffectTouch(ctx, rows[1].Fence(), now), trigger.ErrFenceLost)
	row := must(store.EffectGet(ctx, "a", id[2]))
	require.Equal(t, []any{"plan", true, "sent"}, []any{row.Plan.Body, row.ConsumeMarked, row.Rendered})

	settled := must(old.EffectsSettledBefore(ctx, "a", now.Add(time.Second), "", 5))
	require.Len(t, settled, 1)
	require.Equal(t, id[0], settled[0].ID)
	require.NoError(t, old.EffectExpireMany(ctx, "a", id))
	require.Equal(t, []string{id[3], id[2], id[1]}, ids(old.EffectListBySubscription(ctx, "a", "s", 5, 5)))
	discard := trigger.Decision{TenantID: "a", EffectID: id[3], ID: "1", Action: trigger.ActionDiscard, At: now}
	require.Equal(t, trigger.StateDiscarded, must(old.EffectDecide(ctx, discard)).State)
}
