package customevents

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// commandCounts counts commands by name and collection. A bulkWrite has no collection.
type commandCounts struct {
	mu     sync.Mutex
	byKind map[string]int
}

// countedStore returns another connection to a store's database, whose commands are counted.
func countedStore(t *testing.T, of *boardmongo.Store) (*boardmongo.Store, *commandCounts) {
	t.Helper()
	counts := &commandCounts{byKind: make(map[string]int)}
	monitor := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		coll, _ := e.Command.Lookup(e.CommandName).StringValueOK()
		counts.mu.Lock()
		defer counts.mu.Unlock()
		counts.byKind[strings.TrimSpace(e.CommandName+" "+coll)]++
	}}
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: of.Database().Name(), Monitor: monitor, Quiet: true})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, store.Close(context.Background())) })
	counts.take()
	return store, counts
}

// take returns the counts, and starts over.
func (c *commandCounts) take() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := maps.Clone(c.byKind)
	clear(c.byKind)
	return taken
}

// addTenants creates tenants that have the board work.
func addTenants(t *testing.T, store *boardmongo.Store, ids ...string) {
	t.Helper()
	var saves sync.WaitGroup
	for _, id := range ids {
		saves.Go(func() {
			assert.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
			work := tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "done"}}}
			assert.NoError(t, store.Boards().Save(t.Context(), &tracker.Board{TenantID: id, ID: "work", Revision: 1, BoardSpec: work}))
		})
	}
	saves.Wait()
}

func numberedTenants(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprintf("t%03d", i))
	}
	return ids
}

// startReader starts only the outboxes' reader of an engine.
func startReader(t *testing.T, e *engine.Engine) (stop func()) {
	t.Helper()
	require.NoError(t, e.EventOutbox.Start(t.Context()))
	t.Cleanup(e.EventOutbox.Stop)
	return e.EventOutbox.Stop
}

// insertForEach inserts the same change of one card for each tenant.
func (c changes) insertForEach(tenantIDs []string, version int, fields bson.M) {
	c.tb.Helper()
	var docs []bson.M
	for _, id := range tenantIDs {
		docs = append(docs, ofTenant(id, changeDoc("a", version, fields)))
	}
	c.insert(docs...)
}

// cohortLog is a store that records the cohorts in which cards are read.
type cohortLog struct {
	*boardmongo.Store
	mu      sync.Mutex
	cohorts []*batch.Cohort
}

func (s *cohortLog) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	s.mu.Lock()
	if cohort := batch.CohortOf(ctx); !slices.Contains(s.cohorts, cohort) {
		s.cohorts = append(s.cohorts, cohort)
	}
	s.mu.Unlock()
	return s.Store.CardsGet(ctx, tenantID, ids)
}

// A slow machine only adds commands, as a cohort stops waiting for a member. So the test repeats its poll until each step
// is one command. It isn't parallel, because other tests would keep the members from the processor.
func TestCommandsOfAPollOfManyTenants(t *testing.T) {
	plain := testdb.Store(t)
	tenants := numberedTenants(20)
	addTenants(t, plain, tenants...)
	counted, counts := countedStore(t, plain)
	store := &cohortLog{Store: counted}
	e := engine.New(engine.Params{Store: store, Name: "one"})
	outbox := changesOf(t, plain)
	version := 0
	poll := func(fields bson.M) map[string]int {
		version++
		outbox.insertForEach(tenants, version, fields)
		counts.take()
		store.cohorts = nil
		stop := startReader(t, e)
		outbox.await(0, bson.M{})
		stop()
		require.NotEmpty(t, store.cohorts)
		require.Less(t, len(store.cohorts), len(tenants), "the tenants of a poll share a cohort")
		return counts.take()
	}
	poll(placed("create", "todo"))
	// The two aggregations read the page and count the cards' waiting changes.
	want := map[string]int{"aggregate card_outbox": 2, "find tenants": 1, "find cards": 1, "find boards": 1, "delete card_outbox": 1}
	wait.Until(t, "a poll with one command for each step", func() bool {
		sent := poll(bson.M{"move": []string{"todo", "done"}[version%2]})
		t.Log(sent)
		for step, n := range want {
			if sent[step] != n {
				return false
			}
		}
		return len(store.cohorts) == 1 && sent["aggregate event_outbox"] <= 3 // a tenant that is done causes no poll
	})
}

// A slow machine only adds commands, so the test imports further cards until an import stays within the limit.
// It isn't parallel, because other tests would keep the cohort's members from the processor.
func TestCommandsOfAnImport(t *testing.T) {
	const cards = 300
	plain := testdb.Store(t)
	addTenants(t, plain, tenant)
	outbox := changesOf(t, plain)
	store, counts := countedStore(t, plain)
	e := engine.New(engine.Params{Store: store, Name: "one"})
	imported := 0
	wait.Until(t, "an import with at most one command for each card", func() bool {
		var docs []bson.M
		for i := range cards {
			docs = append(docs, changeDoc(imported+i, 1, placed("import", "todo")))
		}
		imported += cards
		outbox.insert(docs...)
		stop := startReader(t, e)
		outbox.await(0, bson.M{})
		stop()
		sent := counts.take()
		t.Log(sent)
		total := 0
		for _, n := range sent {
			total += n
		}
		return total <= cards
	})
}

// hungWrites is a store on which the cards of the tenant hung are never written.
type hungWrites struct {
	*boardmongo.Store
	hung atomic.Bool
}

func (s *hungWrites) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	if ws[0].Next.TenantID == "hung" {
		s.hung.Store(true)
		<-ctx.Done()
	}
	return s.Store.CardsWrite(ctx, ws...)
}

func TestT6_ATenantWhoseWritesHangHoldsUpNoOtherOfItsPoll(t *testing.T) {
	t.Parallel()
	store := &hungWrites{Store: testdb.Store(t)}
	tenants := []string{"a", "hung", "z"}
	addTenants(t, store.Store, tenants...)
	outbox := changesOf(t, store.Store)
	outbox.insertForEach(tenants, 1, placed("create", "todo"))
	startReader(t, engine.New(engine.Params{Store: store, Name: "one"}))
	outbox.await(1, bson.M{})
	wait.Until(t, "the write hangs", store.hung.Load)
	outbox.await(1, bson.M{"tenant_id": "hung", "_waiting": nil}) // its first attempt has not ended
}

func TestT6_ALockedDocumentHoldsUpNoOtherTenantsDeletion(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	tenants := []string{"a", "b", "z"}
	addTenants(t, store, tenants...)
	outbox := changesOf(t, store)
	outbox.insertForEach(tenants, 1, placed("create", "todo"))
	session, err := store.Database().Client().StartSession()
	require.NoError(t, err)
	defer session.EndSession(t.Context())
	_, err = session.WithTransaction(t.Context(), func(ctx context.Context) (any, error) {
		_, err := outbox.coll.UpdateOne(ctx, bson.M{"tenant_id": "a"}, bson.M{"$set": bson.M{"__v": 1}})
		startReader(t, engine.New(engine.Params{Store: store, Name: "one"}))
		outbox.await(0, bson.M{"tenant_id": bson.M{"$ne": "a"}})
		return nil, err
	})
	require.NoError(t, err)
	outbox.await(0, bson.M{})
}

// endlessBacklog is a store on which the documents of the tenant flood are applied, but stay.
type endlessBacklog struct{ *boardmongo.Store }

func (s endlessBacklog) CardOutboxDelete(ctx context.Context, entries []cardoutbox.Entry) (int, error) {
	if len(entries) > 0 && entries[0].TenantID == "flood" {
		return len(entries), nil
	}
	return s.Store.CardOutboxDelete(ctx, entries)
}

func TestT6_ABacklogHoldsUpNoOtherTenantOfItsPoll(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	addTenants(t, store, "a", "flood", "z")
	outbox := changesOf(t, store)
	var docs []bson.M
	for i := range 2 * cardoutbox.PageUnits {
		docs = append(docs, ofTenant("flood", changeDoc(i, 1, placed("create", "todo"))))
	}
	outbox.insert(docs...)
	outbox.insertForEach([]string{"a", "z"}, 1, placed("create", "todo"))
	startReader(t, engine.New(engine.Params{Store: endlessBacklog{store}, Name: "one"}))
	outbox.await(0, bson.M{"tenant_id": bson.M{"$ne": "flood"}})
}

// onePoll is a store whose reader polls only once until more is closed. It records the tenants whose changes it reads.
type onePoll struct {
	*boardmongo.Store
	more    chan struct{}
	polled  atomic.Bool
	tenants sync.Map
}

func (s *onePoll) OutboxesDue(ctx context.Context) (cardoutbox.Due, error) {
	if s.polled.Swap(true) {
		select {
		case <-s.more:
		case <-ctx.Done():
		}
	}
	return s.Store.OutboxesDue(ctx)
}

func (s *onePoll) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	s.tenants.Store(tenantID, true)
	return s.Store.CardsGet(ctx, tenantID, ids)
}

func TestABacklogIsLeftToEachTenantsPreferredReplicaUnlessThatIsDead(t *testing.T) {
	t.Parallel()
	store := &onePoll{Store: testdb.Store(t), more: make(chan struct{})}
	tenants := numberedTenants(cardoutbox.PageUnits)
	addTenants(t, store.Store, tenants...)
	require.NoError(t, store.Replicas().Save(t.Context(), &trigger.Replica{Name: "dead", Revision: 1, At: store.Now()}))
	e := engine.New(engine.Params{Store: store, Name: "one"})
	require.NoError(t, e.Members.Beat(t.Context()))
	var own []string
	for _, id := range tenants {
		if e.Members.Prefers(id) {
			own = append(own, id)
		}
	}
	require.Less(t, len(own), len(tenants))
	outbox := changesOf(t, store.Store)
	outbox.insertForEach(tenants, 1, placed("create", "todo"))
	startReader(t, e)
	outbox.await(0, bson.M{"tenant_id": bson.M{"$in": own}})
	for id := range store.tenants.Range {
		assert.Contains(t, own, id)
	}

	var docs []bson.M
	orphan := tenants[slices.IndexFunc(tenants, func(id string) bool { return !e.Members.Prefers(id) })]
	for key := range cardoutbox.PageUnits { // its page stays full
		docs = append(docs, ofTenant(orphan, changeDoc(key, 1, placed("create", "todo"))))
	}
	outbox.insert(docs...)
	close(store.more)
	outbox.await(0, bson.M{})
}
