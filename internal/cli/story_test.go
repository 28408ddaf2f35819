package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// atServer is a server's API with a store in memory, and the flags that choose
// it, with a token of that role.
func atServer(t *testing.T, role trigger.Role) *operator {
	t.Helper()
	store := boardmem.New()
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	srv := httptest.NewServer(api.New(api.Params{Store: store, Sealer: clitest.NewSealer(t), Logger: zerolog.Nop()}))
	t.Cleanup(srv.Close)
	p := api.TokenParams{Name: "t", Role: role}
	if role != trigger.RoleAdmin {
		p.TenantID = "acme"
	}
	_, text, err := api.TokenCreate(t.Context(), store, p)
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(text+"\n"), 0o600))
	return &operator{flags: []string{"--server", srv.URL, "--token-file", file}}
}

// atDatabase is a database, with a seal key.
func atDatabase(t *testing.T) *operator {
	t.Helper()
	store := testdb.Store(t)
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("ab", 32)), 0o600))
	return &operator{store: store, flags: []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name(), "--seal-key-file", key}}
}

// Each kind of thing is made, listed, edited and deleted, by the same commands
// on a server, as an editor, and on a database.
func TestCommandsOfAllKinds(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]*operator{"server": atServer(t, trigger.RoleEditor), "database": atDatabase(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			do := func(args ...string) string { t.Helper(); return o.ok(t, append(args, "--tenant", "acme")...) }
			id := func(args ...string) string {
				t.Helper()
				return parsed[struct{ ID string }](t, do(append(args, "-o", "json")...)).ID
			}
			do("boards", "create", "issues", "--column", "open:Open", "--column", "ready", "--column", "done:Done:terminal")
			require.Regexp(t, `(?m)^issues +Open, ready, Done`, do("boards", "ls"))
			require.Regexp(t, `(?m)^columns +Open, ready, Done$`, do("boards", "show", "issues"))
			do("boards", "create", "roadmap", "--column", "later")
			do("boards", "edit", "roadmap", "--column", "soon:Soon:terminal")
			do("boards", "edit", "roadmap", "--column", "soon:Next")
			board := parsed[tracker.BoardSpec](t, do("boards", "show", "roadmap", "-o", "json"))
			require.Equal(t, []tracker.Column{{ID: "later"}, {ID: "soon", Name: "Next", Terminal: true}}, board.Columns, "an edit keeps what it does not name")
			require.Contains(t, o.missing(t, "boards", "show", "plan", "--tenant", "acme"), "triggerd boards ls --tenant acme")

			r := o.run(t, "bots", "create", "implementer", "--url", "http://127.0.0.1:9/launch", "--tenant", "acme")
			require.Zero(t, r.code, r.err)
			require.Regexp(t, `^bot implementer created\. Its secret: whsec_\S+\n$`, r.out)
			require.Contains(t, r.err, "not shown again")
			require.Equal(t, "bot implementer updated\n", do("bots", "edit", "implementer", "--replay", "unsafe"))
			require.Contains(t, do("bots", "show", "implementer"), "unsafe")
			require.Contains(t, do("bots", "show", "implementer"), "http://127.0.0.1:9/launch", "what no flag named stays")
			require.Contains(t, do("bots", "rotate", "implementer"), "whsec_")
			require.Contains(t, o.refused(t, "bots", "rotate", "implementer", "--tenant", "acme"), "being rotated")
			require.Contains(t, do("bots", "rotate", "implementer", "--finish"), "only the new secret is valid")

			token := filepath.Join(t.TempDir(), "token")
			require.NoError(t, os.WriteFile(token, []byte("whsec_of-a-service\n"), 0o600))
			do("bots", "create", "agent", "--url", "https://api.example/v1", "--header", "Authorization: Bearer ${secret}", "--header", "X-Version: 2026-03-10, 7", "--secret-file", token)
			do("bots", "edit", "agent", "--header", "X-Version:8", "--body", `{"a": 1, "text": "${card.title}"}`)
			do("bots", "edit", "agent", "--body", `{"text": "${card.title}"}`)
			agent := parsed[trigger.BotSpec](t, do("bots", "show", "agent", "-o", "json"))
			require.JSONEq(t, `{"text":"${card.title}"}`, string(agent.Body), "a body is replaced as a whole")
			require.Contains(t, o.refused(t, "bots", "edit", "agent", "--body", `{"text": "${card.titel}"}`, "--tenant", "acme"), "undefined field 'titel'")
			require.Equal(t, map[string]string{"Authorization": "Bearer ${secret}", "X-Version": "8"}, agent.Headers, "an edit keeps what it does not name")
			require.Contains(t, o.refused(t, "bots", "edit", "agent", "--url", "https://other.example", "--tenant", "acme"), "--secret-file: is required, because")
			do("bots", "edit", "agent", "--url", "https://other.example", "--secret-file", token)
			r = o.run(t, "bots", "rotate", "agent", "--secret-file", token, "--tenant", "acme")
			require.Zero(t, r.code, r.err)
			require.Empty(t, r.err, "the new one is used already")
			require.Contains(t, o.refused(t, "bots", "rotate", "agent", "--tenant", "acme"), "secret")
			require.Contains(t, o.refused(t, "bots", "create", "b", "--url", "https://api.example/v1", "--header", "X", "--tenant", "acme"), "a name, a colon and a value")

			for _, kind := range [][]string{{"--kind", "slack", "--url", "https://hooks.slack.com/services/a"}, {"--kind", "echo"}, {"--url", "http://127.0.0.1:9/", "--body", "{}"}} {
				r = o.run(t, append([]string{"bots", "create", "quiet", "--tenant", "acme"}, kind...)...)
				require.Zero(t, r.code, r.err)
				require.Empty(t, r.err, "no secret is made for such a bot, so none was lost")
				do("bots", "delete", "quiet")
			}

			require.Contains(t, do("connections", "create", "github", "--board", "issues", "--open", "open", "--closed", "done"), "It receives deliveries at /v1/tenants/acme/hooks/github")
			do("connections", "edit", "github", "--closed", "ready")
			require.Regexp(t, `(?m)^open issues +Open$`, do("connections", "show", "github"))
			require.Regexp(t, `(?m)^closed issues +ready$`, do("connections", "show", "github"))
			do("projections", "create", "plan", "--from", "issues", "--to", "roadmap", "--map", "ready=soon")
			do("projections", "disable", "plan")
			require.Regexp(t, `plan +off +issues +roadmap`, do("projections", "ls"))

			do("triggers", "create", "ship", "--bot", "implementer", "--board", "issues", "--to", "ready", "--label", "ship-it", "--consume", "ship-it", "--disabled")
			do("triggers", "edit", "ship", "--rank", "7", "--no-label", "a, b")
			require.Regexp(t, `(?m)^fires when +to ready, with ship-it, without a, b, on issues$`, do("triggers", "show", "ship"), "what no flag named stays")
			do("triggers", "enable", "ship")
			do("triggers", "pause", "ship", "--note", "later")
			require.Regexp(t, `ship +paused +implementer .*later`, do("triggers", "ls"))
			do("triggers", "resume", "ship")

			card := id("cards", "create", "Fix it", "--board", "issues", "--column", "open", "--label", "bug", "--body", "a\nb")
			other := id("cards", "create", "Another", "--board", "issues", "--column", "open")
			require.Contains(t, do("cards", "label", card, "--add", "ship-it", "--remove", "bug"), " has the labels: ship-it\n")
			require.Contains(t, do("cards", "assign", card, "--add", "mona"), " is assigned to: mona\n")
			do("cards", "comment", card, "--body", "looks good")
			require.Contains(t, do("cards", "comments", card), "looks good")
			do("cards", "edit", card, "--title", "Fixed")
			require.Contains(t, do("cards", "move", card, "--to", "Ready", "--top"), " is in ready\n")
			require.Regexp(t, `(?m)^column +ready of the board issues$`, do("cards", "show", card))
			require.Contains(t, do("cards", "ls", "--board", "issues", "--column", "ready"), "Fixed")
			require.Contains(t, do("cards", "move", card, other, "--to", "done"), "changed")
			require.Contains(t, do("cards", "label", card, other, "--add", "done"), "changed")
			require.Contains(t, do("cards", "events", card), "card.moved")
			require.Regexp(t, `(?s)card\.labeled.*card\.created`, do("events", "ls"), "newest first")
			latest := o.run(t, "events", "ls", "--tenant", "acme", "--limit", "1")
			require.Contains(t, latest.out, "card.labeled")
			require.NotContains(t, do("events", "ls", "--after", cursorIn(t, latest.err)), strings.Split(latest.out, "\n")[1])
			require.Contains(t, do("events", "show", "1"), "card.created")
			require.Empty(t, do("cards", "launches", card))
			require.Contains(t, do("triggers", "dry-run", "ship"), "events fire it")
			require.Contains(t, do("triggers", "explain", "--card", card, "--trigger", "ship"), "ship")

			require.Regexp(t, `^trigger standup created\. Next: Mon \d{4}-\d\d-\d\d 09:00 \+0[12]:00, Mon .*\n$`,
				do("triggers", "create", "standup", "--bot", "implementer", "--schedule", "0 9 * * mon", "--zone", "Europe/Berlin"))
			require.Regexp(t, `^trigger standup updated\. Next: Tue \d{4}-\d\d-\d\d 10:30 `, do("triggers", "edit", "standup", "--schedule", "30 10 * * 2", "--missed", "skip"))
			require.Regexp(t, `(?m)^fires when +30 10 \* \* 2, Europe/Berlin\nnext +Tue `, do("triggers", "show", "standup"))
			require.Contains(t, do("triggers", "explain", "--card", card, "--trigger", "standup"), "runs on a cron schedule")
			require.Regexp(t, "^trigger standup fired: `triggerd launches show \\d+/standup`", do("triggers", "run", "standup"))
			require.Regexp(t, "^trigger ship fired: `triggerd launches show \\d+/ship`", do("triggers", "run", "ship", "--card", card))
			require.Contains(t, o.refused(t, "triggers", "run", "ship", "--tenant", "acme"), "card: is required")
			require.Regexp(t, `(?m)^\d+ +subscription\.run +\S+ +`, do("events", "ls", "--limit", "2"), "the one of standup has no card")

			file := do("export")
			path := filepath.Join(t.TempDir(), "triggers.yaml")
			require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
			require.Contains(t, o.ok(t, "apply", "-f", path, "--check"), "nothing to change")
			require.NoError(t, os.WriteFile(path, []byte(strings.Replace(file, "rank: 7", "rank: 8", 1)), 0o600))
			r = o.run(t, "apply", "-f", path, "--check")
			require.Equal(t, exit.Differs, r.code, r.err)
			require.Contains(t, r.out, "rank: 7 → 8")
			require.Empty(t, r.err)
			require.Contains(t, o.ok(t, "apply", "-f", path), "1 updated")
			require.Contains(t, o.ok(t, "apply", "-f", path, "--check"), "nothing to change")
			require.NoError(t, os.WriteFile(path, []byte(strings.Replace(file, "bot: implementer", "bot: nobody", 1)), 0o600))
			require.Regexp(t, `triggers\.yaml:\d+: tenants\[0\]\.triggers\[0\]\.bot: there is no bot`, o.refused(t, "apply", "-f", path))

			do("cards", "delete", other)
			do("triggers", "delete", "ship")
			do("triggers", "delete", "standup")
			do("connections", "delete", "github")
			do("projections", "delete", "plan")
			do("bots", "delete", "implementer")
			require.Contains(t, o.refused(t, "boards", "delete", "issues", "--tenant", "acme"), "1 card")
			do("boards", "delete", "roadmap")
			require.Contains(t, o.missing(t, "triggers", "show", "ship", "--tenant", "acme"), "triggers ls")
		})
	}
}

// What a flag says is not dropped for another's sake, things go by their names
// wherever they are named, and what is wrong is told by the flag.
func TestFlagsOfCommands(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleEditor)
	in := func(args ...string) []string { return append(args, "--tenant", "acme") }
	o.ok(t, in("boards", "create", "work", "--column", "a", "--column", "b")...)
	o.ok(t, in("bots", "create", "fixer", "--url", "http://127.0.0.1:9/")...)
	o.ok(t, in("triggers", "create", "ship", "--bot", "fixer", "--board", "work", "--to", "b")...)
	card := parsed[struct{ ID string }](t, o.ok(t, in("cards", "create", "one", "--board", "work", "--column", "a", "-o", "json")...)).ID
	for says, args := range map[string][]string{
		"one of --top, --bottom":                  {"cards", "reorder", card, "--top", "--bottom"},
		"one of --top, --bottom, --above":         {"cards", "move", card, "--to", "b", "--top", "--below", card},
		"a position is required: pass --top":      {"cards", "reorder", card},
		"either --body or --body-file":            {"cards", "edit", card, "--body", "x", "--body-file", os.DevNull},
		"--url: must be an absolute":              {"bots", "create", "other", "--url", "ftp://x"},
		"--url: is required":                      {"bots", "create", "other"},
		"--bot: is required":                      {"triggers", "create", "other", "--board", "work", "--to", "b"},
		"--to: the board work has no such column": {"cards", "move", card, "--to", "nowhere"},
		"--column: the board work has no such":    {"cards", "create", "x", "--board", "work", "--column", "nowhere"},
		"--board: there is no board of this name": {"cards", "create", "x", "--board", "nobody", "--column", "a"},
		"name: must be a name of lower case":      {"bots", "create", "Bad Name", "--url", "http://127.0.0.1:9/"},
	} {
		require.Contains(t, o.refused(t, in(args...)...), says)
	}
	require.Contains(t, o.ok(t, in("pause", "--bot", "fixer")...), "bot fixer of tenant acme is paused")
	o.ok(t, in("cards", "move", card, "--to", "b")...)
	require.Contains(t, o.ok(t, in("resume", "--bot", "fixer")...), "bot fixer of tenant acme is resumed")
	for _, args := range [][]string{{"cards", "show", "work#x"}, {"cards", "move", card, "work#x", "--to", "b"}, {"triggers", "explain", "--card", "work#x"}, {"triggers", "dry-run", "ship", "--card", "work#x"}} {
		require.Contains(t, o.refused(t, in(args...)...), "a board and the card's number (work-7), a display name, or a card's id")
	}
	require.Equal(t, "triggerd: --column needs --board\n", o.refused(t, in("cards", "ls", "--column", "a")...))
	for says, args := range map[string][]string{
		"Did you mean fixer?":                            {"launches", "ls", "--bot", "fixr"},
		"Did you mean ship?":                             {"launches", "ls", "--trigger", "shp"},
		"there is no bot fixr":                           {"launches", "discard", "--all", "--state", "failed", "--bot", "fixr"},
		"there is no bot nobody":                         {"cards", "ls", "--bot", "nobody"},
		"Did you mean work?":                             {"cards", "ls", "--board", "wrk", "--column", "a"},
		"the board work has no such column, only [a, b]": {"cards", "ls", "--board", "work", "--column", "c"},
	} {
		require.Contains(t, o.missing(t, in(args...)...), says)
	}
	require.Contains(t, o.refused(t, in("cards", "ls", "--board", "work", "--column", "a", "--after", "x")...), "--after")
	require.Contains(t, o.ok(t, in("launches", "discard", "--all", "--state", "failed", "--bot", "fixer", "--trigger", "ship")...), "No launch of acme")
	require.Contains(t, o.refused(t, in("bots", "delete", "fixer")...), "these triggers launch the bot: ship")
	o.ok(t, in("triggers", "delete", "ship")...)
	o.ok(t, in("bots", "delete", "fixer")...)
}

func TestAuditShowsNames(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	o.ok(t, "boards", "create", "work", "--column", "todo", "--tenant", "acme")
	o.ok(t, "cards", "create", "Fix it", "--board", "work", "--column", "todo", "--tenant", "acme")
	o.ok(t, "cards", "comment", "work-1", "--body", "hi", "--tenant", "acme")
	require.Regexp(t, `(?s) comment work-1\n.* card work-1\n.* board work\n`, o.ok(t, "audit", "ls", "--tenant", "acme"))
}

// A create whose answer is lost is sent again, and makes nothing twice. What was
// in that answer alone is told of.
func TestLostAnswersMakeNothingTwice(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	store := boardmem.New()
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	handler := api.New(api.Params{Store: store, Sealer: clitest.NewSealer(t), Logger: zerolog.Nop()})
	var calls atomic.Int32
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && calls.Add(1)%2 == 1 {
			handler.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(srv.Close)
	_, text, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "t", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	o := &operator{flags: []string{"--server", srv.URL, "--token-file", file}}
	in := []string{"--tenant", "acme"}
	for _, args := range [][]string{
		{"tenants", "create", "fresh"},
		append([]string{"boards", "create", "work", "--column", "a"}, in...),
		append([]string{"cards", "create", "one", "--board", "work", "--column", "a"}, in...),
	} {
		o.ok(t, args...)
	}
	require.Len(t, listed[any](t, o.ok(t, append([]string{"cards", "ls", "-o", "json"}, in...)...)), 1)
	card := listed[struct{ ID string }](t, o.ok(t, append([]string{"cards", "ls", "-o", "json"}, in...)...))[0].ID
	o.ok(t, append([]string{"cards", "comment", card, "--body", "hello"}, in...)...)
	require.Len(t, listed[any](t, o.ok(t, append([]string{"cards", "comments", card, "-o", "json"}, in...)...)), 1)
	r := o.run(t, append([]string{"bots", "create", "fixer", "--url", "http://127.0.0.1:9/"}, in...)...)
	require.Zero(t, r.code, r.err)
	require.Regexp(t, `secret was lost: .triggerd bots rotate fixer --tenant acme`, r.err)
	require.Regexp(t, `revoke`, o.refused(t, "tokens", "create", "x", "--role", "admin"))
}

// What a token does not allow is said, with what to do, and without the token.
func TestErrorsOfAServer(t *testing.T) {
	t.Parallel()
	viewer := atServer(t, trigger.RoleViewer)
	require.Contains(t, viewer.refused(t, "boards", "create", "x", "--column", "a", "--tenant", "acme"), "Use a token whose role allows it")
	require.Contains(t, viewer.missing(t, "boards", "ls", "--tenant", "other"), "there is no tenant other")
	answer := http.NotFound
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { answer(w, r) }))
	t.Cleanup(srv.Close)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("trg_s3cret"), 0o600))
	o := &operator{flags: []string{"--server", srv.URL, "--token-file", file}}
	for says, f := range map[string]func(http.ResponseWriter, *http.Request){
		"check --server (TRIGGERD_SERVER)": http.NotFound,
		"https://elsewhere.example, where the token is not sent": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "https://elsewhere.example/v1?x=y")
			w.WriteHeader(http.StatusTemporaryRedirect)
		},
		"Set TRIGGERD_TOKEN": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = w.Write([]byte(`{"detail":"the token is not known, expired or revoked"}`))
		},
		"Retry in 1m0s": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.Header().Set("Retry-After", "60")
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte(`{"detail":"the store does not answer"}`))
		},
	} {
		answer = f
		require.Contains(t, o.refused(t, "launches", "show", "acme/000000000001|x"), says)
	}
	srv.Close()
	require.Contains(t, o.refused(t, "launches", "ls", "--tenant", "acme"), "Is the server running")
	for _, url := range []string{"https://u:s3cret@h", "https://h?s3cret", "h:80", "ftp://h", "https://h/v1", "https://h/proxied/v1/"} {
		o.flags[1] = url
		require.Contains(t, o.refused(t, "launches", "ls", "--tenant", "acme"), "--server: must")
	}
}
