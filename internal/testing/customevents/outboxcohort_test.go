package customevents

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// backlogCards is the number of each tenant's cards. It divides a read, so that no read ends within a tenant.
const backlogCards = 4

// applyBacklog lets a reader apply the same change of each tenant's cards.
func applyBacklog(t *testing.T, e *engine.Engine, outbox changes, tenantIDs []string, version int, fields bson.M) {
	t.Helper()
	var docs []bson.M
	for _, id := range tenantIDs {
		for card := range backlogCards {
			docs = append(docs, ofTenant(id, changeDoc(card, version, fields)))
		}
	}
	outbox.insert(docs...)
	stop := startReader(t, e)
	outbox.await(0, bson.M{})
	stop()
}

// A slow machine only adds commands, so the test repeats its backlog until each step is one command.
// It isn't parallel, because other tests would keep the cohort's members from the processor, above all with the race detector.
func TestCommandsOfABacklogOfManyTenants(t *testing.T) {
	plain := testdb.Store(t)
	tenants := numberedTenants(45) // their changes need two reads
	addTenants(t, plain, tenants...)
	counted, counts := countedStore(t, plain)
	store := &cohortLog{Store: counted}
	e := engine.New(engine.Params{Store: store, Name: "one"})
	outbox := changesOf(t, plain)
	version := 1
	applyBacklog(t, e, outbox, tenants, version, placed("create", "todo"))
	require.Len(t, store.cohorts, 2, "the first cohort has one read")
	wait.Until(t, "a backlog with one command for each step", func() bool {
		version++
		counts.take()
		applyBacklog(t, e, outbox, tenants, version, bson.M{"move": []string{"done", "todo"}[version%2]})
		sent := counts.take()
		t.Log(sent)
		return sent["find tenants"] == 1 && sent["find cards"] == 1 && sent["find boards"] == 1 && sent["delete card_outbox"] == 1
	})
}

// concurrentWrites is a store that records the most cards that were being written at once.
type concurrentWrites struct {
	*boardmongo.Store
	mu            sync.Mutex
	writing, peak int
}

func (s *concurrentWrites) add(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writing += n
	s.peak = max(s.peak, s.writing)
}

func (s *concurrentWrites) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	s.add(len(ws))
	defer s.add(-len(ws))
	return s.Store.CardsWrite(ctx, ws...)
}

func TestE9_FewLargeCardsAreChangedAtOnce(t *testing.T) {
	t.Parallel()
	store := &concurrentWrites{Store: testdb.Store(t)}
	tenants := numberedTenants(45)
	addTenants(t, store.Store, tenants...)
	e := engine.New(engine.Params{Store: store, Name: "one"})
	outbox := changesOf(t, store.Store)
	applyBacklog(t, e, outbox, tenants, 1, bson.M{"create": bson.M{"board": "work", "column": "todo", "body": strings.Repeat("x", 17<<10)}})
	applyBacklog(t, e, outbox, tenants, 2, bson.M{"move": "done"})

	assert.LessOrEqual(t, store.peak, 32*mib/tracker.BodyMaxBytes)
	moved, err := store.Database().Collection("cards").CountDocuments(t.Context(), bson.M{"column_id": "done", "version": 2, "rev": 2})
	require.NoError(t, err)
	assert.EqualValues(t, len(tenants)*backlogCards, moved)
}
