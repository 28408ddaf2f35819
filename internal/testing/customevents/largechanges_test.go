package customevents

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const mib = 1 << 20

// withBody returns a change with a long body, and with the given fields.
func withBody(key string, version, bytes int, fields bson.M) bson.M {
	doc := changeDoc(key, version, fields)
	doc["body"] = strings.Repeat("x", bytes)
	return doc
}

func ofTenant(tenantID string, doc bson.M) bson.M {
	doc["tenant_id"] = tenantID
	doc["_id"] = fmt.Sprint(tenantID, "/", doc["_id"])
	return doc
}

// weighedLoads is a store that counts the bytes of the large changes that were loaded and are still held. No load
// returns before open is closed.
type weighedLoads struct {
	*boardmongo.Store
	open chan struct{}
	// showWaiting is set once all large changes are set aside, so that the first pages have enough of them.
	showWaiting atomic.Bool

	mu sync.Mutex
	// held and peak are by tenant, and under "" for all.
	held, peak map[string]int
	// sizes has the held documents by id.
	sizes map[string]int
}

func (s *weighedLoads) weigh(e *cardoutbox.Entry, size int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, of := range []string{"", e.TenantID} {
		s.held[of] += size - s.sizes[e.ID]
		s.peak[of] = max(s.peak[of], s.held[of])
	}
	s.sizes[e.ID] = size
}

func (s *weighedLoads) peaks() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.peak)
}

func (s *weighedLoads) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	if waiting && !s.showWaiting.Load() {
		return nil, nil
	}
	return s.Store.CardOutboxPage(ctx, waiting, after, except)
}

func (s *weighedLoads) CardOutboxLoad(ctx context.Context, summary *cardoutbox.Entry) (cardoutbox.Entry, error) {
	s.weigh(summary, summary.Size)
	select {
	case <-s.open:
	case <-ctx.Done():
	}
	loaded, err := s.Store.CardOutboxLoad(ctx, summary)
	if err != nil {
		s.weigh(summary, 0)
	}
	return loaded, err
}

// CardOutboxPostpone gets a loaded change that a busy database has failed to apply. The reader then drops it.
func (s *weighedLoads) CardOutboxPostpone(ctx context.Context, entries []cardoutbox.Entry) error {
	for i := range entries {
		if !entries[i].IsSummary() {
			defer s.weigh(&entries[i], 0)
		}
	}
	return s.Store.CardOutboxPostpone(ctx, entries)
}

func (s *weighedLoads) CardOutboxDelete(ctx context.Context, entries []cardoutbox.Entry) (int, error) {
	for i := range entries {
		defer s.weigh(&entries[i], 0)
	}
	return s.Store.CardOutboxDelete(ctx, entries)
}

func TestE9_LargeChangesAreLimitedInBytesAndDelayNoOtherCard(t *testing.T) {
	t.Parallel()
	store := &weighedLoads{Store: testdb.Store(t), open: make(chan struct{}), held: map[string]int{}, peak: map[string]int{}, sizes: map[string]int{}}
	r := start(t, store, application, "SECRET")
	tenants := []string{"a", "b", tenant}
	for _, id := range tenants[:2] {
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
		r.call(http.StatusCreated, "POST /v1/tenants/"+id+"/boards", `{"name":"work","columns":[{"id":"todo"}]}`)
	}
	r.stop()
	outbox := changesOf(t, store.Store)
	for _, id := range tenants {
		for card := range 5 {
			outbox.insert(ofTenant(id, withBody(strconv.Itoa(card), 1, 2*mib-1000, placed("create", "todo"))))
		}
	}
	r = r.another("two")
	outbox.await(0, bson.M{"_waiting": nil})
	store.showWaiting.Store(true)
	wait.Until(t, "the limit is reached", func() bool { return store.peaks()[""] > 15*mib })
	outbox.insert(changeDoc("small", 1, placed("create", "todo")), ofTenant("a", changeDoc("small", 1, placed("create", "todo"))), changeDoc("0", 2, nil))
	outbox.await(0, bson.M{"key": "small"})
	outbox.await(0, bson.M{"_waiting": nil})

	close(store.open)
	outbox.await(0, bson.M{})
	assert.Equal(t, []int{1, 2}, r.versions("0"))
	assert.LessOrEqual(t, store.peaks()[""], 16*mib)
	for _, id := range tenants {
		assert.LessOrEqual(t, store.peaks()[id], 8*mib, id)
	}
}

func TestE9_VersionsOrderChangesOfAllSizes(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	r.stop()
	const large, medium = 2 * cardoutbox.InlineMax, cardoutbox.InlineMax / 2
	outbox := changesOf(t, store)
	var want []int
	for version := 1; version <= 20; version++ { // a gap, and then a large import
		doc := withBody("mixed", version, []int{large, 0, medium, medium, medium, medium}[version%6], nil)
		switch version {
		case 1:
			maps.Copy(doc, placed("create", "todo"))
		case 9:
			continue
		case 18:
			doc = changeDoc("mixed", version, bson.M{"import": bson.M{"board": "work", "column": "todo", "body": doc["body"]}})
		}
		outbox.insert(doc)
		if version < 9 || version >= 18 {
			want = append(want, version)
		}
	}
	longest := withBody("longest", 1, 0, placed("create", "todo"))
	empty, err := bson.Marshal(longest)
	require.NoError(t, err)
	longest["body"] = strings.Repeat("x", changejson.MaxBytes-len(empty))
	outbox.insert(longest, withBody("longest", 2, large, nil), changeDoc("longest", 3, placed("import", "ready")))
	outbox.insert(withBody("too long", 1, 16*mib-1000, nil), withBody("invalid", 1, large, bson.M{"craete": 1}), withBody("no version", 1, large, bson.M{"version": "1"}))
	outbox.insert(changeDoc("list", 1, bson.M{"create": bson.M{"labels": make([]bool, 200_000)}}))
	r = r.another("two")
	outbox.await(0, bson.M{"_rejected": nil})
	assert.Equal(t, want, r.versions("mixed"))
	assert.Equal(t, []int{1, 2, 3}, r.versions("longest"), "a small import does not pass large changes")
	outbox.await(4, bson.M{})
	stuck := r.stuck()
	assert.Contains(t, stuck["key:too long"], "at most 8388608 bytes")
	assert.Contains(t, stuck["key:list"], `"create.labels": is too long`)
	assert.Contains(t, stuck["key:invalid"], "unknown field")
	assert.Contains(t, stuck["key:no version"], "must be an integer")
}

func TestStorm_BacklogOfLargeChanges(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application+"      - {name: own, on: {board: work, kinds: [card.created]}, max_per_minute: 1, do: {add_labels: [x]}}\n", "SECRET")
	var docs []bson.M
	backlogAndStorm(r, "own", func(i int, at time.Time) {
		docs = append(docs, withBody(strconv.Itoa(i), 1, cardoutbox.InlineMax, bson.M{"createdAt": at, "create": bson.M{"board": "work", "column": "todo"}}))
	}, func() {
		r.stop()
		changesOf(t, store).insert(docs...)
		docs = nil
		r = r.another(uuid.NewString())
		changesOf(t, store).await(0, bson.M{})
	})
}

// panicking is a store whose methods for the outboxes panic the first time that they have work.
type panicking struct {
	*boardmongo.Store
	seen  sync.Map
	count atomic.Int32
}

func (s *panicking) once(method string, hasWork bool) {
	if !hasWork {
		return
	}
	if _, repeated := s.seen.LoadOrStore(method, true); !repeated {
		s.count.Add(1)
		panic(method)
	}
}

func (s *panicking) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	s.once(fmt.Sprint("page ", waiting), true)
	return s.Store.CardOutboxPage(ctx, waiting, after, except)
}

func (s *panicking) CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error) {
	s.once("counts", tenantID == tenant)
	return s.Store.CardOutboxCounts(ctx, tenantID, keys)
}

func (s *panicking) CardOutboxOfCard(ctx context.Context, tenantID, key string, after int64, limit int) ([]cardoutbox.Entry, error) {
	s.once("chunk", true)
	return s.Store.CardOutboxOfCard(ctx, tenantID, key, after, limit)
}

func (s *panicking) CardOutboxLoad(ctx context.Context, summary *cardoutbox.Entry) (cardoutbox.Entry, error) {
	s.once("load", true)
	return s.Store.CardOutboxLoad(ctx, summary)
}

func (s *panicking) CardOutboxDelete(ctx context.Context, entries []cardoutbox.Entry) (int, error) {
	s.once("delete", slices.ContainsFunc(entries, func(e cardoutbox.Entry) bool { return len(e.Stored) > mib }))
	return s.Store.CardOutboxDelete(ctx, entries)
}

func (s *panicking) OutboxDelete(ctx context.Context, entries []trigger.OutboxEntry) (int, error) {
	s.once("delete events", true)
	return s.Store.OutboxDelete(ctx, entries)
}

// The large change and the page of events need more than half of their tenant's bytes, so a leak blocks the retry.
func TestAPanicInTheOutboxReaderReleasesWhatItHeld(t *testing.T) {
	t.Parallel()
	store := &panicking{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	r.stop()
	outbox := changesOf(t, store.Store)
	outbox.insert(withBody("a", 1, 5*mib, placed("create", "todo")), changeDoc("a", 2, nil))
	insertOutbox(t, store.Store, failure(1, 1), failure(2, strings.Repeat("x", 2*mib-1000)))
	r = r.another("two")
	outbox.await(0, bson.M{})
	awaitOutbox(t, store.Store)
	assert.Equal(t, []int{1, 2}, r.versions("a"))
	assert.Equal(t, []string{"1"}, logged(t, store))
	assert.EqualValues(t, 7, store.count.Load())
}
