package customevents

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// guarded has a trigger for each source, and one for what that trigger does. The second limit has room for a
// storm that arrives in two minutes of the clock, and so passes the first limit twice.
const guarded = `
tenants:
  - id: home
    boards:
      - {name: work, columns: [{id: todo}, {id: done, terminal: true}]}
    hooks:
      - {name: github, provider: github, board: work, comments: true, columns: {open: todo, closed: done}, secret: {env: SECRET}}
      - {name: ci, provider: webhook, auth: hmac, secret: {env: SECRET}, event: {kind: ci.failed}}
    subscriptions:
      - {name: first, on: {kinds: [ci.failed]}, max_per_minute: 1, do: {create: {board: work, column: todo, title: Failed}}}
      - {name: second, on: {board: work, kinds: [card.created]}, max_per_minute: 3, do: {move: done}}
`

// burst is enough events to exceed those limits, even if they take several minutes.
const burst = 16

// paused returns the triggers that are paused once all events are matched.
func (r *replica) paused() (names []string) {
	r.Helper()
	r.idle()
	all, err := r.store.Subscriptions().List(r.Context(), tenant)
	require.NoError(r, err)
	for i := range all {
		if all[i].Paused {
			names = append(names, all[i].Name())
		}
	}
	return names
}

// backlogAndStorm sends old events that happened a minute apart, and then some that happened at once.
func backlogAndStorm(r *replica, guardedBy string, send func(i int, at time.Time), flush func()) {
	r.Helper()
	began := time.Now().Add(-time.Hour).UTC()
	for i := range burst {
		send(i+1, began.Add(time.Duration(i)*time.Minute))
	}
	flush()
	require.Empty(r, r.paused(), "a backlog is no storm")
	for i := range burst {
		send(burst+i+1, began.Add(30*time.Minute))
	}
	flush()
	require.Equal(r, []string{guardedBy}, r.paused(), "a storm during an outage is one")
}

func TestStorm_RedeliveredWebhooks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, field := range map[string]func(time.Time) string{
		"RFC 3339":     func(at time.Time) string { return fmt.Sprintf(`"timestamp":%q`, at.Format(time.RFC3339Nano)) },
		"seconds":      func(at time.Time) string { return fmt.Sprint(`"event_time":`, at.Unix()) },
		"milliseconds": func(at time.Time) string { return fmt.Sprint(`"timestamp":`, at.UnixMilli()) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := start(t, boardmem.New(), guarded, "SECRET")
			backlogAndStorm(r, "first", func(i int, at time.Time) {
				body := fmt.Sprintf(`{"build":%d,%s}`, i, field(at))
				r.deliver(http.StatusOK, "ci", body, "X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac(secret, body)))
			}, func() {})
		})
	}
	t.Run("GitHub", func(t *testing.T) {
		t.Parallel()
		r := start(t, boardmem.New(), guarded, "SECRET")
		backlogAndStorm(r, "second", func(i int, at time.Time) { r.openIssue("hello", i, at) }, func() {})
	})
}

// openIssue delivers GitHub's webhook of a new issue. The length of the repository's name is its id.
func (r *replica) openIssue(repository string, number int, at time.Time) {
	r.Helper()
	body := fmt.Sprintf(`{"action":"opened","sender":%[1]s,
		"repository":{"id":%[2]d,"full_name":"octo/%[3]s","html_url":"https://github.com/octo/%[3]s","private":true},
		"issue":{"id":%[4]d,"number":%[4]d,"title":"Bug","state":"open","user":%[1]s,"author_association":"OWNER","labels":[],"assignees":[],
			"html_url":"https://github.com/octo/%[3]s/issues/%[4]d","created_at":%[5]q,"updated_at":%[5]q}}`,
		`{"id":1,"login":"octo","type":"User"}`, len(repository), repository, number, at.Format(time.RFC3339))
	r.deliver(http.StatusAccepted, "github", body, "X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac(secret, body)),
		"X-Github-Event", "issues", "X-Github-Delivery", uuid.NewString(), "Content-Type", "application/json")
}

func TestStorm_OutboxBacklogWithTimes(t *testing.T) {
	t.Parallel()
	for name, document := range map[string]func(int, time.Time) bson.M{
		"ObjectId": func(_ int, at time.Time) bson.M { return failure(bson.NewObjectIDFromTimestamp(at), nil) },
		"UUID 7": func(i int, at time.Time) bson.M {
			id := uuid.MustParse(fmt.Sprintf("%012x70008000%012x", at.UnixMilli(), i))
			return failure(bson.Binary{Subtype: bson.TypeBinaryUUID, Data: id[:]}, nil)
		},
		"createdAt": func(i int, at time.Time) bson.M {
			return bson.M{"_id": i, "tenant_id": tenant, "kind": "ci.failed", "createdAt": at}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := testdb.Store(t)
			r := start(t, store, guarded, "SECRET")
			var docs []bson.M
			backlogAndStorm(r, "first", func(i int, at time.Time) { docs = append(docs, document(i, at)) }, func() {
				r.stop()
				insertOutbox(t, store, docs...)
				docs = nil
				r = r.another(uuid.NewString())
				awaitOutbox(t, store)
			})
		})
	}
}

// withoutTimes returns documents whose ids are numbers, strings and random UUIDs.
func withoutTimes(n int) (docs []bson.M) {
	for i := range n {
		docs = append(docs, failure(i, nil), failure("order-"+strconv.Itoa(i), nil), failure(uuid.NewString(), nil))
	}
	return docs
}

func TestStorm_OutboxBacklogWithoutTimes(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, guarded, "SECRET")
	r.stop()
	insertOutbox(t, store, withoutTimes(40)...) // more than a page
	r.another("two")
	r.another("three")
	awaitOutbox(t, store)
	require.Empty(t, r.paused())
	require.Len(t, logged(t, store), 120)
}

// troubledOutbox is a store whose outbox can be unreachable, or be refilled by a loop.
type troubledOutbox struct {
	*boardmongo.Store
	down, loops  atomic.Bool
	polls, ahead atomic.Int64
}

func (s *troubledOutbox) Now() time.Time { return s.Store.Now().Add(time.Duration(s.ahead.Load())) }

func (s *troubledOutbox) OutboxesDue(ctx context.Context) (cardoutbox.Due, error) {
	if s.polls.Add(1); s.down.Load() {
		return cardoutbox.Due{}, errors.New("unreachable")
	}
	return s.Store.OutboxesDue(ctx)
}

func (s *troubledOutbox) OutboxWaiting(ctx context.Context, after *string, except []string) ([]trigger.OutboxEntry, error) {
	if s.polls.Add(1); s.down.Load() {
		return nil, errors.New("unreachable")
	}
	return s.Store.OutboxWaiting(ctx, after, except)
}

func (s *troubledOutbox) OutboxDelete(ctx context.Context, entries []trigger.OutboxEntry) (int, error) {
	if s.loops.Swap(false) {
		var docs []bson.M
		for i := range burst { // the ids are those of old orders
			docs = append(docs, failure(bson.NewObjectIDFromTimestamp(time.Now().AddDate(0, 0, -i)), nil))
		}
		if _, err := s.Database().Collection("event_outbox").InsertMany(ctx, docs); err != nil {
			return 0, err
		}
	}
	return s.Store.OutboxDelete(ctx, entries)
}

func TestStorm_OutboxBacklogOfARunningReplica(t *testing.T) {
	t.Parallel()
	store := &troubledOutbox{Store: testdb.Store(t)}
	r := start(t, store, guarded, "SECRET")
	store.down.Store(true)
	before := store.polls.Load()
	wait.Until(t, "a failed poll", func() bool { return store.polls.Load() > before })
	insertOutbox(t, store.Store, withoutTimes(burst/3)...)
	store.ahead.Store(int64(16 * time.Second))
	store.down.Store(false)
	awaitOutbox(t, store.Store)
	store.ahead.Store(0)
	require.Empty(t, r.paused())
}

func TestStorm_ALoopDoesNotExtendTheOutboxBacklog(t *testing.T) {
	t.Parallel()
	store := &troubledOutbox{Store: testdb.Store(t)}
	r := start(t, store, guarded, "SECRET")
	r.stop()
	insertOutbox(t, store.Store, withoutTimes(1)...)
	store.loops.Store(true)
	r.another("two")
	awaitOutbox(t, store.Store)
	require.Contains(t, r.paused(), "first")
}

// sharedOutbox is a store from which another replica sends a page, between this replica's read and its count.
type sharedOutbox struct {
	*boardmongo.Store
	deleted, counting chan struct{}
	overtaken         sync.Once
}

func (s *sharedOutbox) OutboxCount(ctx context.Context, tenantID string) (int, error) {
	s.overtaken.Do(func() {
		close(s.counting)
		<-s.deleted
	})
	return s.Store.OutboxCount(ctx, tenantID)
}

// onePage is a store whose replica gets no documents after it has sent a page.
type onePage struct {
	*troubledOutbox
	deleted chan struct{}
}

func (s onePage) OutboxDelete(ctx context.Context, entries []trigger.OutboxEntry) (int, error) {
	if !s.down.Swap(true) {
		defer close(s.deleted)
	}
	return s.Store.OutboxDelete(ctx, entries)
}

func TestStorm_AnotherReplicasPageDoesNotShortenTheBacklog(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, guarded, "SECRET")
	r.stop()
	insertOutbox(t, store, withoutTimes(40)...)
	slow := &sharedOutbox{Store: store, deleted: make(chan struct{}), counting: make(chan struct{})}
	r.store = slow
	r.another("slow")
	<-slow.counting
	r.store = onePage{&troubledOutbox{Store: store}, slow.deleted}
	r.another("fast")
	awaitOutbox(t, store)
	require.Empty(t, r.paused())
}
