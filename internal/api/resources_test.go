package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// configuredReads has a valid call of each operation that reads a subscription, bot, hook or
// projection.
func configuredReads() map[string]string {
	return map[string]string{
		"list-subscriptions": "/v1/tenants/acme/subscriptions",
		"get-subscription":   "/v1/tenants/acme/subscriptions/greet",
		"list-bots":          "/v1/tenants/acme/bots",
		"get-bot":            "/v1/tenants/acme/bots/" + servertest.BotID,
		"list-instances":     "/v1/tenants/acme/bots/" + servertest.BotID + "/instances",
		"list-hooks":         "/v1/tenants/acme/hooks",
		"get-hook":           "/v1/tenants/acme/hooks/" + servertest.HookID,
		"list-projections":   "/v1/tenants/acme/projections",
		"get-projection":     "/v1/tenants/acme/projections/p-0",
	}
}

func configuredBadParameters(at, in string) (out []badParameter) {
	for _, kind := range []string{"subscription", "bot", "hook", "projection"} {
		list, get := "list-"+kind+"s", "get-"+kind
		out = append(out,
			badParameter{list, "tenant", "/v1/tenants/" + at + "/" + kind + "s", "path.tenant"},
			badParameter{list, "after", "/v1/tenants/acme/" + kind + "s?after=" + in, "query.after"},
			badParameter{list, "limit", "/v1/tenants/acme/" + kind + "s?limit=" + in, "query.limit"},
			badParameter{get, "tenant", "/v1/tenants/" + at + "/" + kind + "s/x", "path.tenant"},
			badParameter{get, "name", "/v1/tenants/acme/" + kind + "s/" + at, "path.name"},
		)
	}
	return out
}

// Valid bodies for the tenant acme.
const (
	goodSubscription = `{"name":"fresh","bot":"implementer","on":{"kinds":["card.created"],"board":"issues","to":"todo"},"args":{"task":"fix\nit"}}`
	goodBot          = `{"name":"fresh","url":"http://127.0.0.1:1/run"}`
	goodHook         = `{"name":"fresh","provider":"github","board":"issues","columns":{"open":"todo","closed":"done"}}`
	goodProjection   = `{"name":"fresh","from":"issues","to":"board-2","columns":{"todo":"next"}}`
)

// board creates another board for acme.
func (b *bundle) board(t *testing.T, id string, columns ...string) {
	t.Helper()
	board := &tracker.Board{TenantID: "acme", ID: id, Revision: 1}
	for _, c := range columns {
		board.Columns = append(board.Columns, tracker.Column{ID: c, Name: c})
	}
	require.NoError(t, b.Mem.Boards().Save(t.Context(), board))
}

// project creates a disabled projection for acme.
func (b *bundle) project(t *testing.T) {
	t.Helper()
	b.board(t, "p-0-a", "todo")
	b.board(t, "p-0-b", "next")
	require.NoError(t, b.Mem.Projections().Save(t.Context(), &trigger.Projection{
		TenantID: "acme", ID: "p-0", Revision: 1, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "p-0-a", ToBoardID: "p-0-b", Columns: map[string]string{"todo": "next"}},
	}))
}

// configuredWrites has a valid call of each operation that writes a subscription, bot, hook or
// projection. Each call has an object of its own.
func (b *bundle) configuredWrites(t *testing.T) map[string]call {
	t.Helper()
	ctx := t.Context()
	sealed := func(owner, secret string) trigger.Sealed {
		out, err := b.Sealer.Seal(owner, []byte(secret))
		require.NoError(t, err)
		return out
	}
	sub := func(id string, enabled bool) string {
		require.NoError(t, b.Mem.Subscriptions().Save(ctx, &trigger.Subscription{
			TenantID: "acme", ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
				Disabled: !enabled, BotID: servertest.BotID, On: trigger.EventFilter{BoardID: "issues", Kinds: []tracker.Kind{tracker.KindEdited}},
			},
		}))
		return "/v1/tenants/acme/subscriptions/" + id
	}
	bot := func(id string, next trigger.Sealed) string {
		require.NoError(t, b.Mem.Bots().Save(ctx, &trigger.Bot{
			TenantID: "acme", ID: id, Revision: 1, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1/", Replay: trigger.ReplaySafe},
			Secret: sealed(trigger.BotOwner("acme", id), servertest.BotSecret), NextSecret: next,
		}))
		return "/v1/tenants/acme/bots/" + id
	}
	fetches := bot("b-pull", "")
	pulls, err := b.Mem.Bots().Get(ctx, "acme", "b-pull")
	require.NoError(t, err)
	pulls.Kind, pulls.URL, pulls.Revision = trigger.BotPull, "", 2
	require.NoError(t, b.Mem.Bots().Save(ctx, pulls))
	hook := func(id string, next trigger.Sealed) string {
		require.NoError(t, b.Mem.Hooks().Save(ctx, &trigger.Hook{
			TenantID: "acme", ID: id, Revision: 1, HookSpec: trigger.HookSpec{Provider: githubsync.Provider, BoardID: "issues", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}},
			Secret: sealed(trigger.HookOwner("acme", id), servertest.HookSecret), NextSecret: next,
		}))
		return "/v1/tenants/acme/hooks/" + id
	}
	projection := func(id string, enabled bool) string {
		b.board(t, id+"-a", "todo")
		b.board(t, id+"-b", "next")
		require.NoError(t, b.Mem.Projections().Save(ctx, &trigger.Projection{
			TenantID: "acme", ID: id, Revision: 1, ProjectionSpec: trigger.ProjectionSpec{
				Disabled: !enabled, FromBoardID: id + "-a", ToBoardID: id + "-b", Columns: map[string]string{"todo": "next"},
			},
		}))
		return "/v1/tenants/acme/projections/" + id
	}
	b.board(t, "board-2", "next")
	as := func(name, body string) string { return strings.Replace(body, `"fresh"`, `"`+name+`"`, 1) }
	next := trigger.Sealed("next")
	const post, put, del = http.MethodPost, http.MethodPut, http.MethodDelete
	return map[string]call{
		"create-subscription":  {post, "/v1/tenants/acme/subscriptions", goodSubscription, 201, "", "BotList"},
		"replace-subscription": {put, sub("s-put", false), as("s-put", goodSubscription), 200, "", "SubscriptionSave"},
		"enable-subscription":  {post, sub("s-on", false) + "/enable", "", 200, "", "HeadLift"},
		"disable-subscription": {post, sub("s-off", true) + "/disable", "", 200, "", "SubscriptionSave"},
		"delete-subscription":  {del, sub("s-del", true), "", 200, "", "SubscriptionDelete"},
		"create-bot":           {post, "/v1/tenants/acme/bots", goodBot, 201, "", "BotSave"},
		"fetch-launches":       {post, fetches + "/fetch", `{"fetch":"12345678","instance":"laptop"}`, 200, "", "BotGet"},
		"replace-bot":          {put, bot("b-put", ""), as("b-put", goodBot), 200, "", "BotSave"},
		"delete-bot":           {del, bot("b-del", ""), "", 200, "", "BotList"},
		"rotate-bot-secret":    {post, bot("b-rot", "") + "/secret", "", 200, "", "BotSave"},
		"finish-bot-rotation":  {del, bot("b-end", next) + "/secret/previous", "", 204, "", "BotGet"},
		"cancel-bot-rotation":  {del, bot("b-no", next) + "/secret/next", "", 204, "", "BotGet"},
		"create-hook":          {post, "/v1/tenants/acme/hooks", strings.NewReplacer("issues", "board-2", "todo", "next", "done", "next").Replace(goodHook), 201, "", "HookSave"},
		"replace-hook":         {put, hook("h-put", ""), as("h-put", goodHook), 200, "", "HookSave"},
		"delete-hook":          {del, hook("h-del", ""), "", 200, "", "HookGet"},
		"rotate-hook-secret":   {post, hook("h-rot", "") + "/secret", "{}", 200, "", "HookSave"},
		"finish-hook-rotation": {del, hook("h-end", next) + "/secret/previous", "", 204, "", "HookGet"},
		"cancel-hook-rotation": {del, hook("h-no", next) + "/secret/next", "", 204, "", "HookGet"},
		"create-projection":    {post, "/v1/tenants/acme/projections", goodProjection, 201, "", "ProjectionSave"},
		"replace-projection":   {put, projection("p-put", false), `{"name":"p-put","from":"p-put-a","to":"p-put-b","columns":{"todo":"next"}}`, 200, "", "ProjectionGet"},
		"enable-projection":    {post, projection("p-on", false) + "/enable", "{}", 200, "", "HeadLift"},
		"disable-projection":   {post, projection("p-off", true) + "/disable", "", 200, "", "ProjectionSave"},
		"delete-projection":    {del, projection("p-del", true), "", 200, "", "ProjectionDelete"},
	}
}

// ask sends a request, with If-Match unless that is empty.
func (b *bundle) ask(t *testing.T, token, method, path, body, ifMatch string) answer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, b.URL+"/v1/tenants/"+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if ifMatch != "" {
		req.Header.Set("If-Match", ifMatch)
	}
	return b.do(t, req)
}

func body[T any](t *testing.T, a answer, status int) (v T) {
	t.Helper()
	require.Equal(t, status, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &v))
	return v
}

// requireRefused checks a response's status and the fields in its errors.
func requireRefused(t *testing.T, a answer, status int, fields ...string) {
	t.Helper()
	require.Equal(t, status, a.Status, a.Body)
	p := a.problem(t)
	require.NotEmpty(t, p.Detail)
	if len(fields) > 0 {
		var have []string
		for _, e := range p.Errors {
			have = append(have, e.Field)
		}
		require.Equal(t, fields, have, a.Body)
	}
}

// All kinds of resources are created once, read, listed, edited with If-Match, and deleted.
// Those of another tenant are not found.
func TestConfiguredThings(t *testing.T) {
	t.Parallel()
	for kind, good := range map[string]string{"subscriptions": goodSubscription, "bots": goodBot, "hooks": goodHook, "projections": goodProjection} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.board(t, "board-2", "next")
			editor, other := b.role(t, trigger.RoleEditor, "acme", "e"), b.role(t, trigger.RoleEditor, "other", "o")
			list := "acme/" + kind
			type thing struct {
				Name   string `json:"name"`
				Status struct {
					Revision int64 `json:"revision"`
				} `json:"status"`
			}
			before := body[Page[thing]](t, b.ask(t, editor, "GET", list, "", ""), 200)
			a := b.ask(t, editor, "POST", list, good, "")
			made := body[thing](t, a, 201)
			require.Equal(t, "fresh", made.Name)
			require.EqualValues(t, 1, made.Status.Revision)
			require.Regexp(t, `^"1~[a-z2-7]{6}"$`, a.Header.Get("ETag"))
			require.Equal(t, "/v1/tenants/"+list+"/"+made.Name, a.Header.Get("Location"))
			at := list + "/" + made.Name
			a = b.ask(t, editor, "GET", at, "", "")
			require.Equal(t, made, body[thing](t, a, 200))
			require.Regexp(t, `^"1~[a-z2-7]{6}"$`, a.Header.Get("ETag"))
			if kind != "projections" { // whose boards are taken too
				requireRefused(t, b.ask(t, editor, "POST", list, good, ""), 409)
			}
			require.Len(t, body[Page[thing]](t, b.ask(t, editor, "GET", list, "", ""), 200).Items, len(before.Items)+1)

			edited := good
			requireRefused(t, b.ask(t, editor, "PUT", at, edited, ""), 428)
			requireRefused(t, b.ask(t, editor, "PUT", at, edited, `"7"`), 412)
			a = b.ask(t, editor, "PUT", at, edited, `"1"`)
			require.EqualValues(t, 2, body[thing](t, a, 200).Status.Revision)
			require.Regexp(t, `^"2~`, a.Header.Get("ETag"))
			requireRefused(t, b.ask(t, editor, "PUT", at, edited, `"1"`), 412)
			require.EqualValues(t, 3, body[thing](t, b.ask(t, editor, "PUT", at, edited, "*"), 200).Status.Revision)
			requireRefused(t, b.ask(t, editor, "PUT", at, `{"name":"fresh"}`, "*"), 422)
			requireRefused(t, b.ask(t, editor, "PUT", at, strings.Replace(edited, "{", `{"colour":1,`, 1), "*"), 422, "body.colour")
			requireRefused(t, b.ask(t, editor, "PUT", at, strings.Replace(edited, `"fresh"`, `{"$ne":""}`, 1), "*"), 422, "body.name")
			requireRefused(t, b.ask(t, editor, "PUT", at, strings.Replace(edited, "fresh", "s3cret Name", 1), "*"), 422, "body.name")
			requireRefused(t, b.ask(t, editor, "PUT", at, strings.Replace(edited, "fresh", strings.Repeat("n", 64), 1), "*"), 422, "body.name")

			// A name never changes.
			second := strings.Replace(good, "fresh", "second", 1)
			if kind == "projections" {
				second = strings.NewReplacer("issues", "board-2", "board-2", "issues", "todo", "next", "next", "todo").Replace(second)
			}
			a = b.ask(t, editor, "POST", list, second, "")
			require.Equal(t, 201, a.Status, a.Body)
			requireRefused(t, b.ask(t, editor, "PUT", at, second, `"3"`), 422, "body.name")

			// Another tenant's.
			for _, c := range [][2]string{{"GET", ""}, {"PUT", edited}, {"DELETE", ""}} {
				mine := b.ask(t, other, c[0], "other/"+kind+"/"+made.Name, c[1], "*")
				require.Equal(t, 404, mine.Status, mine.Body)
				nobodys := b.ask(t, other, c[0], "other/"+kind+"/nobody", c[1], "*")
				require.Equal(t, nobodys.Body, mine.Body)
				require.Equal(t, 404, b.ask(t, other, c[0], at, c[1], "*").Status)
			}
			require.Equal(t, 404, b.ask(t, other, "POST", list, good, "").Status)
			require.NotContains(t, b.ask(t, other, "GET", "other/"+kind, "", "").Body, made.Name)

			requireRefused(t, b.ask(t, editor, "DELETE", at, "", `"2"`), 412)
			require.Less(t, b.ask(t, editor, "DELETE", at, "", `"3"`).Status, 300)
			for _, c := range [][2]string{{"GET", ""}, {"PUT", edited}, {"DELETE", ""}} {
				requireRefused(t, b.ask(t, editor, c[0], at, c[1], "*"), 404)
			}
			require.Equal(t, 201, b.ask(t, editor, "POST", list, strings.Replace(good, "fresh", "edited", 1), "").Status)
		})
	}
}

// While resources are created and deleted between pages, each other one is listed exactly
// once.
func TestPagesOfConfiguredThings(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	viewer := b.token(t, "acme")
	save := func(i int) {
		id := fmt.Sprintf("s-%03d", i)
		require.NoError(t, b.Mem.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID}}))
		if i < 90 {
			require.NoError(t, b.Mem.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: id, Revision: 1, BotSpec: trigger.BotSpec{URL: "http://h/"}}))
		}
	}
	for i := range 120 {
		save(i)
	}
	seen := make(map[string]int)
	for kind, want := range map[string]int{"subscriptions": 120, "bots": 91} {
		clear(seen)
		n, query := 0, "?limit=25"
		for query != "" {
			page := body[Page[struct {
				Name string `json:"name"`
			}]](t, b.ask(t, viewer, "GET", "acme/"+kind+query, "", ""), 200)
			require.LessOrEqual(t, len(page.Items), 25)
			for _, item := range page.Items {
				seen[item.Name]++
				n++
			}
			query = ""
			if page.Next != "" {
				query = "?limit=25&after=" + page.Next
			}
		}
		require.Equal(t, want, n, kind)
		require.Len(t, seen, want, kind)
	}
	for _, cursor := range []string{newCursor("bots", "s-001"), "AAAA", "s3cret"} {
		requireRefused(t, b.ask(t, viewer, "GET", "acme/subscriptions?after="+cursor, "", ""), 422, "query.after")
	}
}

// A repeated create with the same key returns the first object and creates no second one.
func TestCreatesAreMadeOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.board(t, "board-2", "next")
	a := b.api
	ctx := t.Context()
	fresh := func() *newResource[Bot] {
		return &newResource[Bot]{TenantInput{"acme"}, Bot{Named: config.Named{Name: "fresh"}, BotSpec: trigger.BotSpec{URL: "http://h/"}}}
	}
	create := func(ctx context.Context) *made[Bot] {
		out, err := botResource(a).post(ctx, fresh())
		require.NoError(t, err)
		return out
	}
	keyed := func(seed string, again bool) context.Context {
		return context.WithValue(ctx, createKeyKey{}, createKey{id: seed, again: again, used: new(atomic.Bool)})
	}
	first := create(keyed("the-one", false))
	require.NotEmpty(t, first.Body.Secret)
	first.Body.Secret = "" // it is not shown again
	// The same holds if the repetition does not know of the first call.
	for _, again := range []bool{true, false} {
		require.Equal(t, first, create(keyed("the-one", again)))
	}
	_, err := botResource(a).post(keyed("another", true), fresh())
	require.ErrorContains(t, err, "of this name")
}

// The audit log has each change with the object before and after it, without secrets.
func TestChangesAreNoted(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.api
	trail := []change{}
	ctx := context.WithValue(t.Context(), changesKey{}, &trail)
	k := botResource(a)
	_, err := k.post(ctx, &newResource[Bot]{TenantInput{"acme"}, Bot{
		Named: config.Named{Name: "fresh"}, BotSpec: trigger.BotSpec{URL: "http://h/?token=s3cret"}, SecretBody: SecretBody{servertest.BotSecret},
	}})
	require.NoError(t, err)
	id := trail[0].ID
	fresh := &ResourceEdit{ResourceInput: ResourceInput{TenantInput{"acme"}, id}}
	made, err := k.rotate(ctx, fresh, "")
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, made.Body.Secret)
	require.NoError(t, k.endRotation(ctx, fresh, true))
	_, err = k.drop(ctx, fresh)
	require.NoError(t, err)
	require.Len(t, trail, 4)
	for i, c := range trail {
		require.Equal(t, "bot", c.Kind)
		require.Equal(t, id, c.ID)
		require.Equal(t, i == 0, c.Before == nil)
		require.Equal(t, i == 3, c.After == nil)
	}
	text, err := json.Marshal(trail)
	require.NoError(t, err)
	b.CheckHidden(t, "the trail", string(text))
	require.Zero(t, trail[1].Before.(Bot).RotatingSince)
	require.NotZero(t, trail[1].After.(Bot).RotatingSince)
	require.Zero(t, trail[2].After.(Bot).RotatingSince)
}
