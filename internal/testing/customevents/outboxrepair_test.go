package customevents

import (
	"context"
	"errors"
	"html"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// uncountable is a store on which each count of changes fails.
type uncountable struct {
	*boardmongo.Store
	backlogs, cards atomic.Int32
}

func (s *uncountable) CardOutboxCount(context.Context, string) (int, error) {
	s.backlogs.Add(1)
	return 0, context.DeadlineExceeded
}

func (s *uncountable) CardOutboxCounts(context.Context, string, []string) (map[string]int, error) {
	s.cards.Add(1)
	return nil, context.DeadlineExceeded
}

func TestE9_ChangesApplyInOrderThoughCountsFail(t *testing.T) {
	t.Parallel()
	store := &uncountable{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	r.stop()
	outbox := changesOf(t, store.Store)
	outbox.insert(changeDoc("a", 3, placed("import", "todo")), changeDoc("a", 2, nil), changeDoc("a", 1, placed("create", "todo")))
	r = r.another("two")
	outbox.await(0, bson.M{})
	assert.Equal(t, []int{1, 2, 3}, r.versions("a"))
	assert.Positive(t, store.backlogs.Load())
	assert.Positive(t, store.cards.Load())
}

// unprivileged is a store that can't create indexes until it is allowed to.
type unprivileged struct {
	*boardmongo.Store
	allowed atomic.Bool
	refused atomic.Int32
}

func (s *unprivileged) OutboxIndexesRestore(ctx context.Context) ([]string, error) {
	if s.allowed.Load() {
		return s.Store.OutboxIndexesRestore(ctx)
	}
	if s.refused.Add(1) == 1 {
		panic("the first attempt")
	}
	return nil, errors.New("not authorized")
}

func TestDroppedIndexesOfTheOutboxesAreNamedAndRestored(t *testing.T) {
	t.Parallel()
	store := &unprivileged{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	outbox := changesOf(t, store.Store)
	require.NoError(t, outbox.coll.Indexes().DropAll(t.Context()))
	require.NoError(t, store.Database().Collection("event_outbox").Drop(t.Context()))
	outbox.insert(changeDoc("a", 1, placed("create", "todo")))
	insertOutbox(t, store.Store, failure(1, 1))
	wait.Until(t, "two attempts to restore the indexes", func() bool { return store.refused.Load() >= 2 })
	for _, shown := range []string{r.call(http.StatusOK, "GET "+home+"/status", ""), r.call(http.StatusOK, "GET /v1/status", ""), r.attention(r.admin)} {
		for _, want := range []string{"rejected_tenant", "rejected_waiting_tenant", "tenant_key_version", "triggerd schema apply"} {
			assert.Contains(t, shown, want)
		}
	}

	store.allowed.Store(true)
	outbox.await(0, bson.M{})
	awaitOutbox(t, store.Store)
	assert.Equal(t, []int{1}, r.versions("a"))
	assert.NotContains(t, r.call(http.StatusOK, "GET "+home+"/status", ""), string(ops.TroubleOutboxIndex))
}

func TestE9_TheAdviceForAStuckChangeLosesNoLaunch(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	outbox := changesOf(t, store)
	outbox.insert(
		changeDoc(7, 1, placed("create", "todo")), changeDoc(7, 3, bson.M{"move": "ready"}),
		changeDoc("bad", 1, placed("create", "todo")), changeDoc("bad", 2, bson.M{"due": "soon"}), changeDoc("bad", 3, bson.M{"move": "ready"}),
		changeDoc("place", 1, placed("create", "todo")), changeDoc("place", 2, bson.M{"move": "qa"}),
	)
	outbox.await(0, bson.M{"_cause": nil})
	_, err := outbox.coll.UpdateMany(t.Context(), bson.M{"_waiting": "first"}, bson.M{"$set": bson.M{"_since": store.Now().Add(-time.Hour)}})
	require.NoError(t, err)
	advice := make(map[string]string)
	for _, trouble := range decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles {
		advice[trouble.Card] = trouble.Next
	}
	assert.Contains(t, html.UnescapeString(r.attention(r.admin)), advice["key:7"])

	assert.Contains(t, advice["key:place"], "board or column, create it")
	assert.NotContains(t, advice["key:place"], "insertOne", "an empty change would replace the move")
	_, err = outbox.coll.DeleteOne(t.Context(), bson.M{"move": "qa"})
	require.NoError(t, err)

	before, command, found := strings.Cut(advice["key:7"], "db.card_outbox.insertOne(")
	require.True(t, found, advice)
	assert.NotContains(t, strings.ToLower(before), "import")
	command, after, _ := strings.Cut(command, ")")
	assert.Contains(t, after, "discards its waiting changes")
	var empty map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(command), &empty))
	outbox.insert(empty)
	wait.Receive(t, "the launch of version 3", r.launched)

	require.True(t, strings.HasPrefix(advice["key:bad"], "Correct the document, and unset its field _rejected."), advice)
	_, err = outbox.coll.UpdateOne(t.Context(), bson.M{"due": "soon"}, bson.M{"$set": bson.M{"due": "2027-03-31"}, "$unset": bson.M{"_rejected": 1}})
	require.NoError(t, err)
	wait.Receive(t, "the launch of version 3", r.launched)
	outbox.await(0, bson.M{})
}
