package providertest

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// thread is an issue or a pull request that a trusted person changes. Its card has the same title.
type thread struct {
	comment               func(text string)
	finish, reopen, merge func()
	setLock               func(locked bool)
	closed, locked        func() bool
	lockReason            func() string
	comments              func() []string
	// forcePush is set only on GitHub.
	forcePush func()
}

// housekeeping is a world whose stories run in virtual time on a stand-in, or in real time on Gitea. Its connection
// closes pull requests, and has the column "dropped" for what is not planned.
type housekeeping struct {
	*world
	issue, pull func(title string) thread
	// echoes is long enough for triggerd to learn of a change.
	echoes  time.Duration
	admin   string
	failing atomic.Pointer[failingRequests]
	// virtual is nil in real time, and gitea on GitHub.
	virtual *virtualWorld
	gitea   *giteatest.Repo
	github  *githubtest.GitHub
}

func (h *housekeeping) useGitea(t *testing.T, repo *giteatest.Repo) Subject {
	t.Helper()
	threadOf := func(i *giteatest.Issue) thread {
		return thread{
			comment:    func(text string) { i.Comment(t, writer, text) },
			finish:     func() { i.Edit(t, writer, giteatest.Object{"state": "closed"}) },
			reopen:     func() { i.Edit(t, writer, giteatest.Object{"state": "open"}) },
			merge:      func() { i.Merge(t, writer) },
			setLock:    func(locked bool) { i.SetLock(t, giteatest.Owner, locked) },
			closed:     func() bool { return i.State(t).Closed },
			locked:     func() bool { return i.Locked(t) },
			lockReason: func() string { return i.LockReason(t) },
			comments:   func() []string { return i.Comments(t) },
		}
	}
	h.gitea = repo
	h.issue = func(title string) thread { return threadOf(repo.Open(t, writer, title)) }
	h.pull = func(title string) thread {
		return threadOf(repo.Propose(t, giteatest.Proposal{By: giteatest.Outsider, Title: title, Paths: []string{title}}).Issue)
	}
	h.grantRobot(t, "admin")
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, PullRequests: true}
	return Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}
}

func (h *housekeeping) grantRobot(t *testing.T, permission string) {
	t.Helper()
	h.gitea.Do(t, giteatest.Owner, http.MethodPut, h.gitea.Path("collaborators/"+giteatest.Robot), giteatest.Object{"permission": permission}, nil)
}

func (h *housekeeping) giteaStandIn(t *testing.T, c *courier) standIn {
	t.Helper()
	repo := giteatest.InProcessWith(t, c).Repo(t)
	s := h.useGitea(t, repo)
	return standIn{spec: s.Spec, token: s.Token, transport: repo, addWebhook: func() { repo.Hook(t, webhookURL, Secret) }}
}

func (h *housekeeping) gitHubStandIn(t *testing.T, c *courier) standIn {
	t.Helper()
	s := gitHubStandIn(t, c)
	s.spec.PullRequests = true
	h.github = s.transport.(*githubtest.GitHub)
	repo := h.github.Repo("octo/hello")
	threadOf := func(i *githubtest.Issue) thread {
		return thread{
			comment:   func(text string) { i.Comment(writer, text) },
			finish:    func() { i.Close(writer) },
			reopen:    func() { i.Reopen(writer) },
			merge:     func() { i.Merge(writer) },
			forcePush: func() { i.ForcePush(writer, "other") },
			setLock:   func(locked bool) { i.SetLock(writer, locked) },
			closed:    i.Closed, locked: i.Locked, lockReason: i.LockReason,
			comments: func() (texts []string) {
				for _, comment := range i.Comments() {
					texts = append(texts, comment.Text)
				}
				return texts
			},
		}
	}
	h.issue = func(title string) thread { return threadOf(repo.Open(writer, githubtest.IssueSpec{Title: title})) }
	h.pull = func(title string) thread { return threadOf(repo.OpenPull(writer, githubtest.IssueSpec{Title: title})) }
	return s
}

type housekeepingStory func(*testing.T, *housekeeping)

// keepHouse runs a story on both forges. With webhooks, the next poll is an hour away.
func keepHouse(t *testing.T, story housekeepingStory, feeds ...feed) {
	t.Helper()
	for _, f := range feeds {
		keepHouseOn(t, "gitea", f, story)
		keepHouseOn(t, "github", f, story)
	}
}

func keepHouseOn(t *testing.T, forge string, f feed, story housekeepingStory) {
	t.Helper()
	keepHouseAfter(t, forge, f, func(*housekeeping) housekeepingStory { return story })
}

// keepHouseAfter calls past before the connection exists, and then runs the story that it returns.
func keepHouseAfter(t *testing.T, forge string, f feed, past func(*housekeeping) housekeepingStory) {
	t.Helper()
	t.Run(forge+" by "+string(f), func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			h := &housekeeping{echoes: soon}
			newStandIn := h.giteaStandIn
			if forge == "github" {
				newStandIn = h.gitHubStandIn
			}
			h.virtual = newVirtualWorld(t, newStandIn, f)
			h.virtual.timing.GitHubEvery = time.Hour
			h.virtual.transport = h.intercepted(h.virtual.transport)
			h.world = h.virtual.world
			story := past(h)
			h.virtual.connect()
			h.prepare(virtualURL)
			story(t, h)
		})
	})
}

func (h *housekeeping) intercepted(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if failing := h.failing.Load(); failing != nil && failing.matches(r) {
			return emptyResponse(r, failing.status), nil
		}
		return next.RoundTrip(r)
	})
}

// failingRequests selects requests by the end of their path, and optionally by their method.
type failingRequests struct {
	method, path string
	status       int
}

func (f *failingRequests) matches(r *http.Request) bool {
	return cmp.Or(f.method, r.Method) == r.Method && strings.HasSuffix(r.URL.Path, f.path)
}

func (h *housekeeping) prepare(url string) {
	ctx := h.t.Context()
	board, err := h.Mem.Boards().Get(ctx, tenantID, boardID)
	require.NoError(h.t, err)
	board.Column("done").Terminal = true
	board.Columns = append(board.Columns, tracker.Column{ID: "dropped", Name: "Dropped", Terminal: true})
	board.Revision++
	require.NoError(h.t, h.Mem.Boards().Save(ctx, board))
	h.URL = url
	_, h.admin, err = api.TokenCreate(ctx, h.Mem, api.TokenParams{Name: "maintainer", Role: trigger.RoleAdmin})
	require.NoError(h.t, err)
	h.editHook(func(hook *trigger.Hook) {
		hook.Columns.NotPlanned = "dropped"
		hook.Writes = trigger.HookWrites{ClosePullRequests: trigger.On}
	})
}

// editHook returns once the edited connection has made its comparison.
func (h *housekeeping) editHook(edit func(*trigger.Hook)) {
	hook, err := h.Mem.Hooks().Get(h.t.Context(), tenantID, hookID)
	require.NoError(h.t, err)
	edit(hook)
	hook.Revision++
	require.NoError(h.t, h.Mem.Hooks().Save(h.t.Context(), hook))
	h.until("the comparison", func() bool {
		comparison := h.state(trigger.HookComparisonID(hookID)).Comparison
		return comparison != nil && comparison.Revision == hook.Revision
	})
}

func (h *housekeeping) until(what string, done func() bool) {
	h.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !done(); time.Sleep(500 * time.Millisecond) {
		require.True(h.t, time.Now().Before(deadline), "waiting for %s\n%s", what, h.Logs)
	}
}

func (h *housekeeping) untilIn(title, column string) {
	h.t.Helper()
	h.until(title+" in "+column, func() bool { return h.card(title) != nil && h.card(title).ColumnID == column })
}

func (h *housekeeping) call(method, path, body string) string {
	h.t.Helper()
	got := h.Send(h.t, h.admin, method, "/v1/tenants/"+tenantID+"/"+path, "", body)
	require.Less(h.t, got.Status, 300, "%s: %s", path, got.Body)
	return got.Body
}

// rule saves a trigger with some fields in YAML, and returns its warnings and its forecast.
func (h *housekeeping) rule(fields string) string {
	h.t.Helper()
	body, err := json.Marshal(api.ApplyBody{File: "triggers: [{outsiders: allow, " + fields + "}]"})
	require.NoError(h.t, err)
	return h.call(http.MethodPost, "apply", string(body))
}

// sweep saves a schedule over some cards, and runs it at once.
func (h *housekeeping) sweep(cards trigger.Cards, do string) string {
	h.t.Helper()
	on := `board: conformance, schedule: "0 0 1 7 *"`
	if cards != "" {
		on += ", cards: " + string(cards)
	}
	said := h.rule("name: sweep, on: {" + on + "}, do: " + do)
	h.call(http.MethodPost, "subscriptions/sweep/run", `{"all": true}`)
	time.Sleep(h.echoes)
	return said
}

// undo continues an undo to its end. A write that is on its way can take more than one call.
func (h *housekeeping) undo(name string) {
	path := "subscriptions/" + name + "/undo"
	query := ""
	h.until("the end of the undo", func() bool {
		var step struct{ Next string }
		require.NoError(h.t, json.Unmarshal([]byte(h.call(http.MethodPost, path+query, `{"since": "1h"}`)), &step))
		query = "?continue=" + step.Next
		return step.Next == ""
	})
}

func (h *housekeeping) move(title, column string) {
	h.call(http.MethodPost, "cards/"+h.card(title).ID+"/move", `{"column": "`+column+`"}`)
}

// lastWrite returns how a card's latest change in triggerd has ended.
func (h *housekeeping) lastWrite(title string) (text string) {
	h.t.Helper()
	h.until("the end of a write", func() bool {
		var page api.Page[api.TimelineEntry]
		require.NoError(h.t, json.Unmarshal([]byte(h.call(http.MethodGet, "cards/"+h.card(title).ID+"/timeline", "")), &page))
		at := slices.IndexFunc(page.Items, func(e api.TimelineEntry) bool { return e.Write != nil })
		if at < 0 {
			return false
		}
		write := page.Items[at].Write
		text = string(write.State) + ": " + write.Text
		return write.State != ops.WritePending
	})
	return text
}

func (h *housekeeping) retryFailed() {
	h.failing.Store(nil)
	(&closingWorld{virtualWorld: &virtualWorld{world: h.world}}).decideFailed(trigger.ActionReplay)
}

// reported counts the events of a kind that came from the tracker.
func (h *housekeeping) reported(kind tracker.Kind) int {
	return len(slices.DeleteFunc(h.Events(h.t), func(e trigger.Event) bool { return e.Kind != kind || e.Actor.Via == "" }))
}

// requiring counts the writes that replicas without a feature must leave alone.
func (h *housekeeping) requiring(feature string) int {
	rows, err := h.Mem.EffectList(h.t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 100})
	require.NoError(h.t, err)
	return len(slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		return row.Job() != trigger.JobWriteBack || !slices.Contains(row.Event.Requires, feature)
	}))
}
