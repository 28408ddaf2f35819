package boardmongo_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharing is a store on which a test can make calls share a command.
type sharing struct {
	*boardmongo.Store
	t    *testing.T
	hold atomic.Pointer[func()] // is called before the next command

	mu     sync.Mutex
	latest []bson.Raw // the commands since together began
}

func newSharing(t *testing.T) *sharing {
	t.Helper()
	s := &sharing{t: t}
	monitor := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		s.mu.Lock()
		s.latest = append(s.latest, e.Command)
		s.mu.Unlock()
		if f := s.hold.Swap(nil); f != nil {
			(*f)()
		}
	}}
	var err error
	s.Store, err = boardmongo.Connect(t.Context(), boardmongo.Params{
		URI: testdb.URI(t), Database: testdb.Store(t).Database().Name(), Timeout: time.Minute, Monitor: monitor,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close(context.Background())) })
	return s
}

// together starts the calls, in their order, while the command of first is in flight. wait waits for them.
func (s *sharing) together(first func(), calls ...func()) (wait func()) {
	var wg sync.WaitGroup
	s.mu.Lock()
	s.latest = nil
	s.mu.Unlock()
	s.hold.Store(new(func() {
		for _, call := range calls {
			wg.Go(call)
			time.Sleep(time.Millisecond) // if this is too short, the test repeats its round
		}
	}))
	first()
	return wg.Wait
}

// sent reports whether a command since together had n elements at the path.
func (s *sharing) sent(n int, path ...string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, command := range s.latest {
		list, _ := command.Lookup(path...).ArrayOK()
		if values, _ := list.Values(); len(values) == n {
			return true
		}
	}
	return false
}

// untilShared runs rounds until one reports that its calls shared a command, which depends on scheduling.
// Each round gets a prefix for its tenants.
func (s *sharing) untilShared(round func(prefix string) bool) {
	s.t.Helper()
	for i := range 200 {
		if round(fmt.Sprintf("r%d", i)) || s.t.Failed() {
			return
		}
	}
	s.t.Fatal("the calls never shared a command")
}

func (s *sharing) needBulkWrite() {
	if !s.HasBulkWrite() {
		s.t.Skip("writes share commands from MongoDB 8.0")
	}
}

func (s *sharing) anyWrite() {
	_, err := s.HeadUpdate(s.t.Context(), &trigger.Head{TenantID: "nobody"}, &trigger.Head{}, 0)
	assert.NoError(s.t, err)
}

// tenant creates a tenant with the card "c" at rev 1, and a head at seq 3 whose seq the store can guess.
func (s *sharing) tenant(id string) string {
	s.t.Helper()
	_, err := s.HeadLift(s.t.Context(), id)
	require.NoError(s.t, err)
	for range 3 {
		_, err := s.SeqAllocate(s.t.Context(), id, 1, false)
		require.NoError(s.t, err)
	}
	require.NoError(s.t, s.writeCard(s.t.Context(), id, 0))
	return id
}

func (s *sharing) writeCard(ctx context.Context, tenant string, prev int64) error {
	card := &tracker.Card{TenantID: tenant, ID: "c", Incarnation: "i", Rev: prev + 1, LastWrite: tracker.NewBoardEID()}
	return s.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: "i", PrevRev: prev, Next: card})[0]
}

func (s *sharing) moveCursor(ctx context.Context, tenant string, from int64) (bool, error) {
	return s.HeadUpdate(ctx, &trigger.Head{TenantID: tenant, Cursor: from}, &trigger.Head{Cursor: from + 1}, 0)
}

func (s *sharing) insertEvents(tenant string, seqs ...int64) error {
	var events []trigger.Event
	for _, seq := range seqs {
		e := trigger.VoidEvent(tenant, seq)
		e.EID = tracker.NewBoardEID()
		events = append(events, e)
	}
	return s.EventInsertMany(s.t.Context(), tenant, events)
}

func claimedRow(tenant string, seq int64, claim string) trigger.Effect {
	return trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(tenant, seq), "s"), TenantID: tenant, Kind: trigger.KindLaunch, Lane: "bot:b", State: trigger.StateClaimed, ClaimID: claim,
	}
}

// succeeding returns one write of each shared kind for a new tenant. Each asserts its exact result.
func (s *sharing) succeeding(tenant string) []func() {
	t, ctx := s.t, s.t.Context()
	s.tenant(tenant)
	ended := trigger.AuditEntry{TenantID: tenant, ID: "ended", Revision: 1, At: s.Now()}
	require.NoError(t, s.Audit().Save(ctx, &ended))
	ended.Revision = 2
	ended.Changes = []trigger.Change{{Kind: "bot", ID: "$b"}}
	return []func(){
		func() { assert.NoError(t, s.writeCard(ctx, tenant, 1)) },
		func() { assert.NoError(t, s.insertEvents(tenant, 1)) },
		func() { assert.NoError(t, s.Audit().Save(ctx, &ended)) },
		func() {
			assert.NoError(t, s.Audit().Save(ctx, &trigger.AuditEntry{TenantID: tenant, ID: "begun", Revision: 1, At: s.Now()}))
		},
		func() {
			seq, err := s.SeqAllocate(ctx, tenant, 2, false)
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			assert.EqualValues(t, 4, seq)
		},
		func() {
			moved, err := s.moveCursor(ctx, tenant, 0)
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			assert.True(t, moved)
		},
		func() {
			refs, err := s.EffectMaterialize(ctx, tenant, []trigger.Effect{claimedRow(tenant, 1, "mine")})
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			assert.Len(t, refs, 1)
		},
	}
}

func TestE1_SharedWritesHaveTheirOwnResults(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		stale := s.tenant(prefix + "stale")
		calls := append(s.succeeding(prefix+"a"),
			func() { assert.ErrorIs(t, s.writeCard(ctx, stale, 7), tracker.ErrConflict) },
			func() {
				moved, err := s.moveCursor(ctx, stale, 1)
				assert.False(t, moved)
				assert.NoError(t, err)
			})
		s.together(s.anyWrite, calls...)()
		return s.sent(len(calls), "ops")
	})
}

// A duplicate key is the result of one call. Its later events are not inserted, and its later rows are.
func TestE2_DuplicateKeyInASharedCommand(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		twice := prefix + "events"
		require.NoError(t, s.insertEvents(twice, 2))
		calls := append(s.succeeding(prefix+"a"), func() { assert.ErrorIs(t, s.insertEvents(twice, 1, 2, 3), trigger.ErrEventExists) })
		s.together(s.anyWrite, calls...)()
		events, err := s.EventRefs(ctx, twice, 0, 9, 9)
		require.NoError(t, err)
		require.Len(t, events, 2)
		return s.sent(len(calls)+2, "ops")
	})
	s.untilShared(func(prefix string) bool {
		twice := prefix + "rows"
		_, err := s.EffectMaterialize(ctx, twice, []trigger.Effect{claimedRow(twice, 1, "other")})
		require.NoError(t, err)
		s.together(s.anyWrite, s.anyWrite, func() {
			refs, err := s.EffectMaterialize(ctx, twice, []trigger.Effect{claimedRow(twice, 1, "mine"), claimedRow(twice, 2, "mine")})
			if assert.NoError(t, err) && assert.Len(t, refs, 2) {
				assert.Equal(t, []string{"other", "mine"}, []string{refs[0].ClaimID, refs[1].ClaimID})
			}
		})()
		return s.sent(3, "ops")
	})
}

// Another client's transaction locks a document. The writes of other tenants succeed while it does, whether
// their statements came before or after the locked one, and none is reported as a conflict with itself.
func TestT6_LockedDocumentInASharedCommand(t *testing.T) {
	t.Parallel()
	for coll, key := range map[string]string{"cards": "/c", "tenant_heads": ""} {
		t.Run(coll, func(t *testing.T) {
			t.Parallel()
			s := newSharing(t)
			s.needBulkWrite()
			s.untilShared(func(prefix string) bool {
				locked, calls := s.tenant(prefix+"locked"), s.succeeding(prefix+"a")
				session, err := s.Database().Client().StartSession()
				require.NoError(t, err)
				defer session.EndSession(t.Context()) // aborts the transaction
				require.NoError(t, session.StartTransaction())
				_, err = s.Database().Collection(coll).UpdateByID(mongo.NewSessionContext(t.Context(), session), locked+key, bson.M{"$set": bson.M{"lock": 1}})
				require.NoError(t, err)

				ctx, cancel := context.WithCancel(t.Context())
				blocked := make(chan error, 1)
				calls = append(calls, func() {
					go func() {
						if coll == "cards" {
							blocked <- s.writeCard(ctx, locked, 1)
							return
						}
						_, err := s.moveCursor(ctx, locked, 0)
						blocked <- err
					}()
				})
				s.together(s.anyWrite, calls...)()
				cancel()
				require.ErrorIs(t, <-blocked, context.Canceled)
				return s.sent(len(calls), "ops")
			})
		})
	}
}

// A card whose pending events are no array rejects the write of an event.
func TestT6_FailingDocumentInASharedCommand(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		damaged := s.tenant(prefix + "damaged")
		_, err := s.Database().Collection("cards").UpdateByID(ctx, damaged+"/c", bson.M{"$set": bson.M{"pending": 1}})
		require.NoError(t, err)
		calls := append(s.succeeding(prefix+"a"), func() {
			next := &tracker.Card{TenantID: damaged, ID: "c", Incarnation: "i", Rev: 2}
			err := s.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Next: next, Event: &tracker.BoardEvent{}})[0]
			assert.ErrorContains(t, err, "pending")
		})
		s.together(s.anyWrite, calls...)()
		return s.sent(len(calls), "ops")
	})
}

// A resent write that finds a later version can't know whether its first attempt was applied. A conflict
// would make the caller apply its change twice.
func TestE1_ResentWriteIsNoConflict(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	tenant := s.tenant("acme")
	applied, err := s.ResendCardWrite(t.Context(), tenant, "c", 7)
	require.False(t, applied)
	require.Error(t, err)
	require.NotErrorIs(t, err, tracker.ErrConflict)
}

// The results of a shared command count only if they are durable, and the rest was certainly not applied.
func TestE3_SharedCommandWithAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	rejected := func(code int) map[int]mongo.WriteError { return map[int]mongo.WriteError{3: {Code: code}} }
	const unknown, duplicateKey, hostUnreachable = -1, 11000, 6
	for name, c := range map[string]struct {
		err    error
		router bool
		want   int
	}{
		"rejected":              {mongo.ClientBulkWriteException{WriteErrors: rejected(2)}, false, 3},
		"duplicate on a shard":  {mongo.ClientBulkWriteException{WriteErrors: rejected(duplicateKey)}, true, 3},
		"lost shard":            {mongo.ClientBulkWriteException{WriteErrors: rejected(hostUnreachable)}, true, unknown},
		"write concern":         {mongo.ClientBulkWriteException{WriteErrors: rejected(duplicateKey), WriteConcernErrors: []mongo.WriteConcernError{{Code: 64}}}, false, unknown},
		"step-down":             {mongo.ClientBulkWriteException{WriteError: &mongo.WriteError{Code: 11602}}, false, unknown},
		"lost response":         {context.DeadlineExceeded, false, unknown},
		"command not supported": {mongo.ClientBulkWriteException{WriteError: &mongo.WriteError{Code: 115}}, false, 0},
		"older feature version": {mongo.CommandError{Code: 115}, false, 0},
		"command not found":     {mongo.CommandError{Code: 59}, false, 0},
		"command interrupted":   {mongo.CommandError{Code: 11602}, false, unknown},
	} {
		stop, err := boardmongo.StoppedAt(c.err, c.router)
		if err != nil {
			stop = unknown
		}
		assert.Equal(t, c.want, stop, name)
	}
}

func TestT6_SharedReadsHaveTheirOwnResults(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	for _, tenant := range []string{"a", "a-b", "damaged"} {
		for _, name := range []string{"y", "x"} {
			require.NoError(t, s.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: tenant, ID: name + "~" + tenant, Revision: 1}))
		}
	}
	_, err := s.Database().Collection("trigger_subscriptions").UpdateByID(ctx, "damaged/x", bson.M{"$set": bson.M{"revision": "text"}})
	require.NoError(t, err)
	for _, c := range []struct {
		path  []string // of the tenants in the command
		names []string
		read  func(tenant string) (ids []string, err error)
	}{
		{[]string{"filter", "_id", "$in"}, []string{"x"}, func(tenant string) ([]string, error) {
			sub, err := s.Subscriptions().Get(ctx, tenant, "x")
			if err != nil {
				return nil, err
			}
			return []string{sub.ID}, nil
		}},
		{[]string{"filter", "$or"}, []string{"x", "y"}, func(tenant string) (ids []string, err error) {
			subs, err := s.Subscriptions().List(ctx, tenant)
			for _, sub := range subs {
				ids = append(ids, sub.ID)
			}
			return ids, err
		}},
		{[]string{"filter", "tenant_id", "$in"}, []string{"x", "y"}, func(tenant string) (ids []string, err error) {
			refs, err := s.SubscriptionRefs(ctx, tenant)
			for _, ref := range refs {
				ids = append(ids, ref.ID)
			}
			return ids, err
		}},
	} {
		own := func(tenant string) func() {
			return func() {
				var want []string
				for _, name := range c.names {
					want = append(want, name+"~"+tenant)
				}
				ids, err := c.read(tenant)
				assert.NoError(t, err) //nolint:testifylint // in another goroutine
				assert.Equal(t, want, ids)
			}
		}
		s.untilShared(func(string) bool {
			s.together(own("a"), own("a"), own("a-b"), own("a"),
				func() {
					ids, _ := c.read("nobody")
					assert.Empty(t, ids)
				},
				func() {
					_, err := c.read("damaged")
					assert.ErrorContains(t, err, "revision")
				})()
			return s.sent(4, c.path...)
		})
	}
}

// One statement settles rows of several tenants and claims, and compares each row with its own claim.
func TestW2_SettlesOfSeveralClaimsShareAStatement(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	for _, run := range []string{"", "$run"} {
		a, b := fmt.Sprint("a", len(run)), fmt.Sprint("b", len(run))
		rows := []trigger.Effect{claimedRow(a, 1, "one"), claimedRow(b, 1, "two"), claimedRow(a, 2, "two"), claimedRow(a, 3, "one")}
		var settles []trigger.Settle
		for i, row := range rows {
			_, err := s.EffectMaterialize(ctx, row.TenantID, rows[i:i+1])
			require.NoError(t, err)
			settles = append(settles, trigger.Settle{Fence: row.Fence(), At: s.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched})
			if run != "" {
				settles[i].RunID = run + row.ID
			}
		}
		settles[2].ClaimID = "one" // lost, but the claim of other rows
		settles[3].TenantID = b
		applied, err := s.EffectSettleMany(ctx, settles)
		require.NoError(t, err)
		require.Equal(t, []bool{true, true, false, false}, applied)
		require.True(t, s.sent(1, "updates"))
		for i, row := range rows {
			got, err := s.EffectGet(ctx, row.TenantID, row.ID)
			require.NoError(t, err)
			require.Equal(t, applied[i], got.State == trigger.StateDone)
			if applied[i] {
				require.Equal(t, settles[i].RunID, got.RunID)
			}
		}
	}
}

// Two stores allocate in turns, each often enough to guess the next seq.
func TestE5_WrongGuessOfASeqIsHarmless(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	other := openStoreAt(t, testdb.URI(t), s.Database().Name(), newCommands())
	tenant, next := s.tenant("acme"), int64(4)
	for _, store := range []*boardmongo.Store{s.Store, other, s.Store, other} {
		for n := 1; n <= 5; n++ {
			first, err := store.SeqAllocate(t.Context(), tenant, n, false)
			require.NoError(t, err)
			require.Equal(t, next, first)
			next += int64(n)
		}
	}
}

// Under load, a tenant's allocations overlap. A findAndModify for each would add to that load.
func TestOverlappingAllocationsShareCommands(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		tenant := s.tenant(prefix)
		firsts := make([]int64, 3)
		allocate := func(i int) func() {
			return func() {
				var err error
				firsts[i], err = s.SeqAllocate(t.Context(), tenant, 2, false)
				assert.NoError(t, err)
			}
		}
		s.together(allocate(0), allocate(1), allocate(2))()
		require.ElementsMatch(t, []int64{4, 6, 8}, firsts)
		return s.sent(2, "ops") && len(s.latest) == 2
	})
}

// Both allocations are applied before another tenant's locked head stalls their command.
func TestT6_ResentAllocationsLeaveNoHole(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	s.untilShared(func(prefix string) bool {
		locked, tenant := s.tenant(prefix+"locked"), s.tenant(prefix)
		session, err := s.Database().Client().StartSession()
		require.NoError(t, err)
		defer session.EndSession(t.Context())
		require.NoError(t, session.StartTransaction())
		_, err = s.Database().Collection("tenant_heads").UpdateByID(mongo.NewSessionContext(t.Context(), session), locked, bson.M{"$set": bson.M{"lock": 1}})
		require.NoError(t, err)

		firsts := make([]int64, 2)
		allocate := func(i int) func() {
			return func() {
				var err error
				firsts[i], err = s.SeqAllocate(t.Context(), tenant, 1, false)
				assert.NoError(t, err)
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		var blocked sync.WaitGroup
		s.together(s.anyWrite, allocate(0), allocate(1), func() { blocked.Go(func() { _, _ = s.moveCursor(ctx, locked, 0) }) })()
		cancel()
		blocked.Wait()
		require.ElementsMatch(t, []int64{4, 5}, firsts)
		return s.sent(3, "ops")
	})
}

func TestCardWriteSendsOnlyChangedFields(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	prev := &tracker.Card{TenantID: "acme", ID: "c", Incarnation: "i", Rev: 1, Title: "old", Body: "long", Labels: []string{"bug"}}
	require.NoError(t, s.CardsWrite(ctx, tracker.CardWrite{Next: prev})[0])
	next := &tracker.Card{TenantID: "acme", ID: "c", Incarnation: "i", Rev: 2, Title: "new", Body: "long", Assignees: []string{"mona"}}
	require.NoError(t, s.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Prev: prev, Next: next})[0])
	require.NotContains(t, s.latest[len(s.latest)-1].String(), "long")
	got, err := tracker.CardGet(ctx, s, "acme", "c")
	require.NoError(t, err)
	require.Equal(t, next, got)
}
