package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const projectTriggers = `tenants:
  - id: acme
    boards:
      - name: plan
        columns: [{id: todo, name: Todo}, {id: ready, name: Ready}, {id: done, name: Done, terminal: true}]
    bots:
      - {name: implementer, url: "%s", reports: true, max_running: 100, secret: {env: E2E_SECRET}}
    subscriptions:
      - {name: ship, on: {to: ready, board: plan}, if: {labels_all: [ship-it]}, consume: [ship-it], bot: implementer, max_per_minute: 0}
`

// The moments at which TestGitHubProject kills a replica: the one that works on it.
const (
	atWebhook = "a webhook arrives"
	atLook    = "triggerd asks GitHub what has changed"
	atLaunch  = "the agent is launched"
	atLabel   = "the label is taken off the issue"
	atComment = "the comment is written"
	atReport  = "the agent reports"
)

// projectTest is a fleet that follows a project on GitHub. Its agent reports how its runs go.
type projectTest struct {
	gh    *githubtest.GitHub
	repo  *githubtest.Repo
	plan  *githubtest.Project
	fleet *chaos.Fleet
	agent *chaos.Bot
	api   *api.Client
	runs  sync.WaitGroup
	// first is an issue that is there before triggerd is.
	first *githubtest.Issue

	mu     sync.Mutex
	random *rand.Rand
	killAt string
	killed chan *chaos.Replica
}

func newProjectTest(t *testing.T, random *rand.Rand) *projectTest {
	t.Helper()
	p := &projectTest{gh: githubtest.New(t), random: random, killed: make(chan *chaos.Replica, 1)}
	p.repo = p.gh.Repo("octo/hello")
	p.plan = p.gh.Project("octo", "Plan", "Todo", "Ready", "Done")
	// It is a day old: a label from the last seconds before connecting would count as a change.
	old := p.repo.Fill(1, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "A bug", By: "mona", Labels: []string{"ship-it"}}
	})
	p.plan.Fill(old, func(int) string { return "Todo" })
	p.first = old[0]
	var listed atomic.Bool
	p.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		switch r.Operation {
		case "orgs/list-webhooks":
			if !listed.Swap(true) { // the first connect ends without a webhook
				return &githubtest.Answer{Status: http.StatusBadGateway}
			}
		case "issues/remove-label":
			if !strings.HasPrefix(r.Path["name"], "triggerd-check-") { // the probe of the token
				p.reached(atLabel, p.worker)
			}
		case "issues/create-comment":
			p.reached(atComment, p.worker)
		case "graphql":
			p.reached(atLook, p.follower)
		}
		return nil
	})
	p.agent = chaos.NewBot(t, func(_ *http.Request, key string, nth int) int {
		p.reached(atLaunch, p.worker)
		if nth == 1 {
			p.runs.Go(func() { p.run(t, key) })
		}
		return http.StatusOK
	})
	t.Cleanup(p.runs.Wait)

	store := testdb.Store(t)
	p.fleet = &chaos.Fleet{
		Flags: []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()},
		Env:   []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret}, Store: store,
	}
	balancer := chaos.Front(t, p.balance)
	p.fleet.Serve = append([]string{"--public-url", balancer.URL, "--github-every", "2s"}, patient...)
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, projectTriggers, p.agent.URL), 0o600))
	p.command(t, append([]string{"apply", "-f", file}, p.fleet.Flags...)...)
	token := strings.TrimSpace(p.command(t, append([]string{"tokens", "create", "people", "--tenant", "acme", "--role", "editor"}, p.fleet.Flags...)...))
	var err error
	p.api, err = api.New(api.Params{URL: balancer.URL, Token: token, Timeout: wait.Deadline})
	require.NoError(t, err)
	t.Cleanup(p.api.Close)
	for range 2 {
		p.fleet.Start(t, nil)
	}
	p.fleet.Env = append(p.fleet.Env, "GH_ENTERPRISE_TOKEN="+githubtest.Token, "TRIGGERD_SERVER="+balancer.URL, "TRIGGERD_TOKEN="+token)
	// If GitHub fails, the command says to try again.
	// Only connect makes the webhook, check does not.
	for _, args := range [][]string{{"connect", p.plan.URL, "--board", "plan"}, {"check"}} {
		chaos.Eventually(t, "github "+args[0]+" to pass", func() bool {
			out, errOut, code := chaos.Run(t, p.fleet.Env, slices.Concat([]string{"github"}, args, []string{"--tenant", "acme"})...)
			require.NotContains(t, out+errOut, githubtest.Token)
			if code != 0 {
				t.Log(out, errOut)
			}
			if code != 0 && args[0] == "connect" {
				require.Contains(t, out+errOut, "502 Bad Gateway")
			}
			return code == 0
		})
	}
	return p
}

// open puts a new issue into the project's first column.
func (p *projectTest) open() *githubtest.Issue {
	issue := p.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship-it"}})
	p.plan.Add("mona", issue)
	p.plan.Move("mona", issue, "Todo")
	return issue
}

// command runs a command of triggerd, and returns what it printed.
func (p *projectTest) command(t *testing.T, args ...string) string {
	t.Helper()
	out, errOut, code := chaos.Run(t, p.fleet.Env, args...)
	require.Zero(t, code, "%v: %s%s", args, out, errOut)
	require.NotContains(t, out+errOut, githubtest.Token)
	return out
}

// pick returns any of the replicas.
func (p *projectTest) pick() *chaos.Replica {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.fleet.Pick(p.random)
}

// balance chooses any replica for a request. One that has died does not answer, and GitHub does not
// send a webhook again.
func (p *projectTest) balance(r *http.Request) *chaos.Replica {
	replica := p.pick()
	moment := atReport
	if strings.Contains(r.URL.Path, "/hooks/") {
		moment = atWebhook
	}
	go p.reached(moment, func() *chaos.Replica {
		time.Sleep(rand.N(20 * time.Millisecond))
		return replica
	})
	return replica
}

// reached kills a replica if it is the moment for that.
func (p *projectTest) reached(moment string, which func() *chaos.Replica) {
	p.mu.Lock()
	now := p.killAt == moment
	if now {
		p.killAt = ""
	}
	p.mu.Unlock()
	if now {
		r := which()
		r.Kill()
		p.killed <- r
	}
}

// worker returns a replica that carries out a row now.
func (p *projectTest) worker() *chaos.Replica {
	rows, _ := p.fleet.Store.EffectList(context.Background(), trigger.EffectQuery{
		TenantID: "acme", EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}, Newest: true, Limit: 1,
	})
	if len(rows) == 0 {
		return p.pick()
	}
	return p.fleet.Named(rows[0].Worker)
}

// follower returns the replica that compares the cards with GitHub.
func (p *projectTest) follower() *chaos.Replica {
	states, _ := p.fleet.Store.HookStates().List(context.Background(), "acme")
	for i := range states {
		if f := states[i].Follow; f != nil && f.By != "" {
			return p.fleet.Named(f.By)
		}
	}
	return p.pick()
}

const ended = "Opened a pull request"

// run does the agent's work. It repeats each report until that has an answer.
func (p *projectTest) run(t *testing.T, key string) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(p.agent.Of(key)[0]), &body); err != nil {
		t.Error(err)
	}
	for _, report := range []string{`{"text": "Reads the code"}`, `{"state": "succeeded", "text": "` + ended + `"}`} {
		for t.Context().Err() == nil {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, body.ReportURL, bytes.NewReader([]byte(report)))
			if err != nil {
				t.Error(err)
				return
			}
			resp, err := client.Do(req)
			if err == nil {
				_ = resp.Body.Close()
				if resp.StatusCode == http.StatusOK {
					break
				}
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// launches returns how many runs have started for an issue.
func (p *projectTest) launches(t *testing.T, issue *githubtest.Issue) (n int) {
	t.Helper()
	for _, key := range p.agent.Accepted() {
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(p.agent.Of(key)[0]), &body))
		if body.Card.External.Number == int64(issue.Number) {
			n++
		}
	}
	return n
}

// drag drags an issue to Ready on GitHub, while something goes wrong.
func (p *projectTest) drag(t *testing.T, issue *githubtest.Issue) {
	t.Helper()
	name := fmt.Sprintf("octo/hello#%d", issue.Number)
	eventually(t, name+" to be in the first column", func() bool { return p.column(t, name) == "todo" })
	p.gh.Wait()
	p.gh.Hold()
	issue.Edit("mona", "A bug in the code", "")
	p.plan.Move("mona", issue, "Ready")
	webhooks := p.gh.Held()

	p.mu.Lock()
	moments := []string{atLaunch, atLabel, atComment, atReport}
	arrive := []string{"arrive", "arrive twice, in another order", "are lost"}[p.random.IntN(3)]
	switch arrive {
	case "are lost":
		webhooks = nil
		moments = append(moments, atLook)
	case "arrive":
		moments = append(moments, atWebhook)
	default:
		moments = append(moments, atWebhook)
		webhooks = slices.Concat(webhooks, webhooks)
		p.random.Shuffle(len(webhooks), func(i, j int) { webhooks[i], webhooks[j] = webhooks[j], webhooks[i] })
	}
	p.killAt = moments[p.random.IntN(len(moments))]
	t.Logf("%s is dragged to Ready. The webhooks %s, and a replica is killed when %s", name, arrive, p.killAt)
	p.mu.Unlock()
	p.gh.Release()
	for _, w := range webhooks {
		w.Send()
	}
	select {
	case r := <-p.killed:
		p.fleet.Start(t, r)
		expireLeases(t, p.fleet.Store, r)
	case <-time.After(wait.Deadline):
		require.Fail(t, "nothing happened that should end a replica")
	}

	eventually(t, "the label to disappear from "+name, func() bool { return len(issue.Labels()) == 0 })
	eventually(t, "the comment on "+name+" to tell the end", func() bool {
		comments := issue.Comments()
		return len(comments) > 0 && strings.Contains(comments[0].Text, ended)
	})
	require.Equal(t, "Ready", p.plan.Status(issue))
	require.NoError(t, p.api.Post(t.Context(), api.Path("tenants", "acme", "cards", name, "move"), map[string]any{"column": "done"}, nil))
	eventually(t, name+" to move on GitHub, too", func() bool { return p.plan.Status(issue) == "Done" })
}

// column returns the column of a card; "" if there is none yet.
func (p *projectTest) column(t *testing.T, name string) string {
	t.Helper()
	var card struct{ Column string }
	_, _ = p.api.Get(t.Context(), api.Path("tenants", "acme", "cards", name), nil, &card)
	return card.Column
}

func eventually(t *testing.T, what string, cond func() bool) {
	t.Helper()
	require.Eventually(t, cond, wait.Deadline, 20*time.Millisecond, "waiting for %s", what)
}

// TestGitHubProject drags issues to Ready on a GitHub project, and each time a replica dies in the
// middle. One agent starts for each, its label disappears, and one comment tells the end.
func TestGitHubProject(t *testing.T) {
	t.Parallel()
	rounds, seed := random.Longer(2), random.Seed(t)
	p := newProjectTest(t, rand.New(rand.NewPCG(seed, 0)))
	issues := []*githubtest.Issue{p.first}
	for range rounds {
		issues = append(issues, p.open()) // for the next round
		p.drag(t, issues[len(issues)-2])
	}
	issues = issues[:len(issues)-1]

	subs, err := p.fleet.Store.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	p.fleet.Check(t, "acme", p.agent.Accepted, func(e *trigger.Event) (keys []string) {
		if e.Kind == tracker.KindMoved && e.ToColumn == "ready" {
			keys = append(keys, trigger.EffectID(e.ID(), subs[0].ID))
		}
		return keys
	})
	for _, issue := range issues {
		require.Equal(t, 1, p.launches(t, issue), "issue %d", issue.Number)
		require.Len(t, issue.Comments(), 1, "issue %d", issue.Number)
		require.Empty(t, issue.Labels(), "issue %d", issue.Number)
		require.Equal(t, "Done", p.plan.Status(issue), "issue %d", issue.Number)
	}
}
