package compat_test

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// The ids that a migrated board, bot and trigger had in 0.1.0.
const (
	boardUUID   = "01a20000-0000-7000-8000-000000000001"
	botUUID     = "01a20000-0000-7000-8000-000000000002"
	triggerUUID = "01a20000-0000-7000-8000-000000000003"
)

var botSecret = "whsec_" + strings.Repeat("A", 43) + "="

type object = map[string]any

// site is an API whose tenant acme has the migrated board work, bot fixer and trigger fix, and the
// board plan and the bot other.
type site struct {
	store   trigger.Store
	sealer  trigger.Sealer
	handler http.Handler
	token   string
	header  http.Header
}

func newSite(t testing.TB) *site {
	t.Helper()
	ctx := t.Context()
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	store := boardmem.New()
	s := &site{store: store, sealer: sealer, handler: api.New(api.Params{Store: store, Sealer: sealer}), header: http.Header{}}
	_, s.token, err = api.TokenCreate(ctx, store, api.TokenParams{Name: "root", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	s.ok(t, "POST", "/v1/tenants", `{"id":"acme","name":"Acme"}`)
	columns := tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "Todo"}, {ID: "done", Name: "Done"}}}
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work~" + boardUUID, Revision: 1, BoardSpec: columns}))
	secret, err := sealer.Seal(trigger.BotOwner("acme", "fixer~"+botUUID), []byte(botSecret))
	require.NoError(t, err)
	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: "fixer~" + botUUID, Revision: 1, Secret: secret, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1"}}))
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: "acme", ID: "fix~" + triggerUUID + "~0", Revision: 1,
		SubscriptionSpec: trigger.SubscriptionSpec{BotID: "fixer~" + botUUID, On: trigger.EventFilter{BoardID: "work~" + boardUUID}, If: trigger.Conditions{LabelsAll: []string{"fix"}}},
	}))
	s.ok(t, "POST", "boards", `{"name":"plan","columns":[{"id":"next","name":"Next"}]}`)
	s.ok(t, "POST", "bots", `{"name":"other","url":"http://127.0.0.1:1"}`)
	return s
}

// call sends a request. A relative path is below the tenant. body is JSON, or a value.
func (s *site) call(t testing.TB, method, path string, body any) *httptest.ResponseRecorder {
	t.Helper()
	text, isText := body.(string)
	if !isText {
		encoded, err := json.Marshal(body)
		require.NoError(t, err)
		text = string(encoded)
	}
	if path[0] != '/' {
		path = "/v1/tenants/acme/" + path
	}
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(text))
	r.Header = s.header.Clone()
	r.Header.Set("Authorization", "Bearer "+s.token)
	if method == http.MethodPut && !strings.HasSuffix(path, "/pause") {
		r.Header.Set("If-Match", "*")
	}
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	return w
}

func decoded[T any](t testing.TB, w *httptest.ResponseRecorder) (v T) {
	t.Helper()
	require.Less(t, w.Code, 300, w.Body.String())
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &v))
	return v
}

func (s *site) ok(t testing.TB, method, path string, body any) object {
	t.Helper()
	return decoded[object](t, s.call(t, method, path, body))
}

// has requires the fields of a JSON object.
func has(t *testing.T, got any, want string) {
	t.Helper()
	var fields object
	require.NoError(t, json.Unmarshal([]byte(want), &fields))
	require.Subset(t, got, fields)
}

func first(page object) any { return page["items"].([]any)[0] }

func TestDeprecated_Fields(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, c := range []struct{ method, path, body, want string }{
		{"GET", "boards/plan", "", `{"id":"plan","revision":1}`},
		{"GET", "bots/other", "", `{"id":"other","revision":1,"replay":"safe"}`},
		{"POST", "bots", `{"name":"once","url":"http://127.0.0.1:1","replay":"unsafe"}`, `{"id":"once","replay":"unsafe"}`},
		{
			"POST", "hooks", `{"name":"gh","provider":"github","board_id":"plan","columns":{"open":"next","closed":"next"}}`,
			`{"id":"gh","board":"plan","board_id":"plan","path":"/v1/tenants/acme/hooks/gh"}`,
		},
		{
			"POST", "subscriptions", `{"name":"s","enabled":false,"bot_id":"other","on":{"board_id":"plan","to":"next","actors":["mona","fixer"]}}`,
			`{"id":"s","enabled":false,"disabled":true,"bot":"other","bot_id":"other","paused":false,"mode":"direct","max_per_minute":100,"vars":{},"active_from_seq":0,
			  "on":{"board":"plan","board_id":"plan","to":"next","actors":["mona","bot:fixer"]}}`,
		},
		{"POST", "subscriptions", `{"name":"login","bot":"other","on":{"kinds":["card.moved"],"actors":["fixer"]}}`, `{"enabled":true,"on":{"kinds":["card.moved"],"actors":["fixer"]}}`},
		{"POST", "subscriptions/login/pause", `{"note":"not now"}`, `{"id":"login"}`},
		{"GET", "subscriptions/login", "", `{"paused":true,"paused_by":"token:root","paused_why":"not now"}`},
		{
			"POST", "projections", `{"name":"p","enabled":true,"from_board_id":"work","to_board_id":"plan","columns":{"done":"next"}}`,
			`{"id":"p","enabled":true,"from":"work","from_board_id":"work","to_board_id":"plan"}`,
		},
		// The title has everything that the translation of responses must not take for structure.
		{"POST", "cards", `{"board_id":"work","column_id":"todo","title":"\"},\\\\[:<ü>\\"}`, `{"board_id":"work","column_id":"todo","title":"\"},\\\\[:<ü>\\"}`},
		{"POST", "cards/work-1/move", `{"column_id":"done"}`, `{"column":"done","column_id":"done"}`},
		{"POST", "bulk/cards/move", `{"board_id":"work","column_id":"todo","cards":["work-1"]}`, `{}`},
		{"GET", "cards/work-1", "", `{"board_id":"work","column_id":"todo"}`},
		{"PUT", "bots/other/pause", `{}`, `{"tenant_id":"acme","bot_id":"other"}`},
		{"POST", "/v1/tokens", `{"name":"t","role":"bot","tenant_id":"acme","bot_id":"other"}`, `{"tenant":"acme","tenant_id":"acme","bot_id":"other"}`},
	} {
		has(t, s.ok(t, c.method, c.path, c.body), c.want)
	}
	has(t, first(s.ok(t, "GET", "cards?board=work", "")), `{"board_id":"work","column_id":"todo"}`)
	has(t, first(s.ok(t, "GET", "cards/work-1/explain?subscription=fix", "")), `{"subscription_id":"fix","subscription_name":"fix"}`)
	s.ok(t, "DELETE", "hooks/gh", "")
	has(t, s.ok(t, "DELETE", "boards/plan", "")["dangling"].([]any)[0], `{"id":"s"}`)
	has(t, s.ok(t, "GET", "subscriptions/s", ""), `{"dangling":["on.board"]}`)
	require.NotRegexp(t, `enabled|_id|vars|mode`, s.ok(t, "GET", "export", "")["file"])

	s.header.Set(client.DeprecatedFieldsHeader, client.OmitDeprecatedFields)
	require.NotRegexp(t, `"(id|enabled|bot_id|board_id|mode|vars)"`, s.call(t, "GET", "subscriptions", "").Body.String())
}

func TestDeprecated_ErrorsNameTheFieldThatWasSent(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const rest = `"name":"s","if":{"labels_all":["x"]}`
	for _, c := range []struct{ path, body, field string }{
		{"cards", `{"board_id":7,"column_id":"todo","title":"x"}`, "board_id"},
		{"cards", `{"board_id":"work","board":"plan","column":"todo","title":"x"}`, "board_id"},
		{"cards", `{"board_id":"work","board_id":"work","column":"todo","title":"x"}`, "board_id"},
		{"cards", `{"board_id":"work","title":"x"}`, "column"},
		{"subscriptions", `{"bot_id":"nobody",` + rest + `}`, "bot_id"},
		{"subscriptions", `{"bot_id":"` + boardUUID + `",` + rest + `}`, "bot_id"},
		{"subscriptions", `{"bot":"other","on":{"board_id":"nowhere"},` + rest + `}`, "on.board_id"},
		{"subscriptions", `{"bot":"other","enabled":"no",` + rest + `}`, "enabled"},
		{"subscriptions", `{"bot":"other","enabled":true,"disabled":true,` + rest + `}`, "enabled"},
		{"subscriptions", `{"bot":"other","paused":true,` + rest + `}`, "paused"},
		{"subscriptions", `{"bot":"other","vars":{"v":"${card.titel}"},` + rest + `}`, "vars.v"},
	} {
		w := s.call(t, "POST", c.path, c.body)
		require.Equal(t, http.StatusUnprocessableEntity, w.Code, c.body)
		require.Contains(t, w.Body.String(), `"field":"body.`+c.field+`"`, c.body)
	}
	require.NotRegexp(t, `_id|enabled|vars`, s.call(t, "POST", "subscriptions", `{"unknown":1}`).Body.String(), "only current fields are suggested")
}

// A client of either version reads a trigger, edits the fields that it knows, and sends all back.
func TestDeprecated_ResponsesCanBeSentBack(t *testing.T) {
	t.Parallel()
	on := func(o object) object { return o["on"].(object) }
	for name, c := range map[string]struct {
		edit func(object)
		want string
		// repeats is set if sending the same body again must change nothing.
		repeats bool
	}{
		"nothing":             {func(object) {}, `{"bot":"fixer","disabled":false,"on":{"board":"work","board_id":"work"}}`, true},
		"bot":                 {func(o object) { o["bot"] = "other" }, `{"bot":"other"}`, true},
		"bot, without status": {func(o object) { o["bot"] = "other"; delete(o, "status") }, `{"bot":"other"}`, true},
		"disabled":            {func(o object) { o["disabled"] = true }, `{"disabled":true}`, true},
		"no board":            {func(o object) { delete(on(o), "board") }, `{"on":null}`, true},
		"do for bot":          {func(o object) { o["do"] = object{"move": "done"}; delete(o, "bot") }, `{"bot":""}`, true},
		"bot_id":              {func(o object) { o["bot_id"] = "other" }, `{"bot":"other"}`, false},
		"enabled":             {func(o object) { o["enabled"] = false }, `{"disabled":true}`, false},
		"board_id":            {func(o object) { on(o)["board_id"] = "plan" }, `{"on":{"board":"plan","board_id":"plan"}}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			body := s.ok(t, "GET", "subscriptions/fix", "")
			c.edit(body)
			for range map[bool]int{false: 1, true: 2}[c.repeats] {
				got := s.ok(t, "PUT", "subscriptions/fix", body)
				got["on"] = cmp.Or(got["on"], nil)
				has(t, got, c.want)
			}
			stored, err := s.store.Subscriptions().Get(t.Context(), "acme", "fix")
			require.NoError(t, err)
			require.Empty(t, stored.Mode, "the defaults are not stored")
			require.Nil(t, stored.MaxPerMinute)
			require.NotContains(t, stored.Requires, "vars")
		})
	}
	s := newSite(t)
	body := s.ok(t, "GET", "subscriptions/fix", "")
	body["name"] = "copy"
	body["bot"] = "other"
	has(t, s.ok(t, "POST", "subscriptions", body), `{"id":"copy","bot_id":"other"}`)
	for _, path := range []string{"boards/work", "bots/other"} {
		has(t, s.ok(t, "PUT", path, s.ok(t, "GET", path, "")), `{"revision":2}`)
	}
}

func TestDeprecated_UUIDs(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, c := range []struct{ method, path, body, want string }{
		{"GET", "boards/" + boardUUID, "", `{"name":"work"}`},
		{"GET", "bots/fixer~" + botUUID, "", `{"name":"fixer"}`},
		{"PUT", "bots/" + botUUID + "/pause", "{}", `{"bot":"fixer"}`},
		{
			"PUT", "subscriptions/" + triggerUUID, `{"name":"fix","enabled":true,"bot_id":"` + botUUID + `","on":{"board_id":"` + boardUUID + `","to":"done","actors":["` + botUUID + `"]}}`,
			`{"bot":"fixer","on":{"board":"work","board_id":"work","to":"done","actors":["bot:fixer"]}}`,
		},
		{"POST", "cards", `{"board":"` + boardUUID + `","column":"todo","title":"x"}`, `{"board":"work"}`},
		{"GET", "effects?bot=" + botUUID + "&subscription=" + triggerUUID, "", `{"items":[]}`},
		{"POST", "effects/bulk", `{"action":"replay","filter":{"state":"failed","bot":"` + botUUID + `"}}`, `{"count":0}`},
	} {
		has(t, s.ok(t, c.method, c.path, c.body), c.want)
	}
	has(t, first(s.ok(t, "GET", "cards?board="+boardUUID, "")), `{"title":"x"}`)
	require.Equal(t, http.StatusNotFound, s.call(t, "GET", "bots/"+boardUUID, "").Code)
	s.ok(t, "POST", "/v1/tenants", `{"id":"second","name":"Second"}`)
	require.Equal(t, http.StatusNotFound, s.call(t, "GET", "/v1/tenants/second/bots/"+botUUID, "").Code)
	s.ok(t, "POST", "boards", `{"name":"`+boardUUID+`","columns":[{"id":"a"}]}`)
	has(t, s.ok(t, "GET", "boards/"+boardUUID, ""), `{"name":"`+boardUUID+`"}`)

	own := s.ok(t, "POST", "/v1/tokens", `{"name":"own","role":"bot","tenant_id":"acme","bot_id":"`+botUUID+`"}`)
	foreign := s.ok(t, "POST", "/v1/tokens", `{"name":"foreign","role":"bot","tenant_id":"acme","bot_id":"other"}`)
	s.token = own["token"].(string)
	has(t, s.ok(t, "GET", "bots/"+botUUID, ""), `{"name":"fixer"}`)
	s.token = foreign["token"].(string)
	require.Equal(t, http.StatusNotFound, s.call(t, "GET", "bots/"+botUUID, "").Code)
}

func TestDeprecated_LaunchesHaveVars(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.ok(t, "POST", "subscriptions", `{"name":"vars","enabled":true,"bot_id":"other","if":{"labels_all":["fix"]},"vars":{"team":"core","task":"Do ${card.title}"}}`)
	has(t, s.ok(t, "GET", "subscriptions/vars", ""), `{"requires":["vars","expressions"]}`)
	s.ok(t, "POST", "cards", `{"board_id":"work","column_id":"todo","title":"it","labels":["fix"]}`)
	launched := make(launches, 10)
	e := engine.New(engine.Params{Store: s.store, Sealer: s.sealer, Launcher: launched, Name: "new"})
	require.NoError(t, e.Start(t.Context()))
	defer e.Stop()
	for range 2 {
		r := servertest.Recv(t, launched)
		name := tracker.NameOf(r.SubscriptionID)
		require.Contains(t, r.Body, map[string]string{"fix": `"vars":{}`, "vars": `"vars":{"task":"Do it","team":"core"}`}[name])
		has(t, first(s.ok(t, "GET", "effects?subscription="+name, "")), `{"subscription_id":"`+name+`","bot_id":"`+tracker.NameOf(r.BotID)+`"}`)
	}
}

func TestDeprecated_Routes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.token = ""
	has(t, s.ok(t, "GET", "/openapi.json", ""), `{"openapi":"3.1.0"}`)
	require.Equal(t, "/openapi.yaml", s.call(t, "GET", "/docs", "").Header().Get("Location"))
}

// BenchmarkDeprecatedFields shows what the deprecated fields add to a card's move.
func BenchmarkDeprecatedFields(b *testing.B) {
	for _, fields := range []string{"keep", client.OmitDeprecatedFields} {
		b.Run(fields, func(b *testing.B) {
			s := newSite(b)
			s.header.Set(client.DeprecatedFieldsHeader, fields)
			s.ok(b, "POST", "cards", `{"board":"work","column":"todo","title":"A card"}`)
			moves := []string{`{"column":"done"}`, `{"column":"todo"}`}
			for i := 0; b.Loop(); i++ {
				require.Equal(b, http.StatusOK, s.call(b, "POST", "cards/work-1/move", moves[i%2]).Code)
			}
		})
	}
}
