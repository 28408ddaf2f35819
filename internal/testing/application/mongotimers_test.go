package application

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// wholePlan returns the responses of all pages of the plan. Time ends a page, so a busy machine needs several.
func (s *site) wholePlan() string {
	s.t.Helper()
	var pages strings.Builder
	for next := ""; ; {
		page := s.call("POST plan?continue="+next, "{}")
		pages.WriteString(page)
		if next = decode[struct{ Next string }](s.t, page).Next; next == "" {
			return pages.String()
		}
	}
}

func TestW17_ARejectedChangeKeepsATimerWaiting(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	outbox := store.Database().Collection("card_outbox")
	s := newSite(t, store)
	s.url = "http://" + s.serve(t.Context(), &world{})
	s.apply(configWith("  - {name: close, on: {board: work, to: todo}, idle: 1s, do: {move: done}}\n"))
	object := bson.NewObjectID()
	// They precede the cards, so that no timer can be due before.
	_, err := outbox.InsertMany(t.Context(), []bson.M{
		{"_id": "date", "tenant_id": tenant, "key": "T-1", "version": 2, "due": "2027-03-31T09:00:00.000Z"},
		{"_id": "move", "tenant_id": tenant, "key": "T-1", "version": 3, "actor": "u42", "move": "ready"},
		{"_id": "gap", "tenant_id": tenant, "key": 17, "version": 3.0},
		{"_id": "text", "tenant_id": tenant, "key": object, "version": "two"},
		{"_id": "used", "tenant_id": tenant, "key": "repeated", "version": 1, "due": "never"},
	})
	require.NoError(t, err)
	for _, key := range []string{"T-1", "17", object.Hex(), "repeated"} {
		s.call("POST card-changes", asJSON(t, change{Key: key, Version: 1, Create: newCard("todo")}))
	}
	wait.Until(t, "three timers wait", func() bool { return len(s.awaitingChanges()) == 3 && s.column("repeated") == "done" })
	for key, want := range map[string]string{
		"T-1":        `The change with version 2 was rejected (due:`,
		"17":         `The change with version 3 can't be applied yet (version: an earlier change is missing; expected version 2). Its _id in card_outbox is "gap".`,
		object.Hex(): `A change without a valid version was rejected (version:`,
	} {
		wait.Until(t, want, func() bool {
			pending := decode[api.CardDetail](t, s.call("GET cards/key:"+key, "")).PendingChange
			return pending != nil && strings.HasPrefix(pending.Text, want)
		})
		explained := decode[api.Page[ops.Explanation]](t, s.call("GET cards/key:"+key+"/explain", "")).Items[0]
		assert.Equal(t, "card_changes", explained.Wait)
		assert.Contains(t, explained.Sentence, want)
	}
	planned := s.wholePlan()
	assert.Equal(t, 3, strings.Count(planned, `"hold":"card_changes"`), planned)
	assert.Nil(t, decode[api.CardDetail](t, s.call("GET cards/key:repeated", "")).PendingChange)

	_, err = outbox.UpdateByID(t.Context(), "date", bson.M{"$set": bson.M{"due": "2027-03-31"}, "$unset": bson.M{"_rejected": ""}})
	require.NoError(t, err)
	_, err = outbox.UpdateByID(t.Context(), "text", bson.M{"$set": bson.M{"version": 2}, "$unset": bson.M{"_rejected": ""}})
	require.NoError(t, err)
	_, err = outbox.InsertOne(t.Context(), bson.M{"tenant_id": tenant, "key": "17", "version": 2})
	require.NoError(t, err)
	wait.Until(t, "the timers act or end", func() bool {
		return s.column("17") == "done" && s.column(object.Hex()) == "done" && len(s.awaitingChanges()) == 0
	})
	assert.Equal(t, "ready", s.column("T-1"))
}

func TestW17_MongoDBFindsEachPendingVersion(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	docs := []bson.M{
		{"tenant_id": tenant, "key": int64(7), "version": int32(4)},
		{"tenant_id": tenant, "key": "7", "version": 2.0},
		{"tenant_id": tenant, "key": "fraction", "version": 1},
		{"_id": "fraction", "tenant_id": tenant, "key": "fraction", "version": 1.5},
		{"_id": "missing", "tenant_id": tenant, "key": "missing"},
		{"_rejected": tenant, "key": "huge", "version": 5}, // as a document that is too large for its mark
		{"_rejected": "other", "key": "foreign", "version": 5},
		{"tenant_id": "other", "key": "foreign", "version": 5},
		{"tenant_id": bson.A{tenant}, "key": "foreign", "version": 5},
	}
	for version := range 2100 {
		docs = append(docs, bson.M{"tenant_id": tenant, "key": "backlog", "version": version + 1})
	}
	for some := range slices.Chunk(docs, 500) {
		_, err := store.Database().Collection("card_outbox").InsertMany(t.Context(), some)
		require.NoError(t, err)
	}
	got, err := store.PendingVersions(t.Context(), tenant, []string{"7", "backlog", "foreign", "fraction", "huge", "missing", "none"})
	require.NoError(t, err)
	assert.True(t, got["backlog"].Truncated)
	delete(got, "backlog")
	slices.Sort(got["7"].Versions)
	assert.Equal(t, map[string]cardoutbox.Pending{
		"7": {Versions: []int64{2, 4}}, "fraction": {Versions: []int64{1}, Unversioned: true}, "missing": {Unversioned: true}, "huge": {Versions: []int64{5}},
	}, got)

	for _, key := range []string{"fraction", "missing"} {
		doc, _, err := store.PendingDocument(t.Context(), tenant, key, 0)
		require.NoError(t, err)
		assert.Equal(t, strconv.Quote(key), doc.ID)
	}
	doc, _, err := store.PendingDocument(t.Context(), tenant, "huge", 5)
	require.NoError(t, err)
	assert.True(t, doc.Rejected)
	assert.Contains(t, doc.Cause, "at most")
}
