package rules

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The people. All are members, except that eve, who reports the issues, is an outsider on GitHub.
const (
	mona = "mona"
	ann  = "ann"
	bo   = "bo"
	eve  = "eve"
)

const secret = "rules-secret-0123456789abcdef"

type object = map[string]any

// site is the server that all rules on one store share.
type site struct {
	client *servertest.Bundle
	store  trigger.Store
	admin  string
	// applying is held during an apply, because the server accepts one at a time.
	applying sync.Mutex
}

func newSite(t *testing.T, store trigger.Store, from source) *site {
	t.Helper()
	s := &site{client: servertest.New(t), store: store}
	launcher := launch.New(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	timing := server.TimingDefault()
	timing.GitHubEvery = time.Hour // with webhooks, no poll helps
	if from == polling {
		timing.GitHubEvery = time.Second
	}
	timing.RetryBase = time.Second
	replica, err := server.New(server.Params{
		Store: store, Sealer: s.client.Sealer, Launcher: launcher, Trackers: launcher.HTTP(),
		Logger: zerolog.New(s.client.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", Name: "replica", Timing: timing,
	})
	require.NoError(t, err)
	require.NoError(t, replica.Start(t.Context()))
	t.Cleanup(replica.Stop)
	s.client.URL = "http://" + replica.Addr()
	_, s.admin, err = api.TokenCreate(t.Context(), store, api.TokenParams{Name: "admin", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	return s
}

// world is the tenant of one rule, with the boards work and ops.
type world struct {
	*site
	t      *testing.T
	tenant string
	tokens map[string]string  // by person
	repo   *githubtest.Repo   // nil unless the board follows GitHub
	linear *lineartest.Server // nil unless it follows Linear
	file   string             // as it was saved
	// service is the address of the rule's bots, and requests are what they have received.
	service  string
	requests chan string
	// connectionFile declares the connection to GitHub.
	connectionFile string
}

const boards = `
boards:
  - {name: work, columns: [{id: todo}, {id: doing}, {id: review}, {id: done, terminal: true}]}
  - {name: ops, columns: [{id: inbox}]}`

// newWorld creates a tenant. options are further lines for its connection to GitHub.
func (s *site) newWorld(t *testing.T, tenant string, from source, options ...string) *world {
	t.Helper()
	w := &world{site: s, t: t, tenant: tenant, tokens: map[string]string{}, requests: make(chan string, 100)}
	service := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.requests <- fmt.Sprintf("%s %s %s", r.Method, r.URL, body)
		_, _ = io.WriteString(response, "ok")
	}))
	t.Cleanup(service.Close)
	w.service = service.URL
	w.applyAt("/v1/apply", "tenants: [{id: "+tenant+"}]")
	w.apply(boards)
	switch from {
	case local:
	case linear:
		w.linear = lineartest.New(t)
		w.apply(fmt.Sprintf(linearConnection, w.linear.URL))
		w.awaitImport()
	default:
		w.connect(w.newGitHub(), from, options...)
	}
	return w
}

const connection = `
connections:
  - name: tracker
    provider: github
    server: %s
    repositories: [octo/hello]
    board: work
    columns: {open: todo, closed: done}
    comments: true
    link_pull_requests: true
    secret: {env: SECRET}
    token: {env: GITHUB_TOKEN}`

// Options of the connection to GitHub.
const (
	withPulls    = "\n    pull_requests: true\n    writes: {close_pull_requests: on}"
	withPayloads = "\n    payload: true"
)

const linearConnection = `
connections:
  - name: tracker
    provider: linear
    server: %s
    repositories: [ENG]
    board: work
    columns: {open: todo, closed: done}
    secret: {env: SECRET}
    token: {env: LINEAR_TOKEN}`

func (w *world) isLocal() bool { return w.repo == nil && w.linear == nil }

// newGitHub gives the world a public repository.
func (w *world) newGitHub() *githubtest.GitHub {
	gh := githubtest.New(w.t)
	w.repo = gh.Repo("octo/hello")
	w.repo.Grant(eve, "none")
	for _, member := range []string{mona, ann, bo} {
		w.repo.Grant(member, "write")
	}
	return gh
}

// connect lets the board work follow the repository, and waits for the import.
func (w *world) connect(gh *githubtest.GitHub, from source, options ...string) {
	w.connectionFile = fmt.Sprintf(connection, gh.URL) + strings.Join(options, "")
	w.apply(w.connectionFile)
	if from == webhooks {
		gh.Hook("octo", w.client.URL+w.path("hooks/tracker"), secret)
	}
	w.awaitImport()
}

func (w *world) awaitImport() {
	hook, err := w.store.Hooks().Get(w.t.Context(), w.tenant, "tracker")
	require.NoError(w.t, err)
	wait.Until(w.t, "the import", func() bool {
		state, err := trigger.HookStateOf(w.t.Context(), w.store, w.tenant, trigger.HookFollowID(hook.ID))
		require.NoError(w.t, err)
		return state.Follow != nil && !state.Follow.Import.EndedAt.IsZero()
	})
}

// disconnect ends the polls, because another rule's stand-in may get the same port.
func (w *world) disconnect() {
	if !w.isLocal() {
		got := w.client.Send(w.t, w.admin, http.MethodDelete, w.path("hooks/tracker"), "*", "")
		assert.Less(w.t, got.Status, 300, got.Body)
	}
}

func (w *world) path(below string) string { return "/v1/tenants/" + w.tenant + "/" + below }

// send makes a request that has to succeed, and decodes its response into out.
func (w *world) send(token, method, path string, body, out any) {
	w.t.Helper()
	text, err := json.Marshal(body)
	require.NoError(w.t, err)
	got := w.client.Send(w.t, token, method, path, "", string(text))
	require.Less(w.t, got.Status, 300, "%s: %s", path, got.Body)
	require.NoError(w.t, json.Unmarshal([]byte(got.Body), out))
}

// call is a person's request. It waits for the consequences, and returns the id in the response.
func (w *world) call(by, method, path string, body object) (id string) {
	w.t.Helper()
	if w.tokens[by] == "" {
		_, token, err := api.TokenCreate(w.t.Context(), w.store, api.TokenParams{Name: by, Role: trigger.RoleEditor, TenantID: w.tenant})
		require.NoError(w.t, err)
		w.tokens[by] = token
	}
	var response struct{ ID string }
	w.send(w.tokens[by], method, w.path(path), body, &response)
	w.settle()
	return response.ID
}

func (w *world) apply(file string) []match.Warning {
	w.t.Helper()
	return w.applyAt(w.path("apply"), file)
}

func (w *world) applyAt(path, file string) (warnings []match.Warning) {
	w.t.Helper()
	w.applying.Lock()
	defer w.applying.Unlock()
	secrets := []api.ApplySecret{{Env: "SECRET", Text: secret}, {Env: "GITHUB_TOKEN", Text: githubtest.Token}, {Env: "LINEAR_TOKEN", Text: lineartest.Token}}
	var result apply.Result
	w.send(w.admin, http.MethodPost, path, api.ApplyBody{File: file, Secrets: secrets}, &result)
	for _, change := range result.Changes {
		warnings = append(warnings, change.Warnings...)
	}
	return warnings
}

const (
	warnedMark   = " # after a warning"
	replacedMark = " # until a warning"
)

// save applies a rule as its author would: first without the marked lines, and then with those that the warnings
// suggest.
func (w *world) save(file string) {
	w.t.Helper()
	if file == "" {
		return
	}
	farHour := fmt.Sprintf(`"0 %d `, (time.Now().UTC().Hour()+12)%24) // no schedule is due during the test
	file = strings.NewReplacer("https://example.com", w.service, `"0 9 `, farHour).Replace(file)
	var first, final, advice []string
	for line := range strings.SplitSeq(file, "\n") {
		setting, marked := strings.CutSuffix(strings.TrimSpace(line), warnedMark)
		switch {
		case strings.HasSuffix(line, replacedMark):
			first = append(first, line)
			continue
		case !marked:
			first = append(first, line)
		default:
			advice = append(advice, setting)
		}
		final = append(final, line)
	}
	warnings := w.applyRule(strings.Join(first, "\n"))
	require.Len(w.t, warnings, len(advice))
	for i, setting := range advice {
		require.Contains(w.t, warnings[i].Message, setting)
	}
	if w.file = strings.Join(final, "\n"); len(advice) > 0 {
		require.Empty(w.t, w.applyRule(w.file))
	}
}

// applyRule is apply without the warning that each rule with a payload must get, and that suggests no change.
func (w *world) applyRule(file string) []match.Warning {
	w.t.Helper()
	warnings := w.apply(file)
	if !strings.Contains(file, "event.data") {
		return warnings
	}
	require.NotEmpty(w.t, warnings)
	require.Contains(w.t, warnings[0].Message, "a webhook's payload")
	return warnings[1:]
}

// shorten replaces the days that the rule waits. Until then, a story can prepare its cards without a race. The edit is
// backdated, so that the timers that it makes due have had their grace period.
func (w *world) shorten(to time.Duration) {
	w.t.Helper()
	ctx := w.t.Context()
	wait.Until(w.t, "the edit", func() bool {
		subs, err := w.store.Subscriptions().List(ctx, w.tenant)
		require.NoError(w.t, err)
		for _, was := range subs {
			next := was
			delay := &next.For
			if was.Idle != "" {
				delay = &next.Idle
			}
			if *delay == "" || *delay == to.String() {
				continue
			}
			*delay = to.String()
			next.Replaces(&was)
			next.Edited(w.store.Now().Add(-trigger.SaveGrace))
			if err := w.store.Subscriptions().Save(ctx, &next); err != nil {
				require.ErrorIs(w.t, err, tracker.ErrConflict)
				return false
			}
		}
		return true
	})
}

// pass waits until the database's clock has advanced.
func (w *world) pass(d time.Duration) {
	end := w.store.Now().Add(d)
	wait.Until(w.t, "the time to pass", func() bool { return w.store.Now().After(end) })
}

// run runs a schedule once.
func (w *world) run(name string) {
	w.t.Helper()
	w.call(mona, http.MethodPost, "subscriptions/"+name+"/run", object{})
}

// runAll runs a trigger for all cards.
func (w *world) runAll(name string) {
	w.t.Helper()
	w.call(mona, http.MethodPost, "subscriptions/"+name+"/run", object{"all": true})
}

// settle waits until the server has nothing to do for the tenant. No row may be held or have failed.
func (w *world) settle() {
	w.t.Helper()
	ctx := w.t.Context()
	var rows []trigger.Effect
	wait.Until(w.t, "the server to finish", func() bool {
		subs, err := w.store.Subscriptions().List(ctx, w.tenant)
		require.NoError(w.t, err)
		if slices.ContainsFunc(subs, visitsCards) {
			return false
		}
		before := w.head()
		rows = w.rows()
		busy := slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() })
		return !busy && before.Cursor == w.head().Seq
	})
	for i := range rows {
		row := &rows[i]
		require.Contains(w.t, []trigger.State{trigger.StateDone, trigger.StateWaiting}, row.State, "%s: %s %v", row.ID, row.Reason, row.Errors)
	}
}

// visitsCards reports whether the scheduler has yet to visit the board's cards for a trigger.
func visitsCards(s trigger.Subscription) bool { return s.Schedule.Sweep.Active() }

func (w *world) head() *trigger.Head {
	head, err := w.store.HeadGet(w.t.Context(), w.tenant)
	if err != nil {
		require.ErrorIs(w.t, err, tracker.ErrNotFound)
		return &trigger.Head{}
	}
	return head
}

func (w *world) rows() []trigger.Effect {
	rows, err := w.store.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: w.tenant, Limit: 200})
	require.NoError(w.t, err)
	return rows
}

// firedAt returns the time of the first event that fired a trigger, from which its dates count.
func (w *world) firedAt() time.Time {
	var rows []trigger.Effect
	wait.Until(w.t, "a trigger to fire", func() bool {
		rows = slices.DeleteFunc(w.rows(), func(row trigger.Effect) bool { return row.SubscriptionID == "" })
		return len(rows) > 0
	})
	return rows[0].Event.At.UTC()
}

// request returns the only request that the rule's bot has received.
func (w *world) request() string {
	w.t.Helper()
	request := wait.Receive(w.t, "the bot's request", w.requests)
	w.settle()
	assert.Empty(w.t, w.requests)
	return request
}
