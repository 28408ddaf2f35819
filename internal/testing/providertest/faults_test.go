package providertest

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These tests cover the code that trackers share, with faults of Gitea's stand-in.

const writer = giteatest.Writer

type giteaWorld struct {
	*world
	repo *giteatest.Repo
}

func newGiteaWorld(t *testing.T, posts bool) giteaWorld {
	t.Helper()
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	for _, name := range []string{"agent", "status/" + Ready, "status/" + Review} {
		repo.Label(t, name)
	}
	return giteaWorld{repo: repo, world: newWorld(t, Subject{
		Spec:  trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, StatusLabels: "status", Blockers: new(true)},
		Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...),
	}, posts)}
}

// fail responds with a status to the requests of the hook whose path contains a text.
func (w giteaWorld) fail(path string, status int) {
	w.repo.Intercept(func(rw http.ResponseWriter, r *http.Request) bool {
		fails := strings.Contains(r.URL.Path, path) && strings.Contains(r.Header.Get("Authorization"), giteatest.Robot)
		if fails {
			rw.WriteHeader(status)
		}
		return fails
	})
}

// addWebhook sends webhooks to the replica, until that is restarted.
func (w giteaWorld) addWebhook() {
	w.repo.Hook(w.t, w.request(Webhook{}).URL.String(), Secret)
}

// pollOnce makes the hook's next poll due, and returns its problem.
func (w giteaWorld) pollOnce() string {
	w.t.Helper()
	w.replica.Stop()
	state := w.state(trigger.HookFollowID(hookID))
	state.Follow.NextAt = time.Time{}
	state.Follow.ListedAt = time.Time{}
	state.Revision++
	require.NoError(w.t, w.Mem.HookStates().Save(w.t.Context(), state))
	w.start(time.Hour)
	w.await(func() bool {
		state = w.state(trigger.HookFollowID(hookID))
		return state.Follow.NextAt.After(state.At) && state.Follow.By == ""
	})
	return state.Follow.Problem
}

// forget moves the cursor past all changes, as the passing of time does.
func (w giteaWorld) forget() {
	w.replica.Stop()
	state := w.state(trigger.HookFollowID(hookID))
	passed := time.Now().Add(window.Skew).UTC().Format(time.RFC3339Nano)
	state.Follow.Cursors[0].Cursor = `{"since":"` + passed + `","mark":{"newest":"` + passed + `"}}`
	state.Revision++
	require.NoError(w.t, w.Mem.HookStates().Save(w.t.Context(), state))
}

func (w giteaWorld) hook() *trigger.Hook {
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	return hook
}

func TestOneIssueFailsNoPoll(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const timeline = "/issues/1/timeline"
	for name, fault := range map[string]func(giteaWorld){
		"a denial": func(w giteaWorld) { w.fail(timeline, http.StatusForbidden) },
		"too large": func(w giteaWorld) {
			w.repo.Intercept(func(rw http.ResponseWriter, r *http.Request) bool {
				large := strings.HasSuffix(r.URL.Path, timeline)
				if large {
					_, _ = rw.Write([]byte(`[{"body":"` + strings.Repeat("a", 17<<20) + `"}]`))
				}
				return large
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newGiteaWorld(t, false)
			bad := w.repo.Open(t, writer, "bad")
			bad.Label(t, writer, "agent")
			bad.Comment(t, writer, "/fix it")
			w.repo.Open(t, writer, "good").Label(t, writer, "agent")
			fault(w)
			require.Contains(t, w.pollOnce(), bad.Name())
			require.Equal(t, map[string]int{"good: labeled": 1}, w.fired())

			w.forget()
			require.Contains(t, w.pollOnce(), bad.Name())
			w.repo.Intercept(nil)
			require.Empty(t, w.pollOnce())
			require.Equal(t, map[string]int{"good: labeled": 1, "bad: labeled": 1, "bad: commented": 1}, w.fired())
		})
	}
}

// hanging is a transport whose requests for a path fail as if they had reached their deadline.
type hanging struct {
	next http.RoundTripper
	path string
	// allowed is the time that the latest of those had left.
	allowed time.Duration
}

func (h *hanging) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasSuffix(r.URL.Path, h.path) {
		return h.next.RoundTrip(r)
	}
	deadline, _ := r.Context().Deadline()
	h.allowed = time.Until(deadline)
	expired, cancel := context.WithTimeout(r.Context(), 0)
	defer cancel()
	return h.next.RoundTrip(r.WithContext(expired))
}

func TestAHangingIssueFailsNoPoll(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	w.replica.Stop()
	transport := &hanging{next: w.api.Next, path: "/issues/1/timeline"}
	w.api.Next = transport
	bad := w.repo.Open(t, writer, "bad")
	w.repo.Open(t, writer, "good").Label(t, writer, "agent")
	require.Contains(t, w.pollOnce(), bad.Name())
	require.Equal(t, map[string]int{"good: labeled": 1}, w.fired())
	require.Positive(t, transport.allowed)
	require.LessOrEqual(t, transport.allowed, poll.TimingFor(time.Hour).Limit/3, "the other issues keep most of the turn")
}

func TestAnOptionalPartFailsNoPoll(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/labels", "/dependencies", "/assignees", "/teams"} {
		t.Run(path[1:], func(t *testing.T) {
			t.Parallel()
			w := newGiteaWorld(t, false)
			w.repo.Open(t, writer, "one").Label(t, writer, "status/Ready")
			w.fail(path, http.StatusBadGateway)
			w.pollOnce()
			require.Contains(t, w.pollOnce(), "502")
			require.Equal(t, tracker.KindMoved, w.lastMove("one").Kind)
			w.repo.Intercept(nil)
			require.Empty(t, w.pollOnce())
			require.Equal(t, map[string]int{"one: moved": 1}, w.fired())
		})
	}
}

func TestOneIssueHidesNoOtherBlockers(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	bad, good := w.repo.Open(t, writer, "bad"), w.repo.Open(t, writer, "good")
	w.pollOnce()
	good.BlockBy(t, writer, bad)
	w.forget()
	w.fail("/issues/1/dependencies", http.StatusInternalServerError)
	require.Contains(t, w.pollOnce(), bad.Name())
	require.Len(t, w.card("good").BlockerIDs(), 1)
}

// Gitea's times are whole seconds, and the issue's history has no earlier status.
func TestAMoveRightAfterOurOwnWins(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	issue := w.repo.Open(t, writer, "one")
	w.pollOnce()
	w.edit("one", tracker.Edit{Column: "ready"})
	w.fired()
	issue.Label(t, writer, "status/On hold")
	w.edit("one", tracker.Edit{Column: "review"})
	w.fired()
	require.Equal(t, []string{"status/On hold"}, issue.State(t).Labels)
	move := w.lastMove("one")
	require.Equal(t, "on-hold", move.After.ColumnID)
	require.Equal(t, writer, move.Actor.ID)
}

func TestAnUnseenMoveOfABotLoses(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	hook := w.hook()
	hook.BotAccounts = []string{writer}
	hook.Revision++
	require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
	issue := w.repo.Open(t, giteatest.Owner, "one")
	w.pollOnce()
	issue.Label(t, writer, "status/Ready")
	w.edit("one", tracker.Edit{Column: "review"})
	w.fired()
	require.Equal(t, []string{"status/Review"}, issue.State(t).Labels)
	require.Equal(t, "review", w.card("one").ColumnID)
}

func TestExclusiveLabelsAreSwapped(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	w.repo.Label(t, "run/a")
	issue := w.repo.Open(t, writer, "one")
	issue.Label(t, writer, "run/b")
	w.pollOnce()
	for _, swap := range [][2]string{{"run/b", "run/a"}, {"run/a", "run/b"}} {
		w.edit("one", tracker.Edit{RemoveLabels: swap[:1], AddLabels: swap[1:]})
		w.fired()
		kinds := w.Kinds(t)
		w.pollOnce()
		require.Equal(t, swap[1:], issue.State(t).Labels)
		require.Equal(t, swap[1:], w.card("one").Labels)
		require.Equal(t, kinds, w.Kinds(t), "echoes change nothing")
	}
}

func TestAColumnFollowsItsRenamedLabel(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	w.addWebhook()
	old := w.repo.Open(t, writer, "old")
	old.Label(t, writer, "status/Ready")
	w.fired()
	w.repo.RenameLabel(t, "status/Ready", "status/Up next")
	w.repo.RenameLabel(t, "status/Review", "status/QA")
	old.Edit(t, writer, giteatest.Object{"body": "More"})
	issue := w.repo.Open(t, writer, "new")
	issue.Label(t, writer, "status/Up next")
	require.Equal(t, map[string]int{"old: moved": 1, "new: moved": 1}, w.fired())
	w.edit("new", tracker.Edit{Column: "review"})
	w.fired()
	require.Equal(t, []string{"status/QA"}, issue.State(t).Labels)

	w.repo.Label(t, "status/Ready")
	w.pollOnce()
	board, err := w.Mem.Boards().Get(t.Context(), tenantID, boardID)
	require.NoError(t, err)
	var columns []string
	for _, c := range board.Columns {
		columns = append(columns, c.ID+" "+c.Name)
	}
	require.Equal(t, []string{"backlog Backlog", "ready Up next", "review QA", "ready-2 Ready", "done Done"}, columns)
	require.Equal(t, "ready", w.card("old").ColumnID)
	require.Equal(t, map[string]int{"old: moved": 1, "new: moved": 1}, w.fired())
}

func TestWritesToADeletedIssueEnd(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, true)
	w.subscribe("say", trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: boardID, To: "review"}, Do: &trigger.CardAction{Comment: "Done"}})
	issue := w.repo.Open(t, writer, "one")
	w.pollOnce()
	issue.Do(t, giteatest.Owner, http.MethodDelete, "", nil, nil)
	w.edit("one", tracker.Edit{Column: "review"})
	require.Equal(t, map[string]int{"one: say": 1}, w.fired(), "all rows are done")
}

func TestRowsAreRetriedOnceTheTokenWorks(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	issue := w.repo.Open(t, writer, "one")
	blocked := w.repo.Open(t, writer, "blocked")
	blocked.BlockBy(t, writer, issue)
	w.pollOnce()
	failed := func(want int) (texts []string) {
		w.await(func() bool {
			rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 100})
			require.NoError(t, err)
			rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.State == trigger.StateDone })
			return len(rows) == want && !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() })
		})
		steps, err := (&githubconnect.Connector{Store: w.Mem}).Checker().Activity(t.Context(), w.hook())
		require.NoError(t, err)
		for _, s := range steps {
			if s.Name == "writes" {
				texts = append(texts, strings.ReplaceAll(s.Text, "Gitea at "+strings.TrimPrefix(w.repo.URL, "http://")+" returned ", ""))
			}
		}
		return texts
	}
	w.edit("blocked", tracker.Edit{Column: "done"})
	unclosed := failed(1)

	w.addWebhook()
	w.fail("/", http.StatusUnauthorized)
	issue.Label(t, writer, "agent")
	issue.Comment(t, writer, "Thanks")
	w.edit("one", tracker.Edit{Column: "review"})
	require.ElementsMatch(t, append([]string{"2 webhooks not applied: 401 Unauthorized", "1 change not written to Gitea: 401 Unauthorized"}, unclosed...), failed(4))

	w.repo.Intercept(nil)
	w.pollOnce()
	require.Equal(t, unclosed, failed(1))
	require.Contains(t, issue.State(t).Labels, "status/Review")
}

func TestARenamedRepositoryLosesNoChange(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	w.repo.Rename(t)
	w.repo.Open(t, writer, "one").Label(t, writer, "agent")
	w.replica.Stop()
	hook := w.hook()
	hook.Repositories = []string{w.repo.Name}
	hook.UpdatedAt = time.Now().Add(time.Minute)
	hook.Revision++
	require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
	state := w.state(trigger.HookFollowID(hookID))
	state.Follow.Revision = hook.Revision // the poll does not wait for the time of the edit
	state.Revision++
	require.NoError(t, w.Mem.HookStates().Save(t.Context(), state))
	require.Empty(t, w.pollOnce())
	require.Equal(t, map[string]int{"one: labeled": 1}, w.fired())
}
