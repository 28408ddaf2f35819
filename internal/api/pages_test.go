package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// listOf describes one list operation and how to fill the list.
type listOf struct {
	path string
	// key is the field that identifies an item.
	key string
	// n is the number of items; pagesOf if it is 0.
	n int
	// row creates the i-th item and returns its key. All items have the same time. Those from
	// pagesOf on are created while the list is read.
	row func(i int) string
	// touch changes or deletes an item; nil if items never change.
	touch func(i int)
}

// pagesOf is the number of items when the first page is read.
const pagesOf = 30

// lists has each list operation.
func (b *bundle) lists(t *testing.T) map[string]listOf {
	t.Helper()
	ctx, mem, at := t.Context(), b.Mem, b.Mem.Now()
	ok := func(err error) { require.NoError(t, err) }
	// The ids don't reveal the order of creation.
	name := func(i int) string { return fmt.Sprintf("r-%02d", i*37%100) }
	kind := func(path string, save func(id string) error, remove func(ctx context.Context, tenant, id string, rev int64) error) listOf {
		return listOf{
			path: acme + "/" + path, key: "name",
			row:   func(i int) string { ok(save(name(i))); return name(i) },
			touch: func(i int) { ok(remove(ctx, "acme", name(i), 1)) },
		}
	}
	sub := func(id string) error {
		return mem.Subscriptions().Save(ctx, &trigger.Subscription{
			TenantID: "acme", ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}}, UpdatedAt: at,
		})
	}
	audit := func(tenant string) func(int) string {
		return func(int) string {
			e := &trigger.AuditEntry{Revision: 1, TenantID: tenant, ID: trigger.AuditID(at), At: at, Operation: "x", AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditBegun}}
			ok(mem.Audit().Save(ctx, e))
			return e.ID
		}
	}
	// A row, up to whose event the log has been written.
	logged := func(seq int64, with func(*trigger.Effect)) string {
		id := b.rowIn(t, seq, trigger.StateFailed, with)
		_, err := mem.HeadLift(ctx, "acme")
		ok(err)
		return id
	}
	// Rows of six events, five of each.
	effect := func(i int) string {
		return logged(int64(1+i%6), func(e *trigger.Effect) {
			e.CardID, e.SubscriptionID, e.CreatedAt, e.UpdatedAt = "of-effects", name(i), at, at
			e.ID = trigger.EffectID(trigger.EventID("acme", e.EventSeq), e.SubscriptionID)
		})
	}
	replayed := func(i int) {
		_, err := b.api.Dead.Decide(ctx, trigger.Decision{
			TenantID: "acme", EffectID: trigger.EffectID(trigger.EventID("acme", int64(1+i%6)), name(i)), Action: trigger.ActionReplay, By: "test",
		})
		ok(err)
	}
	card := func(i int) string {
		b.newCard(t, name(i), func(c *tracker.Card) { c.ColumnID, c.Position = "todo", "" })
		return name(i)
	}
	changed := func(id string, f func(c *tracker.Card, e *tracker.BoardEvent)) string {
		out, err := b.engine.Board.Change(ctx, "acme", id, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			e := &tracker.BoardEvent{Kind: tracker.KindEdited}
			f(c, e)
			return c, e, nil
		})
		ok(err)
		seqs, err := b.engine.Board.Relay.Card(ctx, "acme", id)
		ok(err)
		return strconv.FormatInt(seqs[out.Event.EID], 10)
	}
	edited := func(id string) func(i int) string {
		return func(i int) string {
			return changed(id, func(c *tracker.Card, _ *tracker.BoardEvent) { c.Title = fmt.Sprint("title ", i) })
		}
	}
	moved := func(i int) {
		changed(name(i), func(c *tracker.Card, e *tracker.BoardEvent) {
			e.Kind, e.FromColumn, e.ToColumn = tracker.KindMoved, c.ColumnID, "done"
			c.ColumnID = "done"
		})
	}
	return map[string]listOf{
		"list-boards": kind("boards", func(id string) error {
			return mem.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: id, Revision: 1, UpdatedAt: at, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "a", Name: "a"}}}})
		}, mem.Boards().Delete),
		"list-board-people": b.declaredList(t, "people", name),
		"list-board-labels": b.declaredList(t, "labels", name),
		"list-bots": kind("bots", func(id string) error {
			return mem.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: id, Revision: 1, BotSpec: trigger.BotSpec{URL: "http://h/"}, UpdatedAt: at})
		}, mem.Bots().Delete),
		"list-hooks": kind("hooks", func(id string) error {
			return mem.Hooks().Save(ctx, &trigger.Hook{TenantID: "acme", ID: id, Revision: 1, HookSpec: trigger.HookSpec{Provider: githubsync.Provider, BoardID: "issues", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}}, UpdatedAt: at})
		}, mem.Hooks().Delete),
		"list-subscriptions":      kind("subscriptions", sub, mem.Subscriptions().Delete),
		"list-subscription-stats": kind("stats/subscriptions", sub, mem.Subscriptions().Delete),
		"list-projections": kind("projections", func(id string) error {
			return mem.Projections().Save(ctx, &trigger.Projection{
				TenantID: "acme", ID: id, Revision: 1, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "f-" + id, ToBoardID: "t-" + id, Columns: map[string]string{"a": "b"}}, UpdatedAt: at,
			})
		}, mem.Projections().Delete),
		"list-tokens": {path: "/v1/tokens", key: "id", row: func(i int) string {
			ok(mem.Tokens().Save(ctx, &trigger.Token{Revision: 1, ID: name(i), Hash: name(i), Name: "x", Role: trigger.RoleViewer, TenantID: "acme", CreatedAt: at}))
			return name(i)
		}, touch: func(i int) { b.revoke(t, name(i)) }},
		"list-people": {path: "/v1/people", key: "name", row: func(i int) string {
			ok(mem.Tokens().Save(ctx, &trigger.Token{Revision: 1, ID: name(i), Hash: name(i), Name: name(i), Role: trigger.RoleViewer, TenantID: "acme", CreatedAt: at}))
			return name(i)
		}, touch: func(i int) { b.revoke(t, name(i)) }},
		"list-assignees": {path: acme + "/assignees", key: "name", row: func(i int) string {
			ok(mem.Tokens().Save(ctx, &trigger.Token{Revision: 1, ID: name(i), Hash: name(i), Name: name(i), Role: trigger.RoleViewer, TenantID: "acme", Session: true}))
			return name(i)
		}, touch: func(i int) { b.revoke(t, name(i)) }},
		"list-replicas": {path: "/v1/replicas", key: "name", row: func(i int) string {
			ok(mem.Replicas().Save(ctx, &trigger.Replica{Revision: 1, Name: name(i), At: at}))
			return name(i)
		}, touch: func(i int) { ok(mem.Replicas().Delete(ctx, "", name(i), 1)) }},
		"list-all-pauses": {path: "/v1/pauses", key: "bot", row: func(i int) string {
			ok(mem.Pauses().Save(ctx, &trigger.Pause{Revision: 1, TenantID: "acme", BotID: name(i), At: at}))
			return name(i)
		}, touch: func(i int) {
			ok(mem.Pauses().Delete(ctx, "", "acme/"+name(i), 1))
		}},
		"list-tenants": {path: "/v1/tenants", key: "tenant_id", row: func(i int) string {
			_, err := mem.HeadLift(ctx, name(i))
			ok(err)
			return name(i)
		}},
		"list-postgres-tenants": {path: "/v1/postgres/tenants", key: "id", row: func(i int) string {
			ok(mem.Tenants().Save(ctx, &trigger.Tenant{ID: name(i), Revision: 1, Postgres: true}))
			return name(i)
		}},
		"list-fleet-audit":  {path: "/v1/audit", key: "id", row: audit("")},
		"list-audit":        {path: acme + "/audit", key: "id", row: audit("acme")},
		"list-cards":        {path: acme + "/cards?board=issues&column=todo", key: "id", row: card, touch: moved},
		"list-events":       {path: acme + "/events", key: "seq", row: edited(servertest.IssueCard())},
		"list-card-events":  {path: acme + "/cards/" + servertest.IssueCard() + "/events", key: "seq", row: edited(servertest.IssueCard())},
		"get-card-timeline": {path: acme + "/cards/" + servertest.IssueCard() + "/timeline", key: "seq", row: edited(servertest.IssueCard())},
		"list-effects":      {path: acme + "/effects", key: "id", row: effect, touch: replayed},
		"log-subscriptions": {path: acme + "/subscription-log", key: "id", row: effect, touch: replayed},
		"list-card-effects": {path: acme + "/cards/of-effects/effects", key: "id", row: effect, touch: replayed},
		"list-fleet-effects": {path: "/v1/effects", key: "id", row: func(i int) string {
			tenant := []string{"a", "a-b", "b"}[i%3]
			row := trigger.Effect{ID: trigger.EffectID(trigger.EventID(tenant, 1), name(i)), TenantID: tenant, State: trigger.StateFailed}
			_, err := mem.EffectMaterialize(ctx, tenant, []trigger.Effect{row})
			ok(err)
			return row.ID
		}},
		"list-comments": {path: acme + "/cards/" + servertest.IssueCard() + "/comments", key: "id", row: func(i int) string {
			_, err := b.engine.Board.Comment(ctx, "acme", servertest.IssueCard(), tracker.Comment{ID: name(i)}, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return c, &tracker.BoardEvent{Kind: tracker.KindCommented}, c.AddComment("x")
			})
			ok(err)
			return name(i)
		}},
		"list-subscription-versions": {path: acme + "/subscriptions/greet/versions", key: "revision", row: func(i int) string {
			b.retitled(t, at.Add(time.Duration(i)*time.Second-time.Hour), name(i))
			return strconv.Itoa(i + 1)
		}},
		"log-subscription": {path: acme + "/subscriptions/greet/log", key: "id", row: func(i int) string {
			return logged(int64(1+i*37%100), func(e *trigger.Effect) { e.CreatedAt, e.UpdatedAt = at, at })
		}},
		"explain-card": {path: acme + "/cards/" + servertest.IssueCard() + "/explain", key: "subscription", n: 220, row: func(i int) string {
			id := fmt.Sprintf("r-%03d", i*37%1000)
			ok(sub(id))
			return id
		}},
	}
}

// While items are created, changed and deleted between pages, each other item is listed
// exactly once, even if all have the same time.
func TestPagesOfEachList(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	names := setup(t).lists(t)
	for _, item := range wholeDocument().Paths {
		for _, op := range operationsOf(item) {
			for _, p := range op.Parameters {
				isList := op.OperationID != "stream-events" && op.OperationID != "prune-postgres"
				if p.Name == "after" && isList {
					require.Contains(t, names, op.OperationID, "a list without a row in the table")
				}
			}
		}
	}
	for op := range names {
		for _, limit := range []int{7, 25} {
			t.Run(fmt.Sprint(op, "/", limit), func(t *testing.T) {
				t.Parallel()
				b := filled(t)
				b.newCard(t, "of-effects")
				list := b.lists(t)[op]
				n := max(list.n, pagesOf)
				keys := make([]string, n)
				for i := range keys {
					keys[i] = list.row(i)
				}
				admin, seen, next, more := b.token(t, ""), make(map[string]int), "", n
				path, query, _ := strings.Cut(list.path, "?")
				given, err := url.ParseQuery(query)
				require.NoError(t, err)
				if list.n == 0 {
					given.Set("limit", strconv.Itoa(limit))
				}
				for page := range 200 {
					var got struct {
						Items []map[string]json.RawMessage `json:"items"`
						Next  json.RawMessage              `json:"next"`
					}
					a := b.get(t, admin, path+"?"+given.Encode())
					require.Equal(t, 200, a.Status, a.Body)
					require.NoError(t, json.Unmarshal([]byte(a.Body), &got))
					if list.n == 0 {
						require.LessOrEqual(t, len(got.Items), limit)
					}
					for _, item := range got.Items {
						seen[strings.Trim(string(item[list.key]), `"`)]++
					}
					if next = strings.Trim(string(got.Next), `"`); next == "" {
						break
					}
					given.Set("after", next)
					if more < n+8 {
						list.row(more)
						more++
					}
					if at := page * 3; list.touch != nil && at < n {
						list.touch(at) // each third row, seen or not
					}
				}
				require.Empty(t, next, "it has no end")
				for i, key := range keys {
					if list.touch != nil && i%3 == 0 {
						continue
					}
					require.Equal(t, 1, seen[key], "row %d, %s", i, key)
				}
			})
		}
	}
}

// All creates accept an Idempotency-Key. A repeated call creates nothing, and different
// callers can use the same key.
func TestEachCreateIsMadeOnce(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin, second := b.token(t, ""), b.token(t, "")
	calls := b.writes(t)
	creates := 0
	for _, item := range wholeDocument().Paths {
		for _, op := range operationsOf(item) {
			made := op.Responses["201"] != nil
			require.Equal(t, made, op.Metadata["creates"] == true, op.OperationID)
			takes := slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool { return p.Name == idempotencyHeader })
			require.Equal(t, made, takes, op.OperationID)
			if !made {
				continue
			}
			creates++
			c := calls[op.OperationID]
			first := b.keyed(t, admin, c.path, c.body, "one")
			require.Equal(t, 201, first.Status, "%s: %s", op.OperationID, first.Body)
			again := b.keyed(t, admin, c.path, c.body, "one")
			if op.OperationID == "create-token" {
				require.Equal(t, 409, again.Status, "what it is can't be shown again")
			} else {
				require.Equal(t, first.id(t), again.id(t), op.OperationID)
			}
			require.Equal(t, 422, b.keyed(t, admin, c.path, c.body+" ", "one").Status, op.OperationID)
			other := b.keyed(t, second, c.path, c.body, "one")
			require.Contains(t, []int{201, 409, 422}, other.Status, "%s: %s", op.OperationID, other.Body) // else the name is taken, or the boards
			require.NotContains(t, other.Body, idempotencyHeader, op.OperationID)
			if other.Status == 201 && op.OperationID != "run-subscription" { // its answer names the effect
				require.NotEqual(t, first.id(t), other.id(t), op.OperationID)
			}
		}
	}
	require.Greater(t, creates, 8)
}

func (b *bundle) page(t *testing.T, token, path string) (p Page[Effect]) {
	t.Helper()
	a := b.get(t, token, path)
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &p))
	return p
}

func TestCursors(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.rows(t, "acme", 3)
	b.rows(t, "other", 3)
	admin := b.token(t, "")
	others := b.page(t, admin, "/v1/tenants/other/effects?limit=1").Next
	mine := b.page(t, admin, "/v1/tenants/acme/effects?limit=1").Next
	require.Len(t, b.page(t, admin, "/v1/tenants/acme/effects?after="+mine).Items, 2)
	for name, after := range map[string]string{
		"another tenant's": others, "cut": mine[:12], "longer": mine + "A", "padded": mine + "=",
		"an id": "acme/000000000001|greet", "garbage": "s3cret-x'{$ne}", "too long": strings.Repeat("A", 201),
		"not text":      newCursor("effects", "acme/\xff\xfe"),
		"no id":         newCursor("effects", "acme/"),
		"a regexp":      newCursor("effects", "acme/.*"),
		"a NUL in it":   newCursor("effects", "acme/000000000001|\x00"),
		"line break":    mine[:4] + "\n" + mine[4:],
		"tenant's name": newCursor("effects", "acme"),
	} {
		a := b.get(t, admin, "/v1/tenants/acme/effects?after="+url.QueryEscape(after))
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s: %s", name, a.Body)
		p := a.problem(t)
		require.Len(t, p.Errors, 1)
		require.Contains(t, p.Errors[0].Field, "after")
	}
}

// Pages of large items end early, and the cursors lead to every item.
func TestPagesOfLargeItems(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	labels := make([]string, tracker.LabelsMax)
	for i := range labels {
		labels[i] = fmt.Sprintf("%0*d", tracker.LabelMaxBytes, i)
	}
	const n = 30
	b.newCard(t, "c", func(c *tracker.Card) { c.Labels, c.Assignees = labels, labels })
	for i := range n - 1 { // each event has 100 KB
		require.Equal(t, 200, b.send(t, e, "PATCH", acme+"/cards/c", "", fmt.Sprintf(`{"title":"t%d"}`, i)).Status)
	}
	for i := range n {
		require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
			TenantID: "acme", ID: fmt.Sprintf("large-%02d", i), Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
				Disabled: true, BotID: servertest.BotID, Args: map[string]string{"k": strings.Repeat("<", 100_000)},
			},
		}))
	}
	for path, key := range map[string]string{"/events?order=asc": "seq", "/events?order=desc": "seq", "/cards/c/events?": "seq", "/subscriptions?": "name"} {
		seen, pages := map[any]bool{}, 0
		for after := ""; ; pages++ {
			var page struct {
				Items []map[string]any `json:"items"`
				Next  any              `json:"next"`
			}
			got := b.get(t, e, acme+path+"&limit=100"+after)
			require.Equal(t, 200, got.Status)
			require.Less(t, len(got.Body), 700_000, path)
			require.NoError(t, json.Unmarshal([]byte(got.Body), &page))
			require.NotEmpty(t, page.Items, path)
			for _, item := range page.Items {
				require.False(t, seen[item[key]], "%s: %v comes twice", path, item[key])
				seen[item[key]] = true
			}
			if page.Next == nil {
				break
			}
			after = fmt.Sprintf("&after=%v", page.Next)
		}
		require.GreaterOrEqual(t, len(seen), n, path)
		require.Equal(t, n/6, pages+1, path)
	}
}
