package providertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// backlog is a tracker with old issues, and the changes that update none of them.
type backlog struct {
	Subject
	// open opens an issue with an assignee. settle, if set, is called after the last.
	open   func(title string, labels ...string) oldIssue
	settle func()
	block  func(blocked, blocker string)

	renameLabel    func(from, to string)
	deleteLabel    func(name string)
	renameAssignee func(to string)
	// nameMilestone gives all issues a milestone, or renames that.
	nameMilestone func(title string)
	// narrow takes the issues out of the token's sight, and returns the token to use.
	narrow func() string
	// lists reports whether a request lists the open issues, pageSize at a time.
	lists    func(*http.Request) bool
	pageSize int
}

type oldIssue struct {
	label  func(name string)
	labels func() []string
	remove func()
}

func eachBacklog(t *testing.T, test func(*testing.T, backlog)) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	for name, newBacklog := range map[string]func(*testing.T) backlog{"github": gitHubBacklog, "gitea": giteaBacklog, "linear": linearBacklog} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newBacklog(t))
		})
	}
}

func listsOpenIssues(r *http.Request) bool {
	return strings.HasSuffix(r.URL.Path, "/issues") && r.URL.Query().Get("state") == "open"
}

func gitHubBacklog(t *testing.T) backlog {
	t.Helper()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	issues := make(map[string]*githubtest.Issue)
	return backlog{
		Subject: Subject{Spec: trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{repo.Name}}, Token: githubtest.Token},
		open: func(title string, labels ...string) oldIssue {
			i := repo.Fill(1, func(int) githubtest.IssueSpec {
				return githubtest.IssueSpec{Title: title, Labels: labels, Assignees: []string{"bob"}}
			})[0]
			issues[title] = i
			return oldIssue{label: func(name string) { i.Label("mona", name) }, labels: i.Labels, remove: func() {
				if title == "transferred" {
					i.Transfer("mona", gh.Repo("octo/other"))
				} else {
					i.Delete("mona")
				}
			}}
		},
		block:          func(blocked, blocker string) { issues[blocked].BlockBy("mona", issues[blocker]) },
		renameLabel:    func(from, to string) { repo.RenameLabel("mona", from, to) },
		deleteLabel:    repo.DropLabel,
		nameMilestone:  repo.NameMilestone,
		renameAssignee: func(to string) { gh.RenameUser("bob", to) },
		narrow: func() string {
			repo.MakePrivate().Grant("mona", "write")
			return gh.NewToken("mona", "pull_requests:write")
		},
		lists: listsOpenIssues, pageSize: 100,
	}
}

func giteaBacklog(t *testing.T) backlog {
	t.Helper()
	var age atomic.Int64
	age.Store(int64(time.Hour))
	b := backlogOn(t, giteatest.StandIn(t, func() time.Time { return time.Now().Add(-time.Duration(age.Load())) }))
	b.settle = func() { age.Store(0) }
	return b
}

func backlogOn(t *testing.T, server *giteatest.Server) backlog {
	t.Helper()
	repo := server.Repo(t)
	token := repo.Token(t, giteatest.Robot, giteatest.Scopes...)
	issues := make(map[string]*giteatest.Issue)
	return backlog{
		Subject: Subject{Spec: trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, LinkPullRequests: true}, Token: token},
		open: func(title string, labels ...string) oldIssue {
			i := &giteatest.Issue{Repo: repo}
			repo.Do(t, giteatest.Owner, http.MethodPost, repo.Path("issues"), giteatest.Object{"title": title, "assignees": []string{writer}}, i)
			for _, name := range labels {
				i.Label(t, giteatest.Owner, name)
			}
			issues[title] = i
			return oldIssue{
				label:  func(name string) { i.Label(t, giteatest.Owner, name) },
				labels: func() []string { return i.State(t).Labels },
				remove: func() { i.Do(t, giteatest.Owner, http.MethodDelete, "", nil, nil) },
			}
		},
		block:          func(blocked, blocker string) { issues[blocked].BlockBy(t, giteatest.Owner, issues[blocker]) },
		renameLabel:    func(from, to string) { repo.RenameLabel(t, from, to) },
		deleteLabel:    func(name string) { repo.DeleteLabel(t, name) },
		renameAssignee: func(to string) { repo.RenameUser(t, writer, to) },
		nameMilestone: func(title string) {
			var all []struct{ ID int64 }
			if repo.Do(t, giteatest.Owner, http.MethodGet, repo.Path("milestones"), nil, &all); len(all) > 0 {
				repo.Do(t, giteatest.Owner, http.MethodPatch, repo.Path(fmt.Sprint("milestones/", all[0].ID)), giteatest.Object{"title": title}, nil)
				return
			}
			for _, i := range issues {
				i.SetMilestone(t, giteatest.Owner, title)
			}
		},
		narrow: func() string {
			repo.Set(t, "has_issues", false) // the responses are those for a team without the unit
			return token
		},
		lists: listsOpenIssues, pageSize: 50,
	}
}

func linearBacklog(t *testing.T) backlog {
	t.Helper()
	s := lineartest.New(t)
	s.Age = time.Hour
	issues := make(map[string]*lineartest.Issue)
	return backlog{
		Subject: Subject{Spec: trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}}, Token: lineartest.Token},
		open: func(title string, labels ...string) oldIssue {
			i := s.OpenWith("ENG", title, labels...)
			issues[title] = i
			return oldIssue{label: i.Label, remove: i.Trash, labels: func() []string {
				_, _, labels, _ := i.Fields()
				return labels
			}}
		},
		block:          func(blocked, blocker string) { issues[blocked].Relate("blocks", issues[blocker]) },
		renameLabel:    s.RenameLabel,
		deleteLabel:    s.DeleteLabel,
		nameMilestone:  s.NameMilestone,
		renameAssignee: func(to string) { s.RenameUser("bob", to) },
		narrow: func() string {
			s.HideIssues()
			return lineartest.Token
		},
		lists: func(r *http.Request) bool {
			body, _ := r.GetBody()
			var sent struct{ Query string }
			return json.NewDecoder(body).Decode(&sent) == nil && strings.HasPrefix(sent.Query, "query Inventory")
		},
		pageSize: 100,
	}
}

// connect imports the issues, and waits for the first comparison.
func (b backlog) connect(t *testing.T) giteaWorld {
	t.Helper()
	if b.settle != nil {
		b.settle()
	}
	w := giteaWorld{world: newWorld(t, b.Subject, false)}
	w.await(func() bool { return w.state(trigger.HookComparisonID(hookID)).Comparison != nil })
	return w
}

// compare makes the comparison due, and returns the hook's problem after the turn that has ended it.
func (w giteaWorld) compare() (problem string) {
	w.t.Helper()
	w.expireComparison()
	w.pollOnce()
	w.await(func() bool { return !w.state(trigger.HookComparisonID(hookID)).Comparison.At.IsZero() })
	return w.state(trigger.HookFollowID(hookID)).Follow.Problem
}

func (w giteaWorld) expireComparison() {
	w.replica.Stop()
	state := w.state(trigger.HookComparisonID(hookID))
	state.Comparison.At = time.Time{}
	state.Revision++
	require.NoError(w.t, w.Mem.HookStates().Save(w.t.Context(), state))
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// beforeRequests stops the replica, and has f called before each later request. An error fails the request.
func (w giteaWorld) beforeRequests(f func(*http.Request) error) {
	w.replica.Stop()
	next := w.api.Next
	w.api.Next = roundTripper(func(r *http.Request) (*http.Response, error) {
		if err := f(r); err != nil {
			return nil, err
		}
		return next.RoundTrip(r)
	})
}

// setToken stops the replica, and replaces the hook's token.
func (w giteaWorld) setToken(token string) {
	w.replica.Stop()
	hook := w.hook()
	sealed, err := w.Sealer.Seal(hook.Owner(), []byte(token))
	require.NoError(w.t, err)
	*hook.TokenField() = sealed
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
}

// awaitRow waits for a row of a trigger, or for "" of the hook, in a state.
func (w giteaWorld) awaitRow(name string, state trigger.State) (row trigger.Effect) {
	w.t.Helper()
	w.await(func() bool {
		rows, err := w.Mem.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 100})
		require.NoError(w.t, err)
		at := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.SubscriptionID == name && row.State == state })
		if at >= 0 {
			row = rows[at]
		}
		return at >= 0
	})
	return row
}

// call sends a request to the tenant's API, and returns the response.
func (w giteaWorld) call(method, path, body string) string {
	w.t.Helper()
	w.URL = "http://" + w.replica.Addr()
	_, token, err := api.TokenCreate(w.t.Context(), w.Mem, api.TokenParams{Name: "admin-" + uuid.NewString()[:8], Role: trigger.RoleAdmin})
	require.NoError(w.t, err)
	got := w.Send(w.t, token, method, "/v1/tenants/"+tenantID+"/"+path, "", body)
	require.Less(w.t, got.Status, 300, got.Body)
	return got.Body
}
