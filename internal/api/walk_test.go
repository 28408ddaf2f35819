package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These tests call each operation in the OpenAPI document. The valid calls come from tables:
// calls and adminCalls for reads, writes for the others. An operation without an entry fails
// the test.

// missing has a valid id for each path parameter that no object has.
var missing = map[string]string{
	"effect":       "acme/000000000998|nobody",
	"card":         "nobody",
	"bot":          "nobody",
	"name":         "nobody",
	"subscription": "nobody",
	"bulk":         "nobody",
	"board":        "nobody",
	"hook":         "nobody",
	"projection":   "nobody",
	"seq":          "998",
	"rev":          "998",
	"comment":      "nobody",
	"token":        "nobody",
}

// goodCalls returns a valid call of each operation, for tenant acme.
func (b *bundle) goodCalls(t *testing.T) map[string]call {
	t.Helper()
	out := b.writes(t)
	reads := calls()
	maps.Copy(reads, adminCalls())
	maps.Copy(reads, editorReads())
	for op, path := range reads {
		out[op] = call{method: http.MethodGet, path: path, status: http.StatusOK}
	}
	// Reads of objects that a write created.
	out["get-bulk"] = call{method: http.MethodGet, path: strings.TrimSuffix(out["stop-bulk"].path, "/stop"), status: http.StatusOK}
	out["get-bulk-fleet"] = call{method: http.MethodGet, path: strings.TrimSuffix(out["stop-bulk-fleet"].path, "/stop"), status: http.StatusOK}
	b.newCard(t, "get-comment")
	_, err := b.engine.Board.Comment(t.Context(), "acme", "get-comment", tracker.Comment{ID: "comment-1", Body: "text"},
		func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card.CommentCount > 0 {
				return nil, nil, nil
			}
			return card, &tracker.BoardEvent{Kind: tracker.KindCommented}, nil
		})
	require.NoError(t, err)
	out["get-comment"] = call{method: http.MethodGet, path: "/v1/tenants/acme/cards/get-comment/comments/comment-1", status: http.StatusOK}
	return out
}

type walked struct {
	op *huma.Operation
	call
}

// walk returns each operation of the document with a valid call.
func (b *bundle) walk(t *testing.T) map[string]walked {
	t.Helper()
	good := b.goodCalls(t)
	out := make(map[string]walked)
	for path, item := range wholeDocument().Paths {
		if takesNoToken(path) {
			continue
		}
		for _, op := range operationsOf(item) {
			c, ok := good[op.OperationID]
			require.True(t, ok, "no good call of %s in the tables of the tests", op.OperationID)
			require.Equal(t, op.Method, c.method, op.OperationID)
			require.NotNil(t, fill(path, c.path), "%s: %s", op.OperationID, c.path)
			out[op.OperationID] = walked{op, c}
		}
	}
	require.Greater(t, len(out), 30)
	return out
}

// fill returns the values of the parameters in a path.
func fill(template, path string) map[string]string {
	path, _, _ = strings.Cut(path, "?")
	names, values := strings.Split(template, "/"), strings.Split(path, "/")
	if len(names) != len(values) {
		return nil
	}
	out := make(map[string]string)
	for i, name := range names {
		if p, ok := strings.CutPrefix(name, "{"); ok {
			out[strings.TrimSuffix(p, "}")] = values[i]
		} else if name != values[i] {
			return nil
		}
	}
	return out
}

// with returns the call with one parameter's value replaced.
func (w walked) with(p *huma.Param, value string) call {
	c := w.call
	path, query, _ := strings.Cut(c.path, "?")
	switch p.In {
	case "path":
		names, parts := strings.Split(w.op.Path, "/"), strings.Split(path, "/")
		for i, name := range names {
			if name == "{"+p.Name+"}" {
				parts[i] = url.PathEscape(value)
			}
		}
		path = strings.Join(parts, "/")
	case "query":
		values, _ := url.ParseQuery(query)
		values.Set(p.Name, value)
		query = values.Encode()
	}
	c.path = path
	if query != "" {
		c.path += "?" + query
	}
	return c
}

// withMissing returns the call with all ids replaced by missing ones.
func (w walked) withMissing(t *testing.T) call {
	t.Helper()
	_, query, _ := strings.Cut(w.path, "?")
	given, _ := url.ParseQuery(query)
	for _, p := range w.op.Parameters {
		if p.Name == "tenant" || (p.In == "query" && !given.Has(p.Name)) || p.In == "header" {
			continue
		}
		id, ok := missing[p.Name]
		if !ok && p.In == "path" {
			require.Fail(t, "no id that is missing", "%s %s", w.op.OperationID, p.Name)
		}
		if ok {
			w.call = w.with(p, id)
		}
	}
	for _, id := range []string{servertest.BotID, servertest.HookID, servertest.SecondID, "greet", "issues", servertest.IssueCard()} { // those that a body may refer to
		w.body = strings.ReplaceAll(w.body, `"`+id+`"`, `"nobody"`)
	}
	return w.call
}

// With a token of another tenant, a call on acme's objects gets the same 404 or 403 as one on
// a tenant or objects that don't exist.
func TestWalkCrossTenant(t *testing.T) {
	t.Parallel()
	b := filled(t)
	require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "other", ID: "bot-o", BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1", Replay: trigger.ReplaySafe}, Secret: "x", Revision: 1}))
	tokens := map[string]string{
		"viewer": b.role(t, trigger.RoleViewer, "other", "v"), "editor": b.role(t, trigger.RoleEditor, "other", "e"),
		"bot": b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "other", BotID: "bot-o"}),
	}
	for id, w := range b.walk(t) {
		if id == aboutCaller {
			continue
		}
		before := b.state(t)
		for role, token := range tokens {
			got := b.write(t, token, w.call)
			require.Contains(t, []int{http.StatusNotFound, http.StatusForbidden}, got.Status, "%s, %s: %s", id, role, got.Body)
			if !strings.Contains(w.op.Path, "{tenant}") {
				continue
			}
			nowhere := w
			nowhere.path = strings.Replace(w.path, "/v1/tenants/acme", "/v1/tenants/nobody", 1)
			want := b.write(t, token, nowhere.withMissing(t))
			require.Equal(t, want.Status, got.Status, "%s, %s", id, role)
			require.Equal(t, want.Body, got.Body, "%s, %s", id, role)

			// Acme's objects can't be reached below the path of the token's own tenant.
			own := w
			own.path = strings.Replace(w.path, "/v1/tenants/acme", "/v1/tenants/other", 1)
			without := own.withMissing(t)
			if without.path == own.path && without.body == own.body {
				continue // it names nothing of acme's
			}
			got, want = b.write(t, token, own.call), b.write(t, token, without)
			require.Equal(t, want.Status, got.Status, "%s, %s, under its own path: %s\n%s", id, role, got.Body, want.Body)
			if got.Status >= 300 {
				require.Equal(t, want.Body, got.Body, "%s, %s, under its own path", id, role)
			}
		}
		after := b.state(t)
		require.Equal(t, before.Rows, after.Rows, id)
		require.Equal(t, before.Subs, after.Subs, id)
		require.Equal(t, before.Lanes, after.Lanes, id)
		require.ElementsMatch(t, ofTenant(before.Pauses, "acme"), ofTenant(after.Pauses, "acme"), id)
	}
}

func ofTenant(all []trigger.Pause, tenant string) []trigger.Pause {
	return slices.DeleteFunc(slices.Clone(all), func(p trigger.Pause) bool { return p.TenantID != tenant })
}

// names reports whether the response has an error for the field.
func (a answer) names(t *testing.T, field string) bool {
	t.Helper()
	return slices.ContainsFunc(a.problem(t).Errors, func(e ProblemField) bool { return e.Field == field })
}

// Each text parameter refuses values that are too long, control characters and query
// operators.
func TestWalkParameters(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	for id, w := range b.walk(t) {
		for _, p := range w.op.Parameters {
			if p.Schema.Type != huma.TypeString {
				continue
			}
			field := p.In + "." + p.Name
			if len(p.Schema.Enum) == 0 {
				require.NotNil(t, p.Schema.MaxLength, "%s %s", id, field)
			}
			if p.In == "header" {
				req, err := http.NewRequestWithContext(t.Context(), w.method, b.URL+w.path, strings.NewReader(w.body))
				require.NoError(t, err)
				req.Header.Set("Authorization", "Bearer "+admin)
				req.Header.Set("Content-Type", "application/json")
				req.Header.Set(p.Name, strings.Repeat("x", *p.Schema.MaxLength+1))
				a := b.do(t, req)
				require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s %s", id, field)
				require.True(t, a.names(t, field), "%s %s: %s", id, field, a.Body)
				continue
			}
			long := 1000
			if p.Schema.MaxLength != nil {
				long = *p.Schema.MaxLength + 1
			}
			for what, value := range map[string]string{"too long": strings.Repeat("x", long), "a control character": "x\x01", "an escape": "\x1b[2J", "no text": "x\xff"} {
				a := b.write(t, admin, w.with(p, value))
				require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s %s, %s: %s", id, field, what, a.Body)
				require.True(t, a.names(t, field), "%s %s, %s: %s", id, field, what, a.Body)
			}
			if p.In == "query" {
				a := b.write(t, admin, w.with(&huma.Param{Name: p.Name + "[$ne]", In: "query"}, ""))
				require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s %s", id, field)
			}
		}
	}
}

// leaf is a text field in a body.
type leaf struct {
	path   []string // "[0]" is the first of a list
	schema *huma.Schema
}

func leaves(r huma.Registry, s *huma.Schema, path []string) (out []leaf) {
	s = resolve(r, s)
	if s == nil || len(path) > 8 {
		return nil
	}
	at := func(name string) []string { return append(slices.Clone(path), name) }
	switch s.Type {
	case huma.TypeString:
		out = append(out, leaf{path, s})
	case "":
		if s.Extensions[replacesInvalid] != nil { // a display name, which may also be an integer
			out = append(out, leaf{path, s})
		}
	case huma.TypeArray:
		out = leaves(r, s.Items, at("[0]"))
	case huma.TypeObject:
		for name, p := range s.Properties {
			out = append(out, leaves(r, p, at(name))...)
		}
		if rest, ok := s.AdditionalProperties.(*huma.Schema); ok {
			out = append(out, leaves(r, rest, at("k"))...)
		}
	}
	return out
}

// put returns v with the value at the path.
func put(v any, path []string, value any) any {
	if len(path) == 0 {
		return value
	}
	if path[0] == "[0]" {
		list, _ := v.([]any)
		if len(list) == 0 {
			list = []any{nil}
		}
		list[0] = put(list[0], path[1:], value)
		return list
	}
	m, _ := v.(map[string]any)
	if m == nil {
		m = make(map[string]any)
	}
	m[path[0]] = put(m[path[0]], path[1:], value)
	return m
}

func (l leaf) field() string {
	return strings.ReplaceAll("body."+strings.Join(l.path, "."), ".[0]", "[0]")
}

// Each text field of a body refuses an object, a text that is too long, and control
// characters. The error names the field.
func TestWalkBodies(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	fields := 0
	for id, w := range b.walk(t) {
		if w.op.RequestBody == nil {
			continue
		}
		require.Positive(t, w.op.MaxBodyBytes, id)
		for _, media := range w.op.RequestBody.Content {
			found := leaves(wholeDocument().Components.Schemas, media.Schema, nil)
			for _, l := range found {
				fields++
				require.True(t, l.schema.MaxLength != nil || len(l.schema.Enum) > 0, "%s %s", id, l.field())
				long := int(w.op.MaxBodyBytes)
				if l.schema.MaxLength != nil {
					long = *l.schema.MaxLength + 1
				}
				for what, value := range map[string]any{
					"an object": map[string]any{"$ne": ""}, "a list": []any{""}, "too long": strings.Repeat("x", long),
					"NUL": "x\x00", "an escape": "\x1b[2J", "C1": "x\u0085",
				} {
					hasControls := what == "NUL" || what == "an escape" || what == "C1"
					if hasControls && l.schema.Extensions[replacesInvalid] != nil {
						require.Contains(t, []string{"change-card", "change-board"}, id, l.field())
						continue // TestWalkTextsOfAnApplication has them
					}
					var body any
					if w.body != "" {
						require.NoError(t, json.Unmarshal([]byte(w.body), &body), id)
					}
					sent, err := json.Marshal(put(body, l.path, value))
					require.NoError(t, err)
					c := w.call
					c.body = string(sent)
					a := b.write(t, admin, c)
					if a.Status == http.StatusRequestEntityTooLarge && what == "too long" {
						continue
					}
					require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s %s, %s: %s", id, l.field(), what, a.Body)
					require.True(t, a.names(t, l.field()), "%s %s, %s: %s", id, l.field(), what, a.Body)
				}
			}
		}
	}
	require.Greater(t, fields, 10)
}

// boundByNature lists responses that need no limit, and why.
var boundByNature = map[string]string{"list-deliveries": "the latest alone are kept", "list-pauses": "at most one per bot and subscription of a tenant", "list-instances": "those that fetched within a week", "list-card-pull-requests": "a card has at most 50 links", "list-member-problems": "those of one check, which reads a bounded number of rows"}

// Each list operation has a limit.
func TestWalkLists(t *testing.T) {
	t.Parallel()
	b := filled(t)
	for id, w := range b.walk(t) {
		if !strings.HasPrefix(id, "list-") && !strings.HasPrefix(id, "search-") || boundByNature[id] != "" {
			continue
		}
		i := slices.IndexFunc(w.op.Parameters, func(p *huma.Param) bool { return p.Name == "limit" })
		require.GreaterOrEqual(t, i, 0, id)
		require.NotNil(t, w.op.Parameters[i].Schema.Maximum, id)
		require.LessOrEqual(t, *w.op.Parameters[i].Schema.Maximum, 100.0, id)
		require.NotNil(t, w.op.Parameters[i].Schema.Default, id)
	}
}
