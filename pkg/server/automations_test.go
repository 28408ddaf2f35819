package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	automationSecret = "T01/B02/secret-of-the-examples"
	followGitHub     = "Follow GitHub issues"
	weeklyIssue      = "Open a weekly issue"
)

// Each example of docs/automations.md is applied as printed, and runs to the result that the page states.
func TestAutomations(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	scenarios := map[string]func(*automation){
		"Call a webhook":              (*automation).callsService,
		"Notify Slack":                (*automation).notifiesSlack,
		followGitHub:                  (*automation).followsIssues,
		"Mirror cards":                (*automation).mirrors,
		"Move on a label":             (*automation).movesOnLabel,
		"Label by a word":             (*automation).addsLabel,
		"Spread among":                (*automation).takesTurns,
		"Ask for a review":            (*automation).asksForReview,
		"Close unanswered cards":      (*automation).clearsNeedsInfo,
		"Close stale cards":           (*automation).closesStale,
		"Remind of due dates":         (*automation).remindsOfDueDates,
		"Send a digest":               (*automation).sendsDigest,
		weeklyIssue:                   (*automation).opensWeeklyIssue,
		"Report what needs attention": (*automation).reportsAttention,
	}
	page := manual.Read(t, "docs/automations.md")
	// TestNightlyChore plays the first, because it needs a runner. TestRules plays the others.
	elsewhere := []string{"Run a nightly chore", "Label pull requests by path", "Close stale pull requests", "Lock old issues"}
	require.Len(t, page.Blocks, 1+len(elsewhere)+len(scenarios), "the board, and one block for each scenario")
	examples := make(map[string]string)
	for i, section := range strings.Split(page.Text, "\n## ")[1:] {
		heading, _, _ := strings.Cut(section, "\n")
		if slices.Contains(elsewhere, heading) {
			continue
		}
		require.Contains(t, scenarios, heading, "an example without a scenario")
		examples[heading] = page.Blocks[1+i].Text
	}
	for heading, scenario := range scenarios {
		t.Run(heading, func(t *testing.T) {
			t.Parallel()
			a := startAutomation(t, examples)
			a.apply(page.Blocks[0].Text)
			if heading != followGitHub && heading != weeklyIssue { // their scenarios apply them, once the stand-in runs
				a.apply(examples[heading])
			}
			scenario(a)
		})
	}
}

// skewedStore is a store whose clock can be advanced.
type skewedStore struct {
	*boardmem.Store
	ahead atomic.Int64
}

func (s *skewedStore) Now() time.Time { return s.Store.Now().Add(time.Duration(s.ahead.Load())) }

// automation is a replica for one example. The services that the examples name are served by one stand-in.
type automation struct {
	*bundle
	t        *testing.T
	examples map[string]string
	store    *skewedStore
	admin    string
	service  string
	requests chan string // to the service: the path, a space and the body
}

func startAutomation(t *testing.T, examples map[string]string) *automation {
	t.Helper()
	a := &automation{t: t, examples: examples, requests: make(chan string, 10)}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		a.requests <- r.URL.Path + " " + string(body)
		_, _ = io.WriteString(w, "ok")
	}))
	t.Cleanup(service.Close)
	a.service = service.URL
	a.bundle = start(t, withGitHub(t), func(b *bundle, p *Params) {
		a.store = &skewedStore{Store: b.Mem}
		p.Store = a.store
		p.Settled = nil
	})
	a.admin = a.token(t, "")
	require.NoError(t, a.store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "home", Name: "home", Revision: 1}))
	return a
}

func (a *automation) apply(text string) {
	text = strings.NewReplacer("https://ci.example.com", a.service, "https://hooks.slack.com", a.service).Replace(text)
	file, err := apply.Parse("triggers.yaml", []byte(text))
	require.NoError(a.t, err)
	_, err = apply.Apply(a.t.Context(), file, apply.Params{Store: a.store, Sealer: a.Sealer, Clock: a.store, Tenant: "home", Getenv: func(name string) (string, bool) {
		if name == "GITHUB_TOKEN" {
			return githubtest.Token, true
		}
		return automationSecret, true
	}})
	require.NoError(a.t, err)
}

func (a *automation) post(path, body string) answer {
	response := a.send(a.t, a.admin, http.MethodPost, "/v1/tenants/home/"+path, "", body)
	require.Less(a.t, response.Status, 300, response.Body)
	return response
}

// create adds a card to the first column, and returns its name.
func (a *automation) create(title string) string {
	return as[api.Card](a.t, http.StatusCreated, a.post("cards", fmt.Sprintf(`{"board":"team","column":"todo","title":%q}`, title))).Name
}

func (a *automation) move(card, column string) {
	a.post("cards/"+card+"/move", fmt.Sprintf(`{"column":%q}`, column))
}

func (a *automation) label(card, label string) {
	a.post("cards/"+card+"/labels", fmt.Sprintf(`{"add":[%q]}`, label))
}

// card returns a card, which is empty if it does not exist.
func (a *automation) card(name string) (card api.CardDetail) {
	if response := a.get(a.t, a.admin, "/v1/tenants/home/cards/"+url.PathEscape(name)); response.Status == http.StatusOK {
		assert.NoError(a.t, json.Unmarshal([]byte(response.Body), &card))
	}
	return card
}

func (a *automation) await(name string, holds func(api.CardDetail) bool) api.CardDetail {
	a.t.Helper()
	require.Eventually(a.t, func() bool { return holds(a.card(name)) }, servertest.Wait, 4*servertest.Tick, name)
	return a.card(name)
}

func inColumn(column string) func(api.CardDetail) bool {
	return func(c api.CardDetail) bool { return c.Column == column }
}

func isLabeled(c api.CardDetail) bool { return len(c.Labels) > 0 }

func (a *automation) advance(d time.Duration) {
	a.store.ahead.Add(int64(d))
	a.server.engine.Scheduler.Wake()
	a.server.engine.Announcer.Wake()
}

// connect applies the page's connection, and connects it to a stand-in for GitHub.
func (a *automation) connect() *githubtest.Repo {
	gh := githubtest.New(a.t)
	repo := gh.Repo("octo/hello")
	a.server.api.Connections.PublicURL = a.URL // before a poll reads it
	a.apply(strings.Replace(a.examples[followGitHub], "provider: github", "provider: github\n    server: "+gh.URL, 1))
	a.post("github", `{"board":"team"}`)
	return repo
}

func (a *automation) callsService() {
	a.move(a.create("Release 2.0"), "done")
	require.Regexp(a.t, `^/deploy .*"title":"Release 2.0"`, servertest.Recv(a.t, a.requests))
}

func (a *automation) notifiesSlack() {
	a.label(a.create("Checkout is down"), "urgent")
	require.Regexp(a.t, `^/services/`+automationSecret+` .*"Urgent: Checkout is down http\S+/w/home/cards/\S+"`, servertest.Recv(a.t, a.requests))
}

func (a *automation) followsIssues() {
	repo := a.connect()
	issue := repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	require.Equal(a.t, "A bug", a.await(issue.URL(), inColumn("todo")).Title)
	issue.Close("mona")
	a.await(issue.URL(), inColumn("done"))
}

func (a *automation) mirrors() {
	card := a.create("Dark theme")
	a.move(card, "doing")
	require.Equal(a.t, "Dark theme", a.await("roadmap-2", inColumn("next")).Title)
	a.move(card, "done")
	a.await("roadmap-2", inColumn("shipped"))
}

func (a *automation) movesOnLabel() {
	card := a.create("Dark theme")
	a.label(card, "approved")
	a.await(card, inColumn("ready"))
}

func (a *automation) addsLabel() {
	other := a.create("Dark theme")
	require.Equal(a.t, []string{"bug"}, a.await(a.create("Crash on start"), isLabeled).Labels)
	require.Empty(a.t, a.card(other).Effects)
}

func (a *automation) asksForReview() {
	card := a.create("Dark theme")
	a.move(card, "review")
	require.Equal(a.t, []string{"octocat"}, a.await(card, isCommented).Assignees)
	require.Contains(a.t, a.get(a.t, a.admin, "/v1/tenants/home/cards/"+card+"/comments").Body, `"Does team-1 have tests and docs?"`)
}
