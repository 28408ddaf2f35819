package boardmongo_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inCohort calls f for each tenant, as one cohort, and returns the commands that this has sent.
func (s *sharing) inCohort(tenants []string, f func(ctx context.Context, i int, tenant string)) []bson.Raw {
	s.mu.Lock()
	s.latest = nil
	s.mu.Unlock()
	var next atomic.Int64
	batch.Fork(s.t.Context(), len(tenants), func(ctx context.Context) {
		i := int(next.Add(1)) - 1
		f(ctx, i, tenants[i])
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.latest
}

// mergedAll reports whether the first command is a bulkWrite with one statement for n documents.
func mergedAll(commands []bson.Raw, n int) bool {
	list, _ := commands[0].Lookup("ops", "0", "filter", "_id", "$in").ArrayOK()
	keys, _ := list.Values()
	return len(keys) == n
}

// tenants creates n tenants. The i-th has the seq 3+i and the cursor i.
func (s *sharing) tenants(prefix string, n int) (ids []string) {
	for i := range n {
		id := s.tenant(fmt.Sprintf("%s-%d", prefix, i))
		_, err := s.Database().Collection("tenant_heads").UpdateByID(s.t.Context(), id, bson.M{"$set": bson.M{"seq": int64(3 + i), "cursor": int64(i)}})
		require.NoError(s.t, err)
		ids = append(ids, id)
	}
	return ids
}

func (s *sharing) head(tenant string) *trigger.Head {
	head, err := s.HeadGet(s.t.Context(), tenant)
	require.NoError(s.t, err)
	return head
}

func TestT4_MergedCursorMovesHaveTheirOwnResults(t *testing.T) {
	t.Parallel()
	for name, outdated := range map[string]int{"all apply": -1, "one conflicts": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSharing(t)
			s.needBulkWrite()
			s.untilShared(func(prefix string) bool {
				tenants := s.tenants(prefix, 4)
				commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
					have := &trigger.Head{TenantID: tenant, Cursor: int64(i)}
					if i == outdated {
						have.Cursor = 2 // that of the next tenant
					}
					moved, err := s.HeadUpdate(ctx, have, &trigger.Head{Cursor: int64(3 + i/2)}, 0)
					if assert.NoError(t, err) {
						assert.Equal(t, i != outdated, moved, tenant)
					}
				})
				for i, tenant := range tenants {
					want := int64(3 + i/2)
					if i == outdated {
						want = int64(i)
					}
					require.Equal(t, want, s.head(tenant).Cursor, tenant)
					require.Equal(t, i > 0, s.head(tenant).Dirty, tenant)
				}
				return mergedAll(commands, 4)
			})
		})
	}
}

func TestT4_AMergedMoveWhoseProofIsGoneIsNoConflict(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	tenants := s.tenants("displaced", 2)
	require.Equal(t, []bool{true, true}, s.SplitDisplacedMoves(t.Context(), tenants, 1))
	require.Equal(t, []bool{false, false}, s.SplitDisplacedMoves(t.Context(), tenants, 0))
}

func TestT14_ACursorMoveInACohortCountsItsRuns(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		tenants := s.tenants(prefix, 3)
		used := &trigger.MemberUsage{Months: map[string]trigger.MonthUsage{trigger.MonthOf(s.Now()): {Runs: 2}}}
		commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
			_, err := s.HeadUpdate(ctx, &trigger.Head{TenantID: tenant, Cursor: int64(i)}, &trigger.Head{Cursor: 3, Metered: used}, 0)
			assert.NoError(t, err)
		})
		for _, tenant := range tenants {
			require.Equal(t, used, s.head(tenant).MemberUsage)
		}
		return len(commands) == 1
	})
}

func TestT14_AResentWriteCountsItsRunsOnce(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	used := &trigger.MemberUsage{Months: map[string]trigger.MonthUsage{trigger.MonthOf(s.Now()): {Runs: 2}}}
	for tenant, cursor := range map[string]int64{"batch": 3, "timers": 0} {
		added, err := s.ResendHeadUpdate(t.Context(), &trigger.Head{TenantID: s.tenant(tenant)}, &trigger.Head{Cursor: cursor, Metered: used})
		require.NoError(t, err)
		require.True(t, added, tenant)
		require.Equal(t, used, s.head(tenant).MemberUsage, tenant)
	}
}

// A statement changes a document only once, so it can't serve two calls of a tenant.
func TestT6_ACohortGivesEachCallOfATenantItsOwnSeqs(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		tenant := s.tenants(prefix, 1)[0]
		firsts := make([]int64, 2)
		commands := s.inCohort([]string{tenant, tenant}, func(ctx context.Context, i int, tenant string) {
			var err error
			firsts[i], _, err = s.SeqReserve(ctx, tenant, 2, false, 0)
			assert.NoError(t, err)
		})
		require.ElementsMatch(t, []int64{4, 6}, firsts)
		return len(commands) == 2 // one write and one read
	})
}

// The damaged head stops the statement after it has changed the heads before it.
func TestT6_MergedAllocationsAreAppliedOnce(t *testing.T) {
	t.Parallel()
	for name, damaged := range map[string]int{"all apply": -1, "one head is damaged": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSharing(t)
			s.needBulkWrite()
			s.untilShared(func(prefix string) bool {
				tenants := s.tenants(prefix, 4)
				if damaged >= 0 {
					_, err := s.Database().Collection("tenant_heads").UpdateByID(t.Context(), tenants[damaged], bson.M{"$set": bson.M{"seq": "five"}})
					require.NoError(t, err)
				}
				commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
					first, cursor, err := s.SeqReserve(ctx, tenant, 2, false, 0)
					if i == damaged {
						assert.Error(t, err)
						return
					}
					if assert.NoError(t, err) {
						assert.EqualValues(t, 4+i, first, tenant)
						assert.EqualValues(t, i, cursor, tenant)
					}
				})
				for i, tenant := range tenants {
					if i != damaged {
						require.EqualValues(t, 5+i, s.head(tenant).Seq, tenant)
					}
				}
				return mergedAll(commands, 4)
			})
		})
	}
}

// A copy of a tenant has the same cards with the same event ids.
func TestE3_AMergedRemovalTakesOnlyEachTenantsEvents(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	cardIDs := []string{"x", "y"}
	s.untilShared(func(prefix string) bool {
		tenants := s.tenants(prefix, 3)
		for _, tenant := range tenants {
			for _, id := range cardIDs {
				pending := bson.A{bson.M{"eid": id + "0"}, bson.M{"eid": id + "1"}, bson.M{"eid": id + "2"}}
				_, err := s.Database().Collection("cards").InsertOne(t.Context(), bson.M{"_id": tenant + "/" + id, "id": id, "pending": pending})
				require.NoError(t, err)
			}
		}
		commands := s.inCohort(tenants, func(ctx context.Context, i int, tenant string) {
			var relayed []*tracker.Card
			for _, id := range cardIDs {
				relayed = append(relayed, &tracker.Card{ID: id, Pending: []tracker.BoardEvent{{EID: fmt.Sprint(id, i)}}})
			}
			assert.NoError(t, s.CardPendingRemove(ctx, tenant, relayed))
		})
		for i, tenant := range tenants {
			cards, err := s.CardsGet(t.Context(), tenant, cardIDs)
			require.NoError(t, err)
			require.Len(t, cards, 2)
			for _, card := range cards {
				require.Len(t, card.Pending, 2)
				require.NotContains(t, card.Pending, tracker.BoardEvent{EID: fmt.Sprint(card.ID, i)})
			}
		}
		return mergedAll(commands, 6)
	})
}

func TestT4_ACohortLiftsTheHeadsThatAreBehind(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	cases := []struct {
		coll, key   string
		doc         bson.M
		seq, number int64
	}{
		{"board_events", "000000000003", bson.M{"seq": 3}, 3, 0},
		{"board_events", "000000000004", bson.M{"seq": 4}, 4, 0},
		{"trigger_effects", "000000000004|s", bson.M{}, 4, 0},
		{"trigger_subscriptions", "s", bson.M{"active_from_seq": 3}, 3, 0},
		{"trigger_subscriptions", "s", bson.M{"active_from_seq": 4}, 4, 0},
		{"trigger_subscriptions", "s", bson.M{"guard": bson.M{"from_seq": 5}}, 5, 0},
		{"trigger_subscriptions", "s", bson.M{"schedule": bson.M{"last_seq": 6}}, 6, 0},
		{"projections", "p", bson.M{"active_from_seq": 7}, 7, 0},
		{"cards", "numbered", bson.M{"number": 1}, 3, 1},
	}
	s.untilShared(func(prefix string) bool {
		var tenants []string
		for i, c := range cases {
			tenant := s.tenant(fmt.Sprintf("%s-%d", prefix, i))
			c.doc["_id"] = tenant + "/" + c.key
			c.doc["tenant_id"] = tenant
			_, err := s.Database().Collection(c.coll).InsertOne(t.Context(), c.doc)
			require.NoError(t, err)
			tenants = append(tenants, tenant)
		}
		lift := func(ctx context.Context, i int, tenant string) {
			lifted, err := s.HeadLift(ctx, tenant)
			if assert.NoError(t, err) {
				assert.Equal(t, cases[i].seq, lifted.To, tenant)
			}
		}
		s.inCohort(tenants, lift)
		for i, tenant := range tenants {
			require.Equal(t, cases[i].seq, s.head(tenant).Seq, tenant)
			require.Equal(t, cases[i].number, s.head(tenant).CardNumber, tenant)
		}
		return len(s.inCohort(tenants, lift)) == 2 // now all heads are sound
	})
}
