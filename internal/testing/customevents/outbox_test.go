package customevents

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func insertOutbox(t *testing.T, store *boardmongo.Store, docs ...bson.M) {
	t.Helper()
	_, err := store.Database().Collection("event_outbox").InsertMany(t.Context(), docs)
	require.NoError(t, err)
}

func countOutbox(t *testing.T, store *boardmongo.Store, filter bson.M) int {
	t.Helper()
	n, err := store.Database().Collection("event_outbox").CountDocuments(t.Context(), filter)
	require.NoError(t, err)
	return int(n)
}

// awaitOutbox waits until each document is deleted or rejected.
func awaitOutbox(t *testing.T, store *boardmongo.Store) {
	t.Helper()
	for deadline := time.Now().Add(servertest.Wait); countOutbox(t, store, bson.M{"_rejected": bson.M{"$not": bson.M{"$type": "string"}}}) > 0; time.Sleep(servertest.Tick) {
		require.True(t, time.Now().Before(deadline), "documents still wait in the outbox")
	}
}

func failure(id, data any) bson.M {
	return bson.M{"_id": id, "tenant_id": tenant, "kind": "ci.failed", "data": data}
}

// logged returns the data of the tenant's custom events, in order.
func logged(t *testing.T, store trigger.Store) (data []string) {
	t.Helper()
	events, err := store.EventList(t.Context(), tenant, 0, 5000)
	require.NoError(t, err)
	for i := range events {
		if events[i].Source == trigger.SourceExternal {
			data = append(data, string(events[i].Data))
		}
	}
	return data
}

// outboxTroubles returns the troubles of a status by the id of their document.
func (r *replica) outboxTroubles(token, path string) map[string]ops.Trouble {
	r.Helper()
	status, text := r.request("GET "+path, "", "Authorization", "Bearer "+token)
	require.Equal(r, http.StatusOK, status, text)
	out := make(map[string]ops.Trouble)
	for _, t := range append(decode[ops.HealthReport](r, text).Troubles, decode[ops.CauseList](r, text).Outbox...) {
		if t.Kind == ops.TroubleOutbox {
			out[strings.Trim(t.Document, `"`)] = t
		}
	}
	return out
}

// attention signs in with a token, and returns the page Needs attention.
func (r *replica) attention(token string) string {
	r.Helper()
	page := r.page(token, "attention")
	require.Contains(r, page, "<h1>Needs attention</h1>")
	return page
}

// page signs in with a token, and returns a page of the tenant.
func (r *replica) page(token, path string) string {
	r.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(r, err)
	form := url.Values{"token": {token}, "to": {"/w/" + tenant + "/" + path}}
	req, err := http.NewRequestWithContext(r.Context(), http.MethodPost, r.url+"/sign-in", strings.NewReader(form.Encode()))
	require.NoError(r, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Origin", r.url)
	resp, err := (&http.Client{Jar: jar}).Do(req)
	require.NoError(r, err)
	defer func() { _ = resp.Body.Close() }()
	page, err := io.ReadAll(resp.Body)
	require.NoError(r, err)
	return string(page)
}

func TestE7_OutboxIDsCountOnce(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, file, "SECRET")
	object := bson.NewObjectID()
	r.call(http.StatusAccepted, send, `{"id":"1","kind":"ci.failed","data":0}`)
	insertOutbox(t, store, failure(1, 1), failure("1", 2), failure(object.Hex(), 3), failure(bson.Binary{Subtype: 4, Data: make([]byte, 16)}, 4), failure(object, 5))
	awaitOutbox(t, store)
	require.ElementsMatch(t, []string{"0", "1", "2", "3", "4", "5"}, logged(t, store))

	insertOutbox(t, store, failure(1.0, int64(1)), failure("1", "other"), failure(0, 6))
	awaitOutbox(t, store)
	require.Equal(t, []string{"6"}, logged(t, store)[6:], "a lower id that commits later is sent, and no repeat")
	require.Equal(t, 1, countOutbox(t, store, bson.M{}))
	require.Equal(t, trigger.ErrEventIDReused.Error(), r.outboxTroubles(r.admin, home+"/status")["1"].Cause)
}

func TestOutboxKeepsBadDocumentsAndSaysWhy(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, file, "SECRET")
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "other", Revision: 1}))
	with := func(id, field string, value any) bson.M {
		doc := failure(id, nil)
		doc[field] = value
		return doc
	}
	empty, err := bson.Marshal(failure("largest", ""))
	require.NoError(t, err)
	insertOutbox(t, store, failure("largest", strings.Repeat("x", 16<<20-len(empty))))
	insertOutbox(t, store,
		with("field", "$paylod", 1), with("type", "card", 7), with("reserved", "kind", "card.moved"), with("card", "card", "work-99"),
		failure("nan", math.NaN()), with("mark", "_rejected", false), failure("z-good", "good"),
		with("unknown", "tenant_id", "ghost"), with("array", "tenant_id", bson.A{tenant}),
		bson.M{"_id": "others", "tenant_id": "other", "kind": "ci.failed", "data": strings.Repeat("x", trigger.EventDataMaxBytes)},
	)
	awaitOutbox(t, store)
	require.Equal(t, []string{`"good"`}, logged(t, store))
	require.Equal(t, 10, countOutbox(t, store, bson.M{}))

	own := map[string]string{
		"largest": "data: must have at most 131072 bytes", "field": `"$paylod": unknown field`, "type": "card: must be a string", "reserved": "kind: the prefix card. is reserved",
		"card": "card: no card has", "nan": "data: has NaN", "mark": "_rejected: must be a string",
	}
	viewer := r.token(api.TokenParams{Role: trigger.RoleViewer, TenantID: tenant})
	for _, path := range []string{home + "/status", home + "/effects/causes"} {
		seen := r.outboxTroubles(viewer, path)
		require.Len(t, seen, len(own))
		for id, cause := range own {
			require.Contains(t, seen[id].Cause, cause)
		}
		seen = r.outboxTroubles(r.admin, path)
		require.Len(t, seen, len(own)+2)
		require.Equal(t, "tenant_id: there is no tenant ghost", seen["unknown"].Cause)
		require.Contains(t, seen["array"].Cause, "tenant_id: must be a string")
	}
	page := r.attention(r.admin)
	require.Contains(t, page, "1 document in <code>event_outbox</code> rejected")
	require.Contains(t, page, "there is no tenant ghost")
	require.NotContains(t, r.attention(viewer), "ghost")
	require.Equal(t, "other", r.outboxTroubles(r.admin, "/v1/status")["others"].Tenant)

	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "other", Revision: 2, DeletingAt: store.Now()}))
	insertOutbox(t, store, with("late", "tenant_id", "other"))
	awaitOutbox(t, store)
	require.Contains(t, r.outboxTroubles(r.admin, "/v1/status")["late"].Cause, "being deleted")
	_, err = store.TenantPurge(t.Context(), "other", 100)
	require.NoError(t, err)
	require.Zero(t, countOutbox(t, store, bson.M{"tenant_id": "other"}))
	require.Equal(t, 9, countOutbox(t, store, bson.M{}))
}

// faultyOutbox fails the first deletion, and lets all work for the tenants "flood" and "" hang.
type faultyOutbox struct {
	*boardmongo.Store
	failed, hung atomic.Int32
}

func (s *faultyOutbox) hang(ctx context.Context) error {
	s.hung.Add(1)
	<-ctx.Done()
	return ctx.Err()
}

func (s *faultyOutbox) OutboxDelete(ctx context.Context, entries []trigger.OutboxEntry) (int, error) {
	if len(entries) > 1 && s.failed.CompareAndSwap(0, 1) {
		return 0, errors.New("crashed")
	}
	return s.Store.OutboxDelete(ctx, entries)
}

func (s *faultyOutbox) OutboxReject(ctx context.Context, _ *trigger.OutboxEntry, _, _ string) error {
	return s.hang(ctx)
}

func (s *faultyOutbox) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	if tenantID == "flood" {
		return nil, s.hang(ctx)
	}
	return s.Store.EventSeqsByEID(ctx, tenantID, eids)
}

func TestE7_OutboxSendsInOrderDespiteACrashAndOthersFloods(t *testing.T) {
	t.Parallel()
	store := &faultyOutbox{Store: testdb.Store(t)}
	r := start(t, store, file, "SECRET")
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "flood", Revision: 1}))
	var floods, own []bson.M
	var want []string
	for i := range 120 { // more than a page
		floods = append(floods, bson.M{"tenant_id": "flood", "kind": "a.b"}, bson.M{"tenantId": tenant})
		own = append(own, bson.M{"_id": i, "tenant_id": tenant, "kind": "a.b", "data": i})
		want = append(want, strconv.Itoa(i))
	}
	r.call(http.StatusCreated, "POST "+home+"/cards", `{"board":"work","column":"todo","title":"A"}`)
	own[95]["card"] = "work-1" // it is sent by itself
	insertOutbox(t, store.Store, append(floods, own...)...)
	require.Eventually(t, func() bool { return countOutbox(t, store.Store, bson.M{"tenant_id": tenant}) == 0 }, servertest.Wait, servertest.Tick)
	require.Equal(t, want, logged(t, store))
	require.EqualValues(t, 1, store.failed.Load())
	require.EqualValues(t, 2, store.hung.Load())
}

func TestOutboxSurvivesBackupsOfBothStores(t *testing.T) {
	t.Parallel()
	backup := func(store trigger.Store) *archive.Restore {
		var file bytes.Buffer
		require.NoError(t, archive.Write(t.Context(), &file, store))
		return &archive.Restore{Archive: &file, Progress: func(string, []byte) error { return nil }, Resume: true}
	}
	source, target := testdb.Store(t), testdb.Store(t)
	r := start(t, source, file, "SECRET")
	r.stop()
	insertOutbox(t, source, failure(1, 1), failure("1", 2), failure(bson.NewObjectID(), 3))

	path, restore := filepath.Join(t.TempDir(), "restored.db"), backup(source)
	require.NoError(t, boardmem.Load(t.Context(), path, restore.Documents, restore.Finish))
	require.Equal(t, 3, restore.Outbox)
	embedded, err := boardmem.Open(path)
	require.NoError(t, err)
	restore = backup(embedded)
	require.NoError(t, embedded.Close())
	require.NoError(t, boardmongo.Load(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: target.Database().Name()}, restore.Documents, restore.Finish))

	r.store = target
	r.another("restored")
	awaitOutbox(t, target)
	require.Equal(t, []string{"1", "2", "3"}, logged(t, target))
}
