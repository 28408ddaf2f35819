package engine_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sizedStore shows how much the engine reads and writes at once. Each function may be nil.
type sizedStore struct {
	trigger.Store
	onNow    func()
	onEvents func(n int)
	onCards  func(n int)
	onRows   func(n int)
	onInsert func(tenantID string, n int)
}

func (s *sizedStore) Now() time.Time {
	if s.onNow != nil {
		s.onNow()
	}
	return s.Store.Now()
}

func (s *sizedStore) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	events, err := s.Store.EventList(ctx, tenantID, after, upTo)
	if s.onEvents != nil {
		s.onEvents(len(events))
	}
	return events, err
}

func (s *sizedStore) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	cards, err := s.Store.CardsGet(ctx, tenantID, ids)
	if s.onCards != nil {
		s.onCards(len(cards))
	}
	return cards, err
}

func (s *sizedStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectList(ctx, q)
	if s.onRows != nil {
		s.onRows(len(rows))
	}
	return rows, err
}

func (s *sizedStore) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	if s.onInsert != nil {
		s.onInsert(tenantID, len(rows))
	}
	return s.Store.EffectMaterialize(ctx, tenantID, rows)
}

// sizedReplica is a replica on a sizedStore.
type sizedReplica struct {
	*enginetest.Replica
	store *sizedStore
}

func newSizedReplica(launch enginetest.LauncherFunc) sizedReplica {
	store := &sizedStore{Store: boardmem.New()}
	return sizedReplica{enginetest.NewReplica(store, "r1", launch), store}
}

func withSizedReplica(t *testing.T, test func(t *testing.T, r sizedReplica)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newSizedReplica(enginetest.AcceptsAll)) })
}

// backlog gives a tenant some triggers, and new cards that each of them matches.
func (r sizedReplica) backlog(t *testing.T, tenantID string, triggers, cards, bodyBytes int, with ...func(*trigger.Subscription)) {
	t.Helper()
	r.Bot(t, tenantID, "bot")
	for i := range triggers {
		r.Subscribe(t, tenantID, fmt.Sprint("s", i), "bot", "bug", with...)
	}
	body := strings.Repeat("x", bodyBytes)
	for i := range cards {
		r.Change(t, tenantID, fmt.Sprint("c", i), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "A card", Body: body, Labels: []string{"bug"}},
				&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, ToColumn: "open"}, nil
		})
	}
}

// batches drains a tenant, and returns the number of events in each batch.
func (r sizedReplica) batches(t *testing.T, tenantID string) (sizes []int64) {
	t.Helper()
	for more := true; more; {
		before := r.Tail.Drained()
		drained, err := r.Tail.Drain(t.Context(), tenantID)
		require.NoError(t, err)
		sizes = append(sizes, r.Tail.Drained()-before)
		more = drained.More
	}
	return sizes
}

func TestT6_ABatchEndsAfterSomeRows(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		const triggers, cards, perMinute = 100, 30, 23
		r.backlog(t, "acme", triggers, cards, 0, func(s *trigger.Subscription) { s.MaxPerMinute = new(perMinute) })
		require.Equal(t, []int64{20, 10}, r.batches(t, "acme"))

		rows, err := r.Store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 10_000})
		require.NoError(t, err)
		require.Len(t, rows, triggers*cards)
		for i := range rows {
			require.Equal(t, rows[i].EventSeq > perMinute, rows[i].State == trigger.StateHeld, "the storm guard counts across the cut: %s", rows[i].ID)
		}
	})
}

func TestT6_ABatchTakesOneWholeEventInSeveralInserts(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		r.backlog(t, "acme", 80, 2, tracker.BodyMaxBytes) // each row has 64 KiB of the body
		var inserts []int
		r.store.onInsert = func(_ string, n int) { inserts = append(inserts, n) }
		require.Equal(t, []int64{1, 1}, r.batches(t, "acme"))
		require.Equal(t, []int{32, 32, 16, 32, 32, 16}, inserts)
	})
}

func TestT6_ABatchReadsAFewMegabytes(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		r.backlog(t, "acme", 0, 100, 64<<10)
		var reads []int
		r.store.onEvents = func(n int) { reads = append(reads, n) }
		require.Equal(t, []int64{64, 36}, r.batches(t, "acme"))
		require.Equal(t, []int{64, 36}, reads)
	})
}

func TestT6_ABatchEndsAfterASecondOfMatching(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		r.backlog(t, "acme", 1, 5, 0)
		r.store.onNow = func() { time.Sleep(600 * time.Millisecond) } // once for each row
		require.Equal(t, []int64{2, 2, 1}, r.batches(t, "acme"))
	})
}

// Idle timers get their rows after the matching, and the review reads the rows of other timers.
func TestT6_ABatchLeavesRoomForTimers(t *testing.T) {
	t.Parallel()
	for name, timer := range map[string]func(*trigger.Subscription){
		"idle": func(s *trigger.Subscription) { s.Idle = "1h" },
		"for":  func(s *trigger.Subscription) { s.For = "1h" },
	} {
		t.Run(name, func(t *testing.T) {
			withSizedReplica(t, func(t *testing.T, r sizedReplica) {
				r.backlog(t, "acme", 100, 0, 0, timer)
				for i := range 45 {
					r.CreateCard(t, "acme", fmt.Sprint("c", i))
				}
				require.LessOrEqual(t, r.batches(t, "acme")[0], map[string]int64{"idle": 30, "for": 41}[name])
			})
		})
	}
}

func TestT6_FewBatchesAreLargeAndSmallOnesDoNotWait(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		const large = 6
		for i := range large {
			r.backlog(t, fmt.Sprint("large", i), 300, 1, 0)
		}
		r.backlog(t, "small", 10, 30, 0)
		var inserting atomic.Int64
		resume := make(chan struct{})
		r.store.onInsert = func(tenantID string, _ int) {
			if tenantID != "small" {
				inserting.Add(1)
				<-resume
			}
		}
		var drains sync.WaitGroup
		for i := range large {
			drains.Go(func() {
				_, err := r.Tail.Drain(t.Context(), fmt.Sprint("large", i))
				assert.NoError(t, err)
			})
		}
		synctest.Wait()
		assert.EqualValues(t, 4, inserting.Load())
		assert.Equal(t, []int64{9, 13, 8}, r.batches(t, "small"))

		close(resume)
		drains.Wait()
		require.EqualValues(t, large*300+10*30, r.Tail.Rows())
	})
}

func TestT6_MostBatchesOfACohortAreTiny(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		const tenants, triggers = 70, 20
		for i := range tenants {
			r.backlog(t, fmt.Sprint("small", i), triggers, 1, 0)
		}
		r.backlog(t, "tiny", 2, 3, 0)
		var inserting atomic.Int64
		resume := make(chan struct{})
		r.store.onInsert = func(tenantID string, _ int) {
			if tenantID != "tiny" {
				inserting.Add(1)
				<-resume
			}
		}
		var drains sync.WaitGroup
		for i := range tenants {
			drains.Go(func() {
				_, err := r.Tail.Drain(t.Context(), fmt.Sprint("small", i))
				assert.NoError(t, err)
			})
		}
		synctest.Wait()
		assert.EqualValues(t, 64, inserting.Load())
		assert.Equal(t, []int64{2, 1}, r.batches(t, "tiny"))

		close(resume)
		drains.Wait()
		require.EqualValues(t, tenants*triggers+2*3, r.Tail.Rows())
	})
}

// The review reads all unfinished rows of its cards, also those of triggers that it doesn't concern.
func TestT6_AReviewHoldsAFewMegabytesOfRows(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		const triggers, cards = 100, 80
		r.backlog(t, "acme", triggers, cards, 0)
		r.batches(t, "acme")
		q := trigger.EffectQuery{TenantID: "acme", States: rows.Unfinished}
		for i := range cards {
			q.CardIDs = append(q.CardIDs, fmt.Sprint("c", i))
		}
		unreviewed, peak := 0, 0
		r.store.onRows = func(n int) {
			unreviewed += n
			peak = max(peak, unreviewed)
		}
		end := new(trigger.EndDueTimerStep(r.Store.Now()))
		require.NoError(t, rows.UpdateEach(t.Context(), r.store, q, func(_ *trigger.Effect, ofCard []trigger.Effect) *trigger.Step {
			unreviewed = 0
			require.Len(t, ofCard, triggers)
			return end
		}))
		assert.Less(t, peak, triggers*cards*2/3)
		left, err := rows.ByCard(t.Context(), r.Store, q)
		require.NoError(t, err)
		assert.Empty(t, left)
	})
}

func TestT6_AClaimKeepsAFewMegabytesOfCards(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const cards = 20
		var launches atomic.Int64
		r := newSizedReplica(func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launches.Add(1)
			return trigger.Launched{}, nil
		})
		r.backlog(t, "acme", 1, cards, tracker.BodyMaxBytes)
		r.Drain(t, "acme")
		r.store.onCards = func(n int) { assert.LessOrEqual(t, n, 8) }
		r.StartCore(t)
		enginetest.Pass(time.Minute)
		require.EqualValues(t, cards, launches.Load())
	})
}

func TestT6_ABackfillReadsAFewMegabytesOfCards(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		const cards = 40
		r.backlog(t, "acme", 0, cards, tracker.BodyMaxBytes)
		r.Drain(t, "acme")
		r.Subscribe(t, "acme", "timer", "bot", "bug", func(s *trigger.Subscription) {
			s.For = "1h"
			s.Edited(r.Store.Now())
			s.Revision = 1
		})
		r.store.onCards = func(n int) { assert.LessOrEqual(t, n, 16) }
		stop := r.StartScheduler(t)
		enginetest.Pass(time.Minute)
		stop()
		r.store.onCards = nil
		r.Drain(t, "acme")
		require.Len(t, r.Rows(t, "acme"), cards)
	})
}

func TestT6_ARecheckHoldsOnePageOfRows(t *testing.T) {
	withSizedReplica(t, func(t *testing.T, r sizedReplica) {
		rows := make([]trigger.Effect, 600)
		for i := range rows {
			rows[i] = enginetest.LaneRow(i+1, trigger.StateWaiting, trigger.LaneActions, r.Store.Now())
		}
		_, err := r.Store.EffectMaterialize(t.Context(), enginetest.Tenant, rows)
		require.NoError(t, err)
		rechecked := func() int {
			due, err := r.store.EffectsUnannounced(t.Context(), r.Store.Now().Add(time.Hour), 1000)
			require.NoError(t, err)
			return len(due)
		}
		var atEachRead []int
		r.store.onRows = func(int) { atEachRead = append(atEachRead, rechecked()) }
		key := trigger.SubscriptionKey{TenantID: enginetest.Tenant, SubscriptionID: rows[0].SubscriptionID}
		require.NoError(t, waiting.Recheck(t.Context(), r.Store, key, nil))
		require.Equal(t, []int{0, 500}, atEachRead)
		require.Equal(t, len(rows), rechecked())
	})
}
