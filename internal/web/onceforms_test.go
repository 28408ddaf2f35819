package web

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// exemptForms has the routes that accept a form and don't pass once, each with its reason.
var exemptForms = map[string]string{
	"POST /sign-in":                             "it only sets a cookie to the token that was typed",
	"POST /sign-in/again":                       "it only signs in, and redirects the kept form to its own route",
	"POST /sign-out":                            "a session can end only once, and a repeat leads to the same page",
	"POST /theme":                               "it only sets a cookie",
	"POST /w/{tenant}/triggers/new/preview":     "a preview saves nothing",
	"POST /w/{tenant}/triggers/{name}/preview":  "a preview saves nothing",
	"POST /w/{tenant}/templates/{name}/preview": "a preview saves nothing",
}

// formScene is a site with something for each form to change.
type formScene struct {
	*site
	t     *testing.T
	admin string
	// browser is signed in with the token admin.
	browser *visitor
	card    string
}

func newFormScene(t *testing.T) *formScene {
	t.Helper()
	s := &formScene{site: setup(t), t: t}
	s.Subscribe(t)
	s.work(t)
	s.admin = s.token(t, trigger.RoleAdmin)
	s.browser = s.visit(t)
	s.browser.post(t, "/sign-in", "token", s.admin)
	s.card = "cards/" + s.cardIn(t, s.admin, "Door", "todo", "bug")
	return s
}

// at returns a form for a path, which is relative to the tenant unless it begins with a slash.
func (s *formScene) at(path string, values ...string) sentForm {
	if !strings.HasPrefix(path, "/") {
		path = "/w/acme/" + path
	}
	return sentForm{s.admin, path, values}
}

// confirmed is at with a hidden field of the page at the same path.
func (s *formScene) confirmed(path, field string, values ...string) sentForm {
	f := s.at(path, values...)
	page := s.browser.get(s.t, f.path)
	f.values = append(f.values, field, page.hidden(s.t, field))
	return f
}

// apply applies a triggers.yaml.
func (s *formScene) apply(file string) { s.applyFile(s.t, s.admin, file) }

// nameless returns the form with which the first user takes a name.
func (s *formScene) nameless(path string) sentForm {
	session, err := s.api.SessionStart(s.t.Context(), api.TokenParams{Name: "admin", Role: trigger.RoleAdmin, TTL: sessionAge}, "")
	require.NoError(s.t, err)
	return s.at(path, "name", "ana").as(session)
}

func (s *site) tokenID(t *testing.T, token string) string {
	t.Helper()
	id := regexp.MustCompile(`"token_id":"([^"]+)"`).FindStringSubmatch(s.Get(t, token, "/v1/me").Body)
	require.NotNil(t, id)
	return id[1]
}

const (
	labelRule  = `triggers: [{name: tag, if: {labels_all: [bug]}, do: {add_labels: [seen]}}]`
	weeklyCard = `triggers: [{name: weekly, on: {schedule: "0 9 * * 1"}, do: {create: {board: work, title: Plan}}}]`
)

// plainForms are forms that need no preparation: a path and pairs of names and values. CARD stands for a card's path.
var plainForms = [][]string{
	{"CARD/edit", "title", "Window"},
	{"CARD/comments", "body", "Hello"},
	{"CARD/labels", "add", "ui"},
	{"CARD/assignees", "add", "mona"},
	{"CARD/due", "due", "2030-01-01"},
	{"CARD/relabel", "label", "bug"},
	{"CARD/move", "column", "done"},
	{"CARD/delete"},
	{"new-board", "name", "plan", "columns", "Open, Done"},
	{"boards/work/new-card", "column", "ready", "title", "Window"},
	{"boards/work/columns", "add", "Later"},
	{"bots/new", "name", "deploy", "kind", "http", "url", "http://127.0.0.1:1/deploy"},
	{"bots/implementer/edit", "kind", "http", "url", "http://127.0.0.1:1/other"},
	{"bots/implementer/test"},
	{"bots/implementer/pause"},
	{"bots/implementer/secret"},
	{"connect", "how", "webhook", "board", "hello", "columns", "Open, Done"},
	{"connect/hook-1"},
	{"connect/hook-1/disconnect"},
	{"trackers/gitea", "follow", "https://git.example.com/octo/hello"},
	{"new-webhook", "name", "builds", "auth", "bearer", "event.kind", "ci.failed"},
	{"new-slack", "name", "chat", "token", "xapp-1-made-up", "server", "http://127.0.0.1:1"},
	{"members", "person", "ada"},
	{"pause"},
	{"settings", "name", "script", "role", "editor"},
	{"settings/invite", "person", "ada", "access", "editor"},
	{"settings/limits", "member_limits.triggers", "3"},
	{"start"},
	{"/start"},
	{"/w/other/upcoming"},
	{"/workspaces", "id", "third"},
	{"triggers/new", "event", "created", "bot", servertest.BotID},
	{"triggers/greet", "event", "commented", "bot", servertest.BotID},
	{"triggers/greet/pause"},
	{"triggers/greet/delete"},
}

// preparedForms are the other forms.
var preparedForms = []func(s *formScene) sentForm{
	func(s *formScene) sentForm { return s.at(s.card+"/blockers", "add", s.newCard(s.t, "ready", "Key").ID) },
	func(s *formScene) sentForm { return s.confirmed("boards/work/delete", "shown") },
	func(s *formScene) sentForm {
		return s.at("connect/hook-1/options", "columns.open", "todo", "columns.closed", "done")
	},
	func(s *formScene) sentForm { return s.nameless("name") },
	func(s *formScene) sentForm { return s.nameless("/sign-in/name") },
	func(s *formScene) sentForm {
		code := strings.TrimPrefix(s.browser.invite(s.t, "ada", "editor"), api.InvitationPath)
		return s.at("/sign-in/invitation", "code", code).as("")
	},
	func(s *formScene) sentForm {
		return s.at("settings/revoke", "token", s.tokenID(s.t, s.token(s.t, trigger.RoleViewer)))
	},
	func(s *formScene) sentForm {
		s.browser.invite(s.t, "ada", "editor")
		return s.at("settings/revoke-person", "person", "ada")
	},
	func(s *formScene) sentForm {
		planBoard(s.t, s.site, s.browser)
		return s.at("workflow?board=plan")
	},
	func(s *formScene) sentForm {
		s.browser.post(s.t, "/w/acme/pause")
		return s.at("resume")
	},
	func(s *formScene) sentForm {
		s.browser.post(s.t, "/w/acme/bots/implementer/pause")
		return s.at("bots/implementer/resume")
	},
	func(s *formScene) sentForm {
		s.apply(`bots: [{name: spare, kind: pull}]`)
		return s.at("bots/spare/delete")
	},
	func(s *formScene) sentForm {
		s.apply("policy: tidy\n" + labelRule)
		return s.at("policies/tidy/pause")
	},
	func(s *formScene) sentForm {
		s.apply(labelRule)
		return s.at("triggers/tag/run-all")
	},
	func(s *formScene) sentForm {
		s.apply(labelRule)
		return s.at("triggers/tag/undo", "since", "1h", "confirmed", "1")
	},
	func(s *formScene) sentForm {
		s.apply(weeklyCard)
		return s.at("triggers/weekly/run")
	},
	func(s *formScene) sentForm {
		e := &editorPage{t: s.t, v: s.browser}
		e.load(s.browser.get(s.t, "/w/acme/templates/stale?board=work"))
		return s.at("templates/stale", formValues(e.form)...)
	},
	func(s *formScene) sentForm {
		s.effect(s.t, 101, trigger.StateFailed, nil)
		s.effect(s.t, 102, trigger.StateFailed, nil)
		return s.confirmed("attention?replay=chosen", "digest")
	},
	func(s *formScene) sentForm {
		started := s.Mem.Now().Add(-time.Hour).Truncate(time.Second)
		s.effect(s.t, 101, trigger.StateReconcile, func(e *trigger.Effect) { e.DeliveryStartedAt = started })
		return s.at("runs/101,greet/send-again", "started", stamp(&started))
	},
	func(s *formScene) sentForm {
		s.asking(s.t, 101, func(*trigger.Run) {})
		return s.at("runs/101,greet/answer", "choice", "Yes")
	},
	func(s *formScene) sentForm {
		const result = "Nothing to change"
		s.asking(s.t, 101, func(r *trigger.Run) {
			*r = trigger.Run{State: trigger.RunNeedsInput, Text: result, Exited: true, Work: &trigger.RunWork{}, StartedAt: r.StartedAt}
		})
		return s.at("runs/101,greet/accept", "question", result)
	},
}

// sendTwice sends a form to one replica, and again to another. It returns the pattern of the form's route.
func (s *formScene) sendTwice(f sentForm) (pattern string) {
	t := s.t
	first, second := s.replica(), s.replica()
	got := first.send(t.Context(), f)
	assert.Less(t, got.Status, http.StatusBadRequest, "%s: %s", f.path, alerts.FindAllString(got.Body, -1))
	assert.NotEmpty(t, first.changes, "%s changed nothing: give it a row in plainForms or preparedForms. %v", f.path, got.Header["Set-Cookie"])
	assert.Equal(t, got, second.send(t.Context(), f), f.path)
	if started := (&formResult{Headers: got.Header}).cookie("triggerd"); started != "" {
		assert.Equal(t, got, second.send(t.Context(), f.as(started)), "a reload of %s", f.path)
	}
	assert.Empty(t, second.changes, f.path)
	_, pattern = first.mux.Handler(f.request(t.Context()))
	return pattern
}

var alerts = regexp.MustCompile(`(role="alert"|class="error"|<h1>).*`)

func TestForms_EveryFormActsOnce(t *testing.T) { //nolint:tparallel // the last check needs the routes of all subtests
	t.Parallel()
	forms := slices.Clone(preparedForms)
	for _, row := range plainForms {
		forms = append(forms, func(s *formScene) sentForm { return s.at(strings.Replace(row[0], "CARD", s.card, 1), row[1:]...) })
	}
	sent := make(map[string]bool)
	for i, prepare := range forms {
		t.Run(fmt.Sprint("form ", i), func(t *testing.T) {
			s := newFormScene(t)
			sent[s.sendTwice(prepare(s))] = true
		})
	}
	patterns := New(Params{}).mux.patterns
	for pattern := range exemptForms {
		assert.Contains(t, patterns, pattern)
	}
	for _, pattern := range patterns {
		onlyReads := strings.HasPrefix(pattern, "GET ") || pattern == "/"
		if onlyReads || sent[pattern] || exemptForms[pattern] != "" {
			continue
		}
		t.Run(url.PathEscape(pattern), func(t *testing.T) { // a form without a row is sent without fields
			s := newFormScene(t)
			s.sendTwice(s.at(strings.Replace(strings.TrimPrefix(pattern, "POST "), "{tenant}", "acme", 1)))
		})
	}
}

// withFormKeys recognizes a form by this spelling.
func TestForms_EveryTemplateSpellsItsMethodAlike(t *testing.T) {
	t.Parallel()
	method := regexp.MustCompile(`(?i)<(?:form|button)\b[^>]*?\s(?:form)?(method=\S{5,6})`)
	found := 0
	require.NoError(t, fs.WalkDir(files, "templates", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := files.ReadFile(name)
		for _, match := range method.FindAllStringSubmatch(string(text), -1) {
			assert.Regexp(t, `^method="(get|post)"`, match[1], name)
			found++
		}
		return err
	}))
	require.Greater(t, found, 50)
}
