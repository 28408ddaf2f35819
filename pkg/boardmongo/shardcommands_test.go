package boardmongo_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func newRouted(t *testing.T) *sharing {
	t.Helper()
	s := newSharing(t)
	s.needBulkWrite()
	s.BehindRouter()
	return s
}

func valuesAt(doc bson.Raw, path ...string) []bson.RawValue {
	list, _ := doc.Lookup(path...).ArrayOK()
	values, _ := list.Values()
	return values
}

func cardEvent(tenant, cardID, eid string, seq int64) trigger.Event {
	return trigger.Event{TenantID: tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: eid, CardID: cardID}}
}

func TestT6_ASharedReadBehindARouterNamesItsTenants(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]func(ctx context.Context, s *sharing, tenant string) error{
		"cards": func(ctx context.Context, s *sharing, tenant string) error {
			card, err := tracker.CardGet(ctx, s, tenant, "c")
			if err == nil {
				assert.Equal(s.t, tenant, card.TenantID)
			}
			return err
		},
		"events": func(ctx context.Context, s *sharing, tenant string) error {
			_, err := s.EventList(ctx, tenant, 0, 2)
			return err
		},
		"events of a card": func(ctx context.Context, s *sharing, tenant string) error {
			_, err := s.CardMayHaveEvents(ctx, tenant, "c")
			return err
		},
		"rows": func(ctx context.Context, s *sharing, tenant string) error {
			_, err := s.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c"}, States: []trigger.State{trigger.StateWaiting}, Limit: 5})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newRouted(t)
			s.untilShared(func(prefix string) bool {
				tenants := s.tenants(prefix, 3)
				commands := s.inCohort(tenants, func(ctx context.Context, _ int, tenant string) { assert.NoError(t, read(ctx, s, tenant)) })
				if len(commands) > 1 {
					return false
				}
				var named []string
				for _, value := range valuesAt(commands[0], "filter", "tenant_id", "$in") {
					named = append(named, value.StringValue())
				}
				return assert.Equal(t, tenants, named)
			})
		})
	}
}

// A router would send an ordered command in pieces, and a statement of several tenants to all shards.
func TestT6_ASharedWriteBehindARouterHasAStatementForEachTenant(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.untilShared(func(prefix string) bool {
		tenants := s.tenants(prefix, 3)
		commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
			if i == 1 {
				assert.Error(t, s.writeCard(ctx, tenant, 7)) //nolint:testifylint // not the test's goroutine
			} else {
				assert.NoError(t, s.writeCard(ctx, tenant, 1)) //nolint:testifylint // not the test's goroutine
			}
			assert.NoError(t, s.CardPendingRemove(ctx, tenant, []*tracker.Card{{ID: "c"}}))
		})
		if len(commands) != 2 {
			return false
		}
		for _, command := range commands {
			assert.False(t, command.Lookup("ordered").Boolean())
			var named []string
			for _, statement := range valuesAt(command, "ops") {
				named = append(named, statement.Document().Lookup("filter", "tenant_id").StringValue())
			}
			assert.ElementsMatch(t, tenants, named)
		}
		return true
	})
}

// The filter of a statement names one tenant, so a statement of several would miss the rows of the others.
func TestW2_SettlesBehindARouterReachEachTenant(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	var settles []trigger.Settle
	for _, tenant := range []string{"a", "b"} {
		rows := []trigger.Effect{claimedRow(tenant, 1, "claim"), claimedRow(tenant, 2, "claim")}
		_, err := s.EffectMaterialize(t.Context(), tenant, rows)
		require.NoError(t, err)
		for _, row := range rows {
			settles = append(settles, trigger.Settle{Fence: row.Fence(), At: s.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched})
		}
	}
	applied, err := s.EffectSettleMany(t.Context(), settles)
	require.NoError(t, err)
	assert.Equal(t, []bool{true, true, true, true}, applied)
}

// In a mixed command, a shard that is down would fail the writes of all heads.
func TestT6_AShardedCollectionHasItsOwnCommands(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.untilShared(func(prefix string) bool {
		commands := s.inCohort(s.tenants(prefix, 4), func(ctx context.Context, i int, tenant string) {
			if i%2 == 0 {
				assert.NoError(t, s.writeCard(ctx, tenant, 1))
				return
			}
			_, err := s.moveCursor(ctx, tenant, int64(i))
			assert.NoError(t, err)
		})
		shared := 0
		for _, command := range commands {
			if collections := valuesAt(command, "nsInfo"); len(collections) > 0 {
				assert.Len(t, collections, 1)
				shared++
			}
		}
		return shared == 2
	})
}

func TestHeadsBehindARouterShareAStatement(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.untilShared(func(prefix string) bool {
		return mergedAll(s.inCohort(s.tenants(prefix, 3), func(ctx context.Context, i int, tenant string) {
			first, err := s.SeqAllocate(ctx, tenant, 1, false)
			assert.NoError(t, err) //nolint:testifylint // not the test's goroutine
			assert.EqualValues(t, 4+i, first)
		}), 3)
	})
}

// The first event of each of three tenants is rejected. Only the event of another card may be inserted after it.
func TestE2_ACardsEventsKeepTheirOrderBehindARouter(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.untilShared(func(prefix string) bool {
		const sameCard, otherSource, otherCard, healthy = 0, 1, 2, 3
		tenants := s.tenants(prefix, 4)
		for _, tenant := range tenants[:healthy] {
			require.NoError(t, s.EventFillVoids(t.Context(), tenant, []int64{1}))
		}
		commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
			events := []trigger.Event{cardEvent(tenant, "c", "first", 1), cardEvent(tenant, "d", "second", 2)}
			switch i {
			case sameCard:
				events[1].CardID = "c"
			case otherSource:
				events[1].Source = trigger.SourceCustom
			}
			if err := s.EventInsertMany(ctx, tenant, events); i == healthy {
				assert.NoError(t, err)
			} else {
				assert.ErrorIs(t, err, trigger.ErrEventExists)
			}
		})
		logged := func(i int) map[string]int64 {
			seqs, err := s.EventSeqsByEID(t.Context(), tenants[i], []string{"first", "second"})
			require.NoError(t, err)
			return seqs
		}
		assert.Empty(t, logged(sameCard))
		assert.Empty(t, logged(otherSource))
		assert.NotContains(t, logged(otherCard), "first")
		assert.Len(t, logged(healthy), 2)
		return slices.ContainsFunc(commands, func(command bson.Raw) bool { return len(valuesAt(command, "ops")) >= 4 })
	})
}

func TestE1_ALostResponseOfAShardIsNoRejection(t *testing.T) {
	t.Parallel()
	duplicate, unreachable := mongo.WriteError{Code: 11000}, mongo.WriteError{Code: 6}
	rejected, err := boardmongo.DuplicatesOf(mongo.ClientBulkWriteException{WriteErrors: map[int]mongo.WriteError{1: duplicate, 4: duplicate}})
	require.NoError(t, err)
	assert.ElementsMatch(t, []int{1, 4}, rejected)
	for _, unclear := range []mongo.ClientBulkWriteException{
		{WriteErrors: map[int]mongo.WriteError{1: duplicate, 2: unreachable}},
		{WriteErrors: map[int]mongo.WriteError{1: duplicate}, WriteConcernErrors: []mongo.WriteConcernError{{Code: 64}}},
		{WriteError: &unreachable},
	} {
		_, err := boardmongo.DuplicatesOf(unclear)
		require.Error(t, err)
	}
}

func TestT4_TheSharedCheckBehindARouterFindsAHeadThatIsBehind(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	tenants := s.tenants("t", 4)
	require.NoError(t, s.insertEvents(tenants[0], 20))
	_, err := s.EffectMaterialize(t.Context(), tenants[1], []trigger.Effect{claimedRow(tenants[1], 30, "claim")})
	require.NoError(t, err)
	require.NoError(t, s.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{TenantID: tenants[2], ID: "d", Incarnation: "i", Rev: 1, Number: 40}})[0])
	commands := s.inCohort(tenants, func(ctx context.Context, _ int, tenant string) {
		_, err := s.HeadLift(ctx, tenant)
		assert.NoError(t, err)
	})
	assert.EqualValues(t, 20, s.head(tenants[0]).Seq)
	assert.EqualValues(t, 30, s.head(tenants[1]).Seq)
	assert.EqualValues(t, 40, s.head(tenants[2]).CardNumber)
	for _, command := range commands {
		if coll, _ := command.Lookup("aggregate").StringValueOK(); coll == "board_events" {
			assert.NotContains(t, command.String(), tenants[3], "a sound head needs no check of its own")
		}
	}
}

func TestT6_OnlyAMarkedSearchAcceptsPartialResults(t *testing.T) {
	t.Parallel()
	s, ctx := newRouted(t), t.Context()
	now := s.Now()
	var rows []trigger.Effect
	for i := range 40 { // more than the first page of lanes
		row := claimedRow("a", int64(i+1), "claim")
		row.Lane += strings.Repeat("b", i)
		row.NotBefore = now
		row.AnnounceAt = now.Add(-time.Duration(i) * time.Second)
		rows = append(rows, row)
	}
	_, err := s.EffectMaterialize(ctx, "a", rows)
	require.NoError(t, err)
	card := &tracker.Card{TenantID: "a", ID: "c", Incarnation: "i", Rev: 1}
	require.NoError(t, s.CardsWrite(ctx, tracker.CardWrite{Next: card, Event: &tracker.BoardEvent{EID: "e"}})[0])
	for name, search := range map[string]func(context.Context) (any, error){
		"unannounced": func(ctx context.Context) (any, error) { return s.EffectsUnannounced(ctx, now, 7) },
		"due":         func(ctx context.Context) (any, error) { return s.EffectsDue(ctx, now, []string{"b"}, 7) },
		"pending":     func(ctx context.Context) (any, error) { return s.CardsPending(ctx, now.Add(time.Hour), 7) },
		"lanes":       func(ctx context.Context) (any, error) { return s.LanesLate(ctx) },
	} {
		run := func(ctx context.Context) (found any, first bson.Raw) {
			s.together(func() { found, err = search(ctx) })()
			require.NoError(t, err, name)
			return found, s.latest[0]
		}
		whole, command := run(ctx)
		require.NotEmpty(t, whole, name)
		assert.NotContains(t, command.String(), "allowPartialResults", name)

		marked, omission := shards.AllowPartial(ctx)
		found, command := run(marked)
		assert.Equal(t, whole, found, name)
		assert.False(t, omission.Happened(), name)
		assert.Contains(t, command.String(), `"allowPartialResults": true`, name)
		assert.EqualValues(t, 30_000, command.Lookup("maxTimeMS").AsInt64(), name)
		assert.Contains(t, command.Lookup("readConcern").String(), `"level": "majority","afterClusterTime"`, name)
	}
	assert.False(t, storeports.Of(s).Shards.ShardDown(ctx))
}

func TestAPartialSearchWorksWithTheClientsOwnTimeout(t *testing.T) {
	t.Parallel()
	s, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t) + "&timeoutMS=60000", Database: testdb.Store(t).Database().Name(), Timeout: time.Minute})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close(context.Background())) })
	s.BehindRouter()
	marked, _ := shards.AllowPartial(t.Context())
	_, err = s.EffectsUnannounced(marked, s.Now(), 1)
	require.NoError(t, err)
}
