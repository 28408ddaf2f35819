package manycards

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/slacktest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	tenant = "acme"
	secret = "manycards-secret-0123456789abcdef"
	// latency lets concurrent requests overlap in virtual time.
	latency = 20 * time.Millisecond
)

// site is a tracker with old issues.
type site struct {
	transport         http.RoundTripper
	connection, token string
	issues            []issue
	// hourly is the limit that a sweep runs into, and perCard how much of it a label and a comment take.
	hourly, perCard int
	requests        func() (accepted, rejected int)
	// fail, if set, returns the status with which a request fails, or 0.
	fail atomic.Pointer[func(*http.Request) int]
}

type issue struct {
	comment func(text string)
	read    func() (labels, comments []string)
	// label and unlabel are set only on GitHub.
	label, unlabel func(by string, names ...string)
}

func (s *site) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(latency)
	if fail := s.fail.Load(); fail != nil && (*fail)(r) != 0 {
		return &http.Response{StatusCode: (*fail)(r), Header: http.Header{}, Body: http.NoBody, Request: r}, nil
	}
	return s.transport.RoundTrip(r)
}

// writes counts the labels and the comments of the stale rule.
func (s *site) writes() (n int) {
	for _, i := range s.issues {
		for _, text := range slices.Concat(i.read()) {
			if text == "stale" || strings.Contains(text, "Inactive.") {
				n++
			}
		}
	}
	return n
}

type newSite func(t *testing.T, issues int) *site

var metered = map[string]newSite{"GitHub": gitHub, "Linear": linear}

func gitHub(t *testing.T, issues int) *site {
	t.Helper()
	return gitHubRepository(githubtest.InProcess(t, nil), "octo/hello", issues)
}

func gitHubRepository(gh *githubtest.GitHub, name string, issues int) *site {
	repo := gh.Repo(name)
	repo.Grant("bob", "write")
	s := &site{
		transport: gh, token: githubtest.Token, connection: fmt.Sprintf("provider: github, server: %q, repositories: [%s]", gh.URL, name),
		hourly: 500, perCard: 2, requests: func() (int, int) { return gh.Count("") - gh.Refused(), gh.Refused() },
	}
	for _, i := range repo.Fill(issues, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "Old"} }) {
		s.issues = append(s.issues, issue{label: i.Label, unlabel: i.Unlabel, comment: func(text string) { i.Comment("bob", text) }, read: func() (_, texts []string) {
			for _, c := range i.Comments() {
				texts = append(texts, c.Text)
			}
			return i.Labels(), texts
		}})
	}
	return s
}

func linear(t *testing.T, issues int) *site {
	t.Helper()
	standIn := lineartest.InProcess(t)
	standIn.Age = duration.Day
	s := &site{
		transport: standIn, token: lineartest.Token, connection: fmt.Sprintf("provider: linear, server: %q, repositories: [ENG]", standIn.URL),
		hourly: lineartest.Hourly, perCard: 4, requests: standIn.Requests,
	}
	for range issues {
		i := standIn.Open("ENG", "Old")
		s.issues = append(s.issues, issue{comment: func(text string) { i.CommentAs("bob", text) }, read: func() (labels, comments []string) {
			_, _, labels, comments = i.Fields()
			return labels, comments
		}})
	}
	return s
}

func gitea(t *testing.T, issues int) (*site, *giteatest.Repo) {
	t.Helper()
	standIn := giteatest.InProcess(t)
	repo := standIn.Repo(t)
	s := &site{
		transport: standIn, token: standIn.Token(t, giteatest.Robot, giteatest.Scopes...),
		connection: fmt.Sprintf("provider: gitea, server: %q, repositories: [%s]", standIn.URL, repo.Name),
	}
	for range issues {
		i := repo.Open(t, giteatest.Robot, "Old")
		s.issues = append(s.issues, issue{read: func() (_, _ []string) { return i.State(t).Labels, i.Comments(t) }})
	}
	return s, repo
}

// world is two replicas with the timing of `triggerd serve`. They poll, which leaves less of a limit than webhooks do.
type world struct {
	*site
	t       *testing.T
	store   trigger.Store
	http    *servertest.Bundle
	admin   string
	channel slacktest.Channel
}

// virtual runs a test in parallel, and in virtual time.
func virtual(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, test)
}

func newWorld(t *testing.T, store trigger.Store, s *site) *world {
	t.Helper()
	w := &world{site: s, t: t, store: store, http: servertest.New(t)}
	w.http.URL = "http://triggerd.example.com"
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: tenant, Name: tenant, Revision: 1}))
	timing := server.TimingDefault()
	timing.FleetEvery = time.Hour
	timing.GitHubPoll = poll.FastDefault
	for _, name := range []string{"one", "two"} {
		socket, transport := pipenet.Listen(t)
		w.http.Client.Transport = transport
		replica, err := server.New(server.Params{
			Store: store, Sealer: w.http.Sealer, Launcher: &w.channel, Trackers: s, Logger: zerolog.New(t.Output()).Level(zerolog.ErrorLevel),
			Listen: "127.0.0.1:0", PublicURL: w.http.URL, Name: name, Timing: timing,
		})
		require.NoError(t, err)
		require.NoError(t, replica.Start(listener.With(t.Context(), socket)))
		t.Cleanup(replica.Stop)
	}
	var err error
	_, w.admin, err = api.TokenCreate(t.Context(), store, api.TokenParams{Name: "mona", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	w.apply(`
boards:
  - {name: team, columns: [{id: todo, name: Backlog}, {id: done, name: Done, terminal: true}]}
connections:
  - {name: tracker, board: team, columns: {open: todo, closed: done}, commands: true, comments: true, secret: {env: SECRET}, token: {env: TOKEN}, ` + s.connection + "}")
	hook, err := store.Hooks().Get(t.Context(), tenant, "tracker")
	require.NoError(t, err)
	w.await("the import", 10*time.Minute, func() bool {
		state, err := trigger.HookStateOf(t.Context(), store, tenant, trigger.HookFollowID(hook.ID))
		require.NoError(t, err)
		return state.Follow != nil && !state.Follow.Import.EndedAt.IsZero()
	})
	time.Sleep(5 * time.Second) // a comment in the last moment of the import is no command
	return w
}

// await returns how long it takes until something is done.
func (w *world) await(what string, most time.Duration, done func() bool) time.Duration {
	w.t.Helper()
	began := time.Now()
	for !done() {
		require.Less(w.t, time.Since(began), most, what)
		time.Sleep(time.Second)
	}
	return time.Since(began)
}

func (w *world) call(method, path string, body any) string {
	w.t.Helper()
	var text []byte
	if body != nil {
		var err error
		text, err = json.Marshal(body)
		require.NoError(w.t, err)
	}
	got := w.http.Send(w.t, w.admin, method, "/v1/tenants/acme/"+path, "", string(text))
	require.Less(w.t, got.Status, 300, "%s: %s", path, got.Body)
	return got.Body
}

func (w *world) apply(file string) {
	w.t.Helper()
	w.call(http.MethodPost, "apply", api.ApplyBody{File: file, Secrets: []api.ApplySecret{{Env: "SECRET", Text: secret}, {Env: "TOKEN", Text: w.token}}})
}

const staleRule = `
triggers:
  - name: stale
    on: {board: team}
    if: {labels_none: [stale, pinned]}
    idle: 1h
    outsiders: allow
    do: {add_labels: [stale], comment: Inactive.}
`

// sweepRule is the stale rule as a schedule, which no test waits for.
var sweepRule = strings.NewReplacer("{board: team}", `{board: team, schedule: "0 0 1 7 *"}`, "    idle: 1h\n", "").Replace(staleRule)

// sweep applies the stale rule to all cards.
func (w *world) sweep() {
	w.apply(sweepRule)
	w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
}

func (w *world) status() (report ops.HealthReport) {
	require.NoError(w.t, json.Unmarshal([]byte(w.call(http.MethodGet, "status", nil)), &report))
	return report
}

// rows returns the rows that have a job, and one of some states.
func (w *world) rows(job trigger.Job, states ...trigger.State) (found []trigger.Effect) {
	for _, state := range states {
		q := trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 10_000}
		some, err := w.store.EffectList(w.t.Context(), q.Select(trigger.ViewSummary))
		require.NoError(w.t, err)
		found = append(found, some...)
	}
	return slices.DeleteFunc(found, func(row trigger.Effect) bool { return row.Job() != job })
}

// applied counts the actions that have changed their cards.
func (w *world) applied() int {
	return len(slices.DeleteFunc(w.rows(trigger.JobDo, trigger.StateDone), func(row trigger.Effect) bool { return !row.Outcome.Applied() }))
}

// command returns how long a person waits for the reply to a command.
func (w *world) command(i issue) time.Duration {
	replies := func() int {
		_, comments := i.read()
		return len(slices.DeleteFunc(comments, func(text string) bool { return text == "/triggerd why" || strings.Contains(text, "Inactive.") }))
	}
	before := replies()
	i.comment("/triggerd why")
	return w.await("the reply to a command", time.Minute, func() bool { return replies() > before })
}

// measure watches a sweep for a time, after its quick start, while a person sends a command every two minutes.
func (w *world) measure(period time.Duration) {
	t := w.t
	w.sweep()
	began := time.Now()
	slowest := w.command(w.issues[len(w.issues)-1])
	time.Sleep(time.Minute - time.Since(began))
	report := w.status()
	require.Empty(t, report.Troubles)
	require.Len(t, report.Progress, 1)
	progress := report.Progress[0]
	require.Equal(t, len(w.issues), progress.Total)

	before := w.writes()
	require.InDelta(t, before/2+10, progress.Done, 3)
	began = time.Now()
	for n := 0; time.Since(began) < period; n++ {
		took := w.command(w.issues[n%len(w.issues)])
		slowest = max(slowest, took)
		time.Sleep(2*time.Minute - took)
	}
	cardsAnHour := float64(w.writes()-before) / 2 / time.Since(began).Hours()
	require.Empty(t, w.status().Troubles)
	share := cardsAnHour * float64(w.perCard) / float64(w.hourly)
	factor := float64(progress.SecondsLeft) / 3600 / (float64(len(w.issues)-before/2) / cardsAnHour)
	accepted, rejected := w.requests()
	t.Logf("slowest reply %v; %d of %d requests rejected; %.0f%% of the allowance useful; %q is %.2f times the time at the measured rate",
		slowest.Round(time.Second), rejected, accepted+rejected, 100*share, progress.String(), factor)
	require.Less(t, 20*rejected, accepted+rejected)
	require.GreaterOrEqual(t, share, 0.5)
	require.LessOrEqual(t, share, 0.75)
	require.Less(t, max(factor, 1/factor), 1.5)
}
