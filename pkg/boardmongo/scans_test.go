package boardmongo_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

var _ storeports.BacklogIndex = (*boardmongo.Store)(nil)

// fetchedBy returns how many documents of a collection the commands of call fetch.
func fetchedBy(t *testing.T, store *boardmongo.Store, sent *commands, coll string, call func()) (documents int) {
	t.Helper()
	sent.reset()
	call()
	for _, find := range sent.finds() {
		if find.coll == coll {
			documents += planOf(t, store, find.body).Read
		}
	}
	return documents
}

// addBacklog adds rows to a lane. The first is due at the mark's time, and the others later.
func addBacklog(t *testing.T, store *boardmongo.Store, mark trigger.LaneMark, state trigger.State, n int) []trigger.Effect {
	t.Helper()
	rows := make([]trigger.Effect, n)
	for i := range rows {
		rows[i] = trigger.Effect{
			ID:       trigger.EffectID(trigger.EventID(mark.TenantID, int64(n-i)), fmt.Sprint(mark.Lane, state, n)),
			TenantID: mark.TenantID, Kind: trigger.KindLaunch, Lane: mark.Lane, State: state, NotBefore: mark.Due.Add(time.Duration(i) * time.Millisecond),
		}
	}
	_, err := store.EffectMaterialize(t.Context(), mark.TenantID, rows)
	require.NoError(t, err)
	return rows
}

func TestLanesLateSkipsBacklogsButNoLane(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	due := store.Now().Truncate(time.Second)
	var want []trigger.LaneMark
	for i, rows := range []int{50, 1, 31, 32, 33, 2} {
		mark := trigger.LaneMark{TenantID: fmt.Sprint("t", i/2), Lane: fmt.Sprint("bot:", i%2), Due: due}
		addBacklog(t, store, mark, trigger.StateClaimed, rows)
		if i%3 == 0 { // the lane's first row then comes after its claimed rows in the index
			mark.Due = due.Add(-time.Minute)
			addBacklog(t, store, mark, trigger.StatePending, rows)
		}
		want = append(want, mark)
	}
	sweep := func() {
		late, err := store.LanesLate(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, late)
	}
	before := fetchedBy(t, store, sent, "trigger_effects", sweep)
	require.Positive(t, before)
	addBacklog(t, store, want[0], trigger.StatePending, 400)
	require.Equal(t, before, fetchedBy(t, store, sent, "trigger_effects", sweep))
}

func TestRepeatedHealthChecksReadOnlyAChangedBacklog(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	sent := newCommands()
	store := openStore(t, sent)
	mark := trigger.LaneMark{TenantID: "acme", Lane: "bot:b", Due: store.Now().Add(-time.Hour)}
	rows := addBacklog(t, store, mark, trigger.StatePending, 50)
	agent := &trigger.Bot{TenantID: "acme", ID: "agent", Revision: 1, BotSpec: trigger.BotSpec{Reports: true}}
	require.NoError(t, store.Bots().Save(ctx, agent)) // so that the check looks for a red base too
	health := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	check := func(late int) (fetched int) {
		return fetchedBy(t, store, sent, "trigger_effects", func() {
			incidents, err := health.Incidents(ctx, "acme", nil)
			require.NoError(t, err)
			require.Len(t, incidents, 1)
			require.Equal(t, late, incidents[0].Count)
		})
	}
	require.Positive(t, check(50))
	require.Zero(t, check(50))

	_, err := store.Database().Collection("trigger_effects").UpdateByID(ctx, rows[25].ID, set("not_before", store.Now().Add(time.Hour)))
	require.NoError(t, err)
	require.Positive(t, check(49))
	addBacklog(t, store, mark, trigger.StatePending, 2)
	require.Positive(t, check(51))
	require.Zero(t, check(51))
}

func TestRepeatedHealthChecksKeepTheBacklogsOfManyTenants(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	tenants := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	for _, id := range tenants {
		addBacklog(t, store, trigger.LaneMark{TenantID: id, Lane: "bot:b", Due: store.Now()}, trigger.StatePending, 20)
	}
	health := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	round := func() {
		for _, id := range tenants {
			_, err := health.Incidents(t.Context(), id, nil)
			require.NoError(t, err)
		}
	}
	round()
	require.Zero(t, fetchedBy(t, store, sent, "trigger_effects", round))
}

func TestCardCountFetchesOnlyDeletedCards(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	for deleted, tenantID := range []string{"none", "one", "two"} {
		var cards []any
		for i := range 100 {
			card := tracker.Card{TenantID: tenantID, ID: strconv.Itoa(i), Rev: 1, BoardID: "work", ColumnID: "todo", Deleted: i < deleted}
			cards = append(cards, keyed(tenantID+"/"+card.ID, card))
		}
		insertAll(t, store, "cards", cards)
		for _, column := range []string{"", "todo"} {
			require.Equal(t, deleted, fetchedBy(t, store, sent, "cards", func() {
				n, err := store.CardCount(t.Context(), tenantID, "work", column)
				require.NoError(t, err)
				require.Equal(t, 100-deleted, n)
			}))
		}
	}
}

func TestT7_CachedRefsFollowEachChange(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	save := func(id string, revision int64) {
		require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: id, Revision: revision}))
	}
	requireCurrent := func() {
		want, err := store.SubscriptionRefs(ctx, "acme")
		require.NoError(t, err)
		for range 3 {
			got, err := store.MatchConfigGet(ctx, trigger.MatchConfigQuery{TenantID: "acme"})
			require.NoError(t, err)
			require.Equal(t, want, got.Refs)
			clear(got.Refs) // they are the caller's
		}
	}
	for i := range 10 {
		save(strconv.Itoa(i), 1)
	}
	requireCurrent()
	save("5", 2)
	requireCurrent()
	require.NoError(t, store.Subscriptions().Delete(ctx, "acme", "9", 1))
	save("x", 1)
	requireCurrent()
}
