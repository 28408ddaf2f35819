package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var readCommands = []string{"hello", "find", "getMore", "killCursors", "aggregate", "listIndexes", "endSessions"}

// migrateWithCuts migrates in many runs. Each is cut after the first write that no earlier one has made.
func migrateWithCuts(t *testing.T, d *database, batch int) {
	t.Helper()
	var mu sync.Mutex
	var cut context.CancelFunc
	made := map[string]bool{}
	writes := map[int64]string{} // by request
	store := d.connect(t, &event.CommandMonitor{
		Started: func(_ context.Context, e *event.CommandStartedEvent) {
			if slices.Contains(readCommands, e.CommandName) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			key, _ := e.Command.LookupErr(e.CommandName+"s", "0", "q", "_id")
			writes[e.RequestID] = fmt.Sprint(e.CommandName, e.Command.Lookup(e.CommandName), e.Command.Lookup("index"), key)
		},
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			mu.Lock()
			defer mu.Unlock()
			if write := writes[e.RequestID]; write != "" && !made[write] {
				made[write] = true
				cut()
			}
		},
	})
	for runs := 1; ; runs++ {
		ctx, cancel := context.WithCancel(t.Context())
		mu.Lock()
		cut = cancel
		mu.Unlock()
		_, err := d.run(ctx, store, Params{batch: batch})
		wasCut := ctx.Err() != nil
		cancel()
		if err == nil {
			require.Greater(t, runs, 50)
			t.Logf("%d runs", runs)
			return
		}
		require.True(t, wasCut, "run %d failed by itself: %v", runs, err)
		n, err := d.db.Collection(collSchema).CountDocuments(t.Context(), bson.M{"unfinished": "migrate"})
		require.NoError(t, err)
		require.NotZero(t, n, "the database could be served after run %d", runs)
	}
}

// contents returns a database in a form that does not depend on the order of fields and indexes.
func contents(t *testing.T, d *database) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for name, c := range dump(t, d.db) {
		for _, doc := range slices.Concat(c.Indexes, c.Documents) {
			text, err := bson.MarshalExtJSON(doc, true, false)
			require.NoError(t, err)
			var v any
			require.NoError(t, json.Unmarshal(text, &v))
			text, err = json.Marshal(v)
			require.NoError(t, err)
			all[name] = append(all[name], string(text))
		}
		slices.Sort(all[name])
	}
	return all
}

func TestMigrate_CutAtEveryWrite(t *testing.T) {
	t.Parallel()
	f := readFixture(t).age()
	whole, cut := f.load(t), f.load(t)
	whole.migrate(t)
	migrateWithCuts(t, cut, 20)
	want := contents(t, whole)
	require.Equal(t, want, contents(t, cut))

	needed, err := whole.run(t.Context(), whole.connect(t, nil), Params{})
	require.NoError(t, err)
	require.False(t, needed)
	require.Equal(t, want, contents(t, whole))

	// A UUID is left only in ids that must not change, in sent bodies, in the audit log, and in plain text.
	for name, docs := range want {
		for _, doc := range docs {
			for resource, uuid := range f.UUIDs {
				for _, bare := range []string{`"` + uuid + `"`, `:` + uuid + `"`, `/` + uuid} {
					if name != collAudit && !strings.Contains(doc, `"_id":"acme/done"`) {
						assert.NotContains(t, doc, bare, "%s refers to %s", name, resource)
					}
				}
			}
			assert.NotRegexp(t, `"(stamps|consumed|deliveries|before_unknown|enabled|open_column|discard_to)":|"name":"tenant_name"`, doc, name)
		}
	}
}

func TestMigrate_ChangesNothingUnlessItCanFinish(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d := readFixture(t).age().load(t)
	store := d.connect(t, &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		assert.Contains(t, readCommands, e.CommandName)
	}})
	_, err := boardmongo.Connect(ctx, d.params)
	require.ErrorContains(t, err, "run `triggerd migrate`")

	_, err = d.db.Collection(collReplicas).InsertOne(ctx, bson.M{"_id": "old-1", "at": time.Now().Add(time.Hour)})
	require.NoError(t, err)
	_, err = d.run(ctx, store, Params{})
	require.ErrorContains(t, err, "the replica old-1 is running")
	d.set(t, collReplicas, bson.M{}, bson.M{"at": time.Now().Add(-time.Minute)})

	d.set(t, collSubscriptions, bson.M{"name": "held"}, bson.M{"guard.held_from": 3})
	_, err = d.run(ctx, store, Params{})
	require.ErrorContains(t, err, "the trigger acme/held holds more launches")
	d.set(t, collSubscriptions, bson.M{"name": "held"}, bson.M{"guard": bson.M{}})

	needed, err := d.run(ctx, store, Params{DryRun: true})
	require.NoError(t, err)
	require.True(t, needed)
	warnings := strings.Join(d.warnings, "\n")
	require.Contains(t, warnings, "the bot acme/good seems to have a private address")
	require.Contains(t, warnings, "the hook acme/github gets `server: https://git.example.com`")
	require.Contains(t, warnings, "GitHub App")
}

// set changes one document.
func (d *database) set(t *testing.T, coll string, filter, fields bson.M) {
	t.Helper()
	res, err := d.db.Collection(coll).UpdateOne(t.Context(), filter, bson.M{"$set": fields})
	require.NoError(t, err)
	require.NotZero(t, res.MatchedCount)
}

// The database has what a version that ignored the format has added, and states that the old binary
// leaves only after a crash.
func TestMigrate_MixedAndCrashed(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d := readFixture(t).age().load(t)
	newer := d.connect(t, nil)
	require.NoError(t, newer.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "Newer", Revision: 1}))
	require.NoError(t, newer.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work~abcdef", Revision: 1}))
	require.NoError(t, newer.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: "done~abcdef", Revision: 1}))
	_, err := d.db.Collection(collCards).InsertMany(ctx, []bson.M{
		{"_id": "acme/numbered", "tenant_id": "acme", "id": "numbered", "board_id": "work~abcdef", "number": 70},
		{"_id": "acme/lost", "tenant_id": "acme", "id": "lost", "board_id": "", "pending": bson.A{bson.M{"actor": bson.M{"via": "hook:" + d.UUIDs["hooks/github"]}}}},
		{"_id": "acme/damaged", "tenant_id": "acme", "id": "damaged", "labels": 5},
	})
	require.NoError(t, err)
	d.set(t, collEffects, bson.M{"card_id": d.Cards["spent"]}, bson.M{"consume_marked": false})
	d.set(t, collSubscriptions, bson.M{"name": "held"}, bson.M{"paused_by": trigger.StormGuard})
	d.set(t, collEffects, bson.M{"card_id": d.Cards["retry"]}, bson.M{"state": "held"}) // its trigger's discard was cut

	store := d.migrate(t)
	tenant, err := store.Tenants().Get(ctx, "", "acme")
	require.NoError(t, err)
	require.Equal(t, "Newer", tenant.Name)
	board, err := store.Boards().Get(ctx, "acme", "work")
	require.NoError(t, err)
	require.Equal(t, "work~abcdef", board.ID)
	older, err := store.Subscriptions().Get(ctx, "acme", "done-old1")
	require.NoError(t, err)
	require.Equal(t, d.UUIDs["subscriptions/done"], format1.UUID(older.ID))
	require.True(t, older.Paused)
	require.Equal(t, `card.board == "work-old1"`, older.When)
	require.Equal(t, "work-old1-71", card(t, store, d.Cards["done"]).Name())
	lost := card(t, store, "lost")
	require.Equal(t, "issues/open", tracker.NameOf(lost.BoardID)+"/"+lost.ColumnID)
	require.Contains(t, strings.Join(d.warnings, "\n"), "cards acme/damaged is damaged")

	require.True(t, card(t, store, d.Cards["spent"]).UsedBy(rows(t, store, d.Cards["spent"])[0].ID))
	require.Equal(t, trigger.ReasonStorm, rows(t, store, d.Cards["held"])[0].Reason)
	require.Equal(t, trigger.StateDiscarded, rows(t, store, d.Cards["retry"])[0].State)
}

func TestReplace_IsConditional(t *testing.T) {
	t.Parallel()
	d := (&fixture{Collections: map[string]collection{collCards: {Documents: []bson.D{{{Key: "_id", Value: "a"}, {Key: "rev", Value: 2}}}}}}).load(t)
	stale, err := bson.Marshal(bson.D{{Key: "_id", Value: "a"}, {Key: "rev", Value: 1}})
	require.NoError(t, err)
	w := newWriter(d.db, Params{})
	w.begin(collCards)
	w.replace(collCards, stale, bson.M{"rev": 1, "converted": true})
	require.ErrorContains(t, w.flush(t.Context()), "another process has changed")
}

func card(t *testing.T, store trigger.Store, id string) *tracker.Card {
	t.Helper()
	c, err := tracker.CardGet(t.Context(), store, "acme", id)
	require.NoError(t, err)
	return c
}

// rows returns the rows of a card, oldest first.
func rows(t *testing.T, store trigger.Store, cardID string) []trigger.Effect {
	t.Helper()
	all, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 1000})
	require.NoError(t, err)
	return slices.DeleteFunc(all, func(row trigger.Effect) bool { return row.CardID != cardID })
}
