package boardmongo_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// documented is a query in the docs, with the heading above it.
type documented struct{ heading, text string }

func documentedQueries(t *testing.T, path string) (out []documented) {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	heading, block, in := "", "", false
	for line := range strings.Lines(string(text)) {
		switch {
		case in && strings.HasPrefix(strings.TrimSpace(line), "```"):
			out, in = append(out, documented{heading, block}), false
		case in:
			block += line
		case strings.HasPrefix(line, "#"):
			heading = strings.TrimSpace(strings.TrimLeft(line, "#"))
		case strings.TrimSpace(line) == "```js" || strings.TrimSpace(line) == "```javascript":
			in, block = true, ""
		}
	}
	require.False(t, in, "a block that does not end")
	require.NotContains(t, string(text), "~~~")
	return out
}

const documentedSub = "ship~m2x7ab"

// seedDeadLetters creates rows of each kind in two tenants.
func seedDeadLetters(t *testing.T, store *boardmongo.Store) {
	t.Helper()
	ctx := t.Context()
	hour := func(h int) time.Time { return time.Date(2026, 11, 30, h, 0, 0, 0, time.UTC) }
	now := store.Now()
	for _, tenant := range []string{"acme", "other"} {
		var rows []trigger.Effect
		row := func(seq int64, state trigger.State, updated time.Time, with func(*trigger.Effect)) {
			e := trigger.Effect{
				ID: trigger.EffectID(trigger.EventID(tenant, seq), documentedSub), TenantID: tenant, Kind: trigger.KindLaunch, Lane: "bot:b1",
				State: state, NotBefore: updated, SubscriptionID: "s1", BotID: "b1", EventSeq: seq, CreatedAt: updated, UpdatedAt: updated,
			}
			with(&e)
			rows = append(rows, e)
		}
		row(1, trigger.StateFailed, hour(10), func(e *trigger.Effect) {
			e.Reason, e.Errors = trigger.ReasonExhausted, []trigger.AttemptError{{Message: "timeout"}, {At: hour(10), Attempt: 5, Status: 503, Message: "status 503", Host: "a.example"}}
			e.History = []trigger.HistoryEntry{{ID: "d1", Action: trigger.ActionReplay, By: "cli:mona", At: hour(9), From: trigger.StateFailed}}
		})
		row(2, trigger.StateFailed, hour(8), func(e *trigger.Effect) {
			e.Reason = trigger.ReasonExhausted
			e.Errors = []trigger.AttemptError{{Status: 503, Message: "status 503"}}
		})
		row(3, trigger.StateFailed, hour(11), func(e *trigger.Effect) {
			e.Reason, e.BotID, e.SubscriptionID = trigger.ReasonPermanent, "billing~xbgzxy", "s2"
			e.Errors = []trigger.AttemptError{{Host: "b.example:81", Status: 422, Message: "bot at b.example:81 returned 422", Said: "no invoice"}}
		})
		row(16, trigger.StateFailed, hour(12), func(e *trigger.Effect) {
			e.Reason = trigger.ReasonRunFailed
			e.BotID = "billing-eu~k3m2aa"
			e.Errors = []trigger.AttemptError{{Status: 503, Message: "status 503"}} // before the bot accepted it
			e.Run = &trigger.Run{State: trigger.RunFailed, Text: "no disk space"}
		})
		row(4, trigger.StateFailed, hour(7), func(e *trigger.Effect) {
			e.Kind, e.Reason, e.ID = trigger.KindEvent, trigger.ReasonPoison, trigger.PoisonID(trigger.EventID(tenant, 4))
			e.BotID, e.SubscriptionID = "", ""
			e.Errors = []trigger.AttemptError{{Message: "undecodable"}}
		})
		row(5, trigger.StateClaimed, now, func(e *trigger.Effect) { e.NotBefore, e.Worker = now.Add(-time.Hour), "w1" })
		row(6, trigger.StateClaimed, now, func(e *trigger.Effect) { e.NotBefore, e.Worker = now.Add(time.Hour), "w1" })
		row(7, trigger.StateReconcile, now, func(e *trigger.Effect) { e.DeliveryStartedAt = hour(10) })
		row(8, trigger.StateReconcile, now, func(e *trigger.Effect) { e.DeliveryStartedAt = hour(9) })
		row(9, trigger.StateHeld, now, func(*trigger.Effect) {})
		row(10, trigger.StateHeld, now, func(*trigger.Effect) {})
		row(11, trigger.StateHeld, now, func(e *trigger.Effect) { e.SubscriptionID = "s2" })
		row(12, trigger.StatePending, hour(6), func(e *trigger.Effect) { e.NotBefore = now.Add(-time.Minute) })
		row(13, trigger.StatePending, hour(6), func(e *trigger.Effect) { e.NotBefore = now.Add(time.Hour) })
		row(14, trigger.StateDone, hour(6), func(e *trigger.Effect) { e.Outcome = trigger.OutcomeLaunched })
		row(15, trigger.StateDiscarded, hour(6), func(*trigger.Effect) {})
		_, err := store.EffectMaterialize(ctx, tenant, rows)
		require.NoError(t, err)
		_, err = store.HeadLift(ctx, tenant)
		require.NoError(t, err)
		_, err = store.SeqAllocate(ctx, tenant, 1, true) // a relay that lost its number lengthens the hole wait
		require.NoError(t, err)
		require.NoError(t, store.EventInsertMany(ctx, tenant, []trigger.Event{
			{TenantID: tenant, Seq: 1, BoardEvent: tracker.BoardEvent{EID: "e1"}},
			{TenantID: tenant, Seq: 2, BoardEvent: tracker.BoardEvent{EID: "e2"}},
		}))
		for _, id := range []string{"b-run", "b-stop", "b-done"} {
			b := &trigger.Bulk{TenantID: tenant, ID: id, Revision: 1, Action: trigger.ActionReplay, CreatedAt: now, Count: 2, Stopped: id == "b-stop"}
			if id == "b-done" {
				b.Next = 2
			}
			require.NoError(t, store.Bulks().Save(ctx, b))
		}
	}
	require.NoError(t, store.Pauses().Save(ctx, &trigger.Pause{Revision: 1, TenantID: "acme", BotID: "b1", By: "cli:mona", At: now}))
}

// run executes the query and returns a line for each document, with its id and its main fields.
func (q *shellQuery) run(ctx context.Context, store *boardmongo.Store) (lines []string, docs []bson.M, err error) {
	coll := store.Database().Collection(q.coll)
	switch q.method {
	case "countDocuments":
		n, err := coll.CountDocuments(ctx, q.args[0])
		return []string{strconv.FormatInt(n, 10)}, nil, err
	case "updateMany":
		_, err := coll.UpdateMany(ctx, q.args[0], q.args[1])
		return nil, nil, err
	case "find":
		opts := options.Find().SetLimit(q.limit)
		if q.sort != nil {
			opts.SetSort(q.sort)
		}
		if len(q.args) > 1 {
			opts.SetProjection(q.args[1])
		}
		cur, err := coll.Find(ctx, q.args[0], opts)
		if err != nil {
			return nil, nil, err
		}
		if err := cur.All(ctx, &docs); err != nil {
			return nil, nil, err
		}
	case "aggregate":
		cur, err := coll.Aggregate(ctx, q.args[0])
		if err != nil {
			return nil, nil, err
		}
		if err := cur.All(ctx, &docs); err != nil {
			return nil, nil, err
		}
	default:
		return nil, nil, fmt.Errorf("%s is not known", q.method)
	}
	for _, d := range docs {
		line := fmt.Sprint(d["_id"])
		if id, ok := d["_id"].(bson.D); ok {
			var values []string
			for _, field := range id {
				values = append(values, fmt.Sprint(field.Value))
			}
			line = strings.Join(values, " ")
		}
		if rows, ok := d["rows"]; ok {
			line += fmt.Sprint(" ", rows)
		}
		lines = append(lines, line)
	}
	return lines, docs, nil
}

// Each query in docs/ops/mongodb-queries.md finds what its heading says.
func TestQueriesOfTheOpsDocs(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	seedDeadLetters(t, store)
	id := func(tenant string, seq int64) string {
		return trigger.EffectID(trigger.EventID(tenant, seq), documentedSub)
	}
	acme := func(seqs ...int64) (out []string) {
		for _, seq := range seqs {
			out = append(out, id("acme", seq))
		}
		return out
	}
	poison := trigger.PoisonID(trigger.EventID("acme", 4))
	failedOf := func(tenant string) []string {
		return []string{id(tenant, 1), id(tenant, 2), id(tenant, 3), trigger.PoisonID(trigger.EventID(tenant, 4)), id(tenant, 16)}
	}
	type want struct {
		lines   []string
		ordered bool
		fields  []string // of each document, beside the id
	}
	wants := map[string]want{
		"Failed rows":                {append(acme(16, 3, 1, 2), poison), true, []string{"event", "errors"}},
		"Failed rows of all tenants": {slices.Concat(failedOf("acme"), failedOf("other")), true, []string{"tenant_id", "reason"}},
		"Causes in all tenants": {
			[]string{"a.example exhausted 503 2", "<nil> exhausted 503 2", "b.example:81 permanent 422 2", "<nil> run_failed 2", "<nil> poison 2"},
			false,
			[]string{"tenants", "first", "last"},
		},
		"Failed rows by reason":      {[]string{"exhausted 2", "permanent 1", "poison 1", "run_failed 1"}, false, []string{"oldest"}},
		"Failed rows by bot":         {[]string{"b1 s1 2", "billing~xbgzxy s2 1", "billing-eu~k3m2aa s1 1", "  1"}, false, nil},
		"Failed rows by error":       {[]string{"503 status 503 2", "422 bot at b.example:81 returned 422 1", "no disk space 1", "undecodable 1"}, false, []string{"said"}},
		"One bot's failed rows":      {acme(3), false, nil},
		"Recent failures":            {acme(1), false, []string{"errors"}},
		"Poison events":              {[]string{poison}, false, nil},
		"One event":                  {[]string{trigger.EventID("acme", 1)}, false, []string{"eid"}},
		"Expired claims":             {[]string{id("acme", 5), id("other", 5)}, false, []string{"worker", "not_before"}},
		"Unconfirmed launches":       {acme(8, 7), true, []string{"delivery_started_at", "bot_id"}},
		"Held rows by trigger":       {[]string{"s1 2", "s2 1"}, false, nil},
		"Due rows by bot":            {[]string{"bot:b1 1"}, false, []string{"due"}},
		"One row's history":          {acme(1), false, []string{"history", "errors", "state", "reason"}},
		"Pauses":                     {[]string{"/acme/b1"}, false, []string{"by", "at"}},
		"Unfinished bulk operations": {[]string{"acme/b-run"}, false, []string{"action", "digest", "next", "count"}},
		"Reset the hole wait":        {}, // an update: its result is checked below
	}
	queries := documentedQueries(t, "../../docs/ops/mongodb-queries.md")
	require.Len(t, queries, len(wants))
	for _, d := range queries {
		w, ok := wants[d.heading]
		require.True(t, ok, "%s: this test does not know what it should find", d.heading)
		delete(wants, d.heading)
		q, err := parseShell(d.text, store.Now())
		require.NoError(t, err, d.heading)
		mon.reset()
		lines, docs, err := q.run(t.Context(), store)
		require.NoError(t, err, d.heading)
		if strings.Contains(d.text, "state: 'failed'") {
			plan := planOf(t, store, mon.finds()[0].body)
			require.Empty(t, plan.Scans, d.heading)
			require.Equal(t, []string{"open_tenant_state"}, plan.Indexes, d.heading)
		}
		if w.ordered {
			require.Equal(t, w.lines, lines, d.heading)
		} else {
			require.ElementsMatch(t, w.lines, lines, d.heading)
		}
		for _, f := range w.fields {
			if f == "errors" && d.heading != "One row's history" {
				continue // not every row has some
			}
			for _, doc := range docs {
				require.Contains(t, doc, f, d.heading)
			}
		}
	}
	require.Empty(t, wants, "queries that the document lacks")
	for tenant, reset := range map[string]bool{"acme": true, "other": false} {
		head, err := store.HeadGet(t.Context(), tenant)
		require.NoError(t, err)
		require.Equal(t, reset, head.PatienceMS == 0, "the hole wait of %s", tenant)
	}
}

// The queries for a rotation of the seal key find exactly the secrets under an old key.
func TestSealKeyQueriesOfTheDocs(t *testing.T) {
	t.Parallel()
	const (
		oldKey = "v1:0a1b2c3d:sealed"
		newKey = "v1:NEWKEYID:sealed"
	)
	store := testdb.Store(t)
	ctx := t.Context()
	for name, secret := range map[string]trigger.Sealed{"old": oldKey, "new": newKey, "none": ""} {
		bot := &trigger.Bot{TenantID: "acme", ID: name + "~m2x7ab", Revision: 1}
		bot.Secret = secret
		require.NoError(t, store.Bots().Save(ctx, bot))
	}
	for name, sealed := range map[string][2]trigger.Sealed{"old": {oldKey}, "old-token": {newKey, oldKey}, "new": {newKey}, "new-token": {newKey, newKey}} {
		hook := &trigger.Hook{TenantID: "acme", ID: name + "~m2x7ab", Revision: 1}
		hook.Secret = sealed[0]
		hook.Token = sealed[1]
		require.NoError(t, store.Hooks().Save(ctx, hook))
	}
	queries := slices.DeleteFunc(documentedQueries(t, "../../docs/reference/access.md"), func(d documented) bool {
		return d.heading != "Find the secrets of an old key"
	})
	require.Len(t, queries, 1)
	found := make(map[string][]string)
	for line := range strings.Lines(queries[0].text) {
		q, err := parseShell(line, store.Now())
		require.NoError(t, err, line)
		found[q.coll], _, err = q.run(ctx, store)
		require.NoError(t, err, line)
	}
	require.Equal(t, []string{"acme/old"}, found["bots"])
	require.ElementsMatch(t, []string{"acme/old", "acme/old-token"}, found["hooks"])
}

func TestShellParserLeavesNothingOut(t *testing.T) {
	t.Parallel()
	now := time.Now()
	q, err := parseShell("db.a.find({'x.y': [1, -2, Long('3')], z: {$gt: ISODate('2026-11-30T09:00:00Z'), $lt: new Date()}, b: true, n: null}, {_id: 0}) // all\n.sort({z: -1}).limit(5)\n", now)
	require.NoError(t, err)
	require.Equal(t, shellQuery{"a", "find", []any{
		bson.D{
			{Key: "x.y", Value: bson.A{int32(1), int32(-2), int64(3)}},
			{Key: "z", Value: bson.D{{Key: "$gt", Value: time.Date(2026, 11, 30, 9, 0, 0, 0, time.UTC)}, {Key: "$lt", Value: now}}},
			{Key: "b", Value: true},
			{Key: "n", Value: nil},
		},
		bson.D{{Key: "_id", Value: int32(0)}},
	}, bson.D{{Key: "z", Value: int32(-1)}}, 5}, q)
	for _, bad := range []string{
		"", "db.a", "db.a.find(", "db.a.find({)", "db.a.find({a: b})", "db.a.find({a: 1}).skip(1)", "db.a.find({}); db.b.find({})",
		"db.a.find({a: new Date(0)})", "db.a.find({a: /x/})", "db.a.find({a: 1 + 1})", "db.a.find().limit('x')", "use acme",
	} {
		_, err := parseShell(bad, now)
		require.Error(t, err, bad)
	}
}
