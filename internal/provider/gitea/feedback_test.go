package gitea_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// feedbackContract is like contract, for what pull requests do to cards.
var feedbackContract = map[string]func(*testing.T, *following){
	"reviews": testReviews, "checks": testChecks, "conflicts": testConflicts, "closes": testCloses, "a stranger's": testStrangersPull,
	"old history": testOldHistory, "webhooks": testFeedbackWebhooks, "without a token": testFeedbackWithoutToken,
	"long lists": testLongLists, "canceled jobs": testCanceledJobs, "threads": testThreads, "workflows": testWorkflows, "delay": testDelay,
}

func runFeedbackContract(t *testing.T, s *giteatest.Server, store func(*testing.T) trigger.Store) {
	t.Helper()
	for name, test := range feedbackContract {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, follow(t, s, store(t)))
		})
	}
}

func inMemory(*testing.T) trigger.Store { return boardmem.New() }

func TestFeedback(t *testing.T) {
	t.Parallel()
	runFeedbackContract(t, giteatest.StandIn(t, time.Now), inMemory)
}

func TestFeedbackOnMongoDB(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), testdb.Store(t))
	testReviews(t, f)
	before, err := f.store.Receipts().List(t.Context(), "acme")
	require.NoError(t, err)
	f.poll(t)
	after, err := f.store.Receipts().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Equal(t, before, after, "an idle poll stores nothing")
}

// aheadStore is a store whose clock a test can advance.
type aheadStore struct {
	trigger.Store
	ahead time.Duration
}

func (s *aheadStore) Now() time.Time { return s.Store.Now().Add(s.ahead) }

// following is a board that follows a fixture's repository, which has one issue.
type following struct {
	*fixture
	store   *aheadStore
	handler *inbound.Handler
	state   *trigger.HookState
	issue   *giteatest.Issue
	notes   []string
	read    int64 // the seq of the last event that fired has returned
	// interval gives a poll the time for a whole comparison.
	interval time.Duration
}

func follow(t *testing.T, s *giteatest.Server, store trigger.Store) *following {
	t.Helper()
	f := &following{fixture: newFixture(t, s), store: &aheadStore{Store: store}}
	ctx, sealer, hook := t.Context(), servertest.New(t).Sealer, f.hook
	columns := tracker.ColumnsFor([]string{"Open", "Done"})
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	hook.BoardID = "work"
	hook.Columns = trigger.HookColumns{Open: "open", Closed: "done"}
	hook.Comments = new(true)
	hook.Blockers = new(false)
	hook.UpdatedAt = store.Now().Add(-time.Minute)
	for field, text := range map[*trigger.Sealed]string{&hook.Secret: secret, hook.TokenField(): f.token} {
		var err error
		*field, err = sealer.Seal(hook.Owner(), []byte(text))
		require.NoError(t, err)
	}
	f.saveHook(t)
	trust := &provider.TrustCache{Store: store, LookUp: func(ctx context.Context, _ *trigger.Hook, a tracker.Account) (tracker.Trust, error) {
		return f.client().Trust(ctx, a)
	}}
	cards := inbound.Cards{Store: f.store, Board: engine.NewBoard(store, zerolog.Nop())}
	f.handler = inbound.New(inbound.Params{Cards: cards, Sealer: sealer, Transport: http.DefaultTransport, Trust: trust, Wake: func() {}})
	f.state = &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(hook.ID), Follow: &trigger.HookFollow{PullsSince: hook.UpdatedAt}}
	f.issue = f.Open(t, mona, "One")
	f.poll(t)
	return f
}

func (f *following) saveHook(t *testing.T) {
	t.Helper()
	f.hook.Revision++
	require.NoError(t, f.store.Hooks().Save(t.Context(), f.hook))
}

// poll polls once, and returns the events that have fired.
func (f *following) poll(t *testing.T) []string {
	t.Helper()
	f.notes = nil
	require.NoError(t, f.handler.Poll(t.Context(), &inbound.Turn{
		Hook: f.hook, Follow: f.state.Follow, Every: time.Hour, Fast: true, Interval: f.interval, Pause: func(context.Context) error { return nil },
		Note: func(what string, _ error) { f.notes = append(f.notes, what) },
	}))
	f.state.Revision++
	f.state.At = f.store.Now()
	require.NoError(t, f.store.HookStates().Save(t.Context(), f.state))
	return f.fired(t)
}

// fired returns the new comments and events of pull requests, as "kind by actor".
func (f *following) fired(t *testing.T) (fired []string) {
	t.Helper()
	events, err := f.store.EventList(t.Context(), "acme", f.read, f.read+1000)
	require.NoError(t, err)
	for i := range events {
		e := &events[i]
		f.read = e.Seq
		if name, ok := strings.CutPrefix(string(e.Kind), "pull_request."); ok {
			fired = append(fired, name+" by "+e.Actor.ID)
		} else if e.Kind == tracker.KindCommented {
			fired = append(fired, e.Comment.Text+" by "+e.Actor.ID)
		}
	}
	return fired
}

// deliver passes the webhooks on, each twice, up to one with an event, and returns the events that have fired.
func (f *following) deliver(t *testing.T, event string) []string {
	t.Helper()
	for last := ""; last != event; {
		var w webhook
		select {
		case w = <-f.webhooks:
		case <-time.After(wait.Deadline):
			require.FailNow(t, "no webhook has arrived", event)
		}
		for range 2 {
			f.post(t, w)
			w.header.Set("X-Gitea-Delivery", w.header.Get("X-Gitea-Delivery")+"-again")
		}
		last = w.header.Get("X-Gitea-Event")
	}
	return f.fired(t)
}

// post delivers a webhook, and then makes its look-up as a worker would, outside the webhook's deadline.
func (f *following) post(t *testing.T, w webhook) {
	t.Helper()
	r, response := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", bytes.NewReader(w.body)), httptest.NewRecorder()
	r.Header = w.header
	r.SetPathValue("tenant", "acme")
	r.SetPathValue("hook", f.hook.ID)
	f.handler.ServeHTTP(response, r)
	require.Equal(t, http.StatusAccepted, response.Code, "%s", response.Body)
	var answer inbound.Answer
	require.NoError(t, json.Unmarshal(response.Body.Bytes(), &answer))
	if answer.Effect == "" {
		return
	}
	rows, err := f.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", IDs: []string{answer.Effect}, Limit: 1}.Select(trigger.ViewWhole))
	require.NoError(t, err)
	require.Len(t, rows, 1)
	outcome, err := f.handler.Resume(t.Context(), &rows[0])
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLookedUp, outcome)
}

func (f *following) card(t *testing.T) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), f.store, "acme", provider.CardID(f.hook, strconv.FormatInt(f.issue.ID, 10)))
	require.NoError(t, err)
	return card
}

// pulls returns what a launch of the card would get.
func (f *following) pulls(t *testing.T) []tracker.PullRequest {
	t.Helper()
	pulls, err := links.Links{Store: f.store}.Pulls(t.Context(), f.card(t))
	require.NoError(t, err)
	return pulls
}

func (f *following) texts(t *testing.T) (texts []string) {
	t.Helper()
	for _, r := range f.pulls(t)[0].Feedback.Reviews {
		texts = append(texts, r.Text)
		for _, c := range r.Comments {
			texts = append(texts, fmt.Sprintf("%d: %s", c.Line, c.Text))
		}
	}
	return texts
}

func testReviews(t *testing.T, f *following) {
	pull := f.OpenPull(t, writer, "A change", "No link yet")
	pull.Review(t, mona, giteatest.RequestChanges, "First", "Rename it")
	pull.Review(t, mona, giteatest.RequestChanges, "/fix both", "/test it with "+f.token)
	pull.Review(t, outsider, giteatest.RequestChanges, "/fix mine", "/fix this")
	pull.Dismiss(t, pull.Review(t, giteatest.Robot, giteatest.RequestChanges, "Dismissed"))
	pull.Status(t, "lint", "failure")
	require.Empty(t, f.poll(t))

	pull.Edit(t, writer, object{"body": "Fixes #1"})
	want := []string{"/fix both by mona", "/test it with *** by mona", "changes_requested by mona", "changes_requested by mona", "checks_failed by links"}
	require.Equal(t, want, f.poll(t))
	require.Equal(t, []string{"First", "1: Rename it", "/fix both", "1: /test it with ***"}, f.texts(t))
	require.Empty(t, f.poll(t))

	pull.Review(t, giteatest.Robot, giteatest.Commented, "Only a remark")
	pull.Review(t, writer, giteatest.Commented, "My own")
	pull.Review(t, mona, giteatest.Pending, "Not yet", "/fix later")
	require.Equal(t, []string{"changes_requested by writer"}, f.poll(t))

	pull.Review(t, giteatest.Robot, giteatest.Approved, "Good")
	require.Equal(t, []string{"approved by robot"}, f.poll(t))
	require.Equal(t, 2, f.card(t).CommentCount)
}

func testChecks(t *testing.T, f *following) {
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	pull.Status(t, "test", "pending")
	pull.Status(t, "lint", "error")
	require.Empty(t, f.poll(t))
	pull.Status(t, "test", "success")
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t))
	failed := f.pulls(t)[0].Feedback.FailedChecks()
	require.Equal(t, []any{1, "lint", "https://ci.example.com/lint"}, []any{len(failed), failed[0].Name, failed[0].URL})
	pull.Status(t, "test", "failure")
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t), "a late failure")
	pull.Status(t, "lint", "failure")
	require.Empty(t, f.poll(t), "a check fails once on a commit")

	branch, _ := pull.Head(t)
	f.Commit(t, writer, branch, "fix")
	require.Empty(t, f.poll(t))
	require.Empty(t, f.pulls(t)[0].Feedback.FailedChecks())
	pull.Status(t, "test", "failure")
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t))
}

// settle polls until the server has checked a pull request.
func (f *following) settle(t *testing.T, want tracker.Mergeability) (fired []string) {
	t.Helper()
	for deadline := time.Now().Add(wait.Deadline); ; {
		if fired = append(fired, f.poll(t)...); f.pulls(t)[0].Feedback.Merge == want {
			return fired
		}
		require.True(t, time.Now().Before(deadline), "it is %s", f.pulls(t)[0].Feedback.Merge)
	}
}

func testConflicts(t *testing.T, f *following) {
	pull, draft := f.OpenPull(t, writer, "Fixes #1", ""), f.OpenPull(t, writer, "WIP: Fixes #1", "")
	require.Empty(t, f.settle(t, tracker.MergeClean))
	f.Commit(t, mona, "main", "unrelated")
	require.Empty(t, f.settle(t, tracker.MergeClean), "a check in progress is no conflict")

	file, _ := pull.Head(t)
	f.Commit(t, mona, "main", file)
	fired := f.settle(t, tracker.MergeDoubtful)
	f.store.ahead += tracker.MergeDoubtFor
	require.Equal(t, []string{"conflicted by links"}, append(fired, f.poll(t)...))
	f.store.ahead += time.Hour
	require.Empty(t, f.poll(t))
	require.Equal(t, []any{draft.URL, tracker.Mergeability("")}, []any{f.pulls(t)[1].URL, f.pulls(t)[1].Feedback.Merge})
}

func testCloses(t *testing.T, f *following) {
	closed, merged := f.OpenPull(t, writer, "Fixes #1", ""), f.OpenPull(t, writer, "Fixes #1", "")
	closed.Edit(t, mona, object{"state": "closed"})
	require.Equal(t, []string{"closed by mona"}, f.poll(t))
	require.Equal(t, 1, f.card(t).OpenPulls())
	merged.Review(t, mona, giteatest.Approved, "Good")
	merged.Merge(t, mona)
	require.Equal(t, []string{"approved by mona", "merged by mona"}, f.poll(t))
	require.Empty(t, f.poll(t))
	require.Zero(t, f.card(t).OpenPulls())
}

func testStrangersPull(t *testing.T, f *following) {
	f.Do(t, writer, http.MethodPost, f.Path("contents/theirs"), object{"content": "YQ==", "new_branch": "theirs"}, nil)
	f.Do(t, mona, http.MethodPut, f.Path("collaborators/"+outsider), object{"permission": "read"}, nil)
	pull := &giteatest.Issue{Repo: f.Repo}
	f.Do(t, outsider, http.MethodPost, f.Path("pulls"), object{"title": "Fixes #1", "head": "theirs", "base": "main"}, pull)
	pull.Status(t, "lint", "failure")
	pull.Review(t, outsider, giteatest.Commented, "/fix it")
	pull.Review(t, mona, giteatest.RequestChanges, "No")
	require.Empty(t, f.poll(t))
	require.Len(t, f.card(t).Links, 1)
	require.Zero(t, f.card(t).OpenPulls())
	require.Empty(t, f.pulls(t))
	watched, err := links.Links{Store: f.store, Hook: f.hook}.OpenPulls(t.Context())
	require.NoError(t, err)
	require.Empty(t, watched)
	pull.Edit(t, outsider, object{"state": "closed"})
	require.Empty(t, f.poll(t))
}

func testOldHistory(t *testing.T, f *following) {
	pull, closed := f.OpenPull(t, writer, "Fixes #1", ""), f.OpenPull(t, writer, "Fixes #1", "")
	pull.Review(t, mona, giteatest.RequestChanges, "/fix it")
	pull.Status(t, "lint", "failure")
	closed.Edit(t, mona, object{"state": "closed"})
	f.state.Follow.PullsSince = time.Now().Add(time.Minute)
	require.Empty(t, f.poll(t))
	require.Equal(t, []string{"/fix it"}, f.texts(t), "a launch still gets it")
}

func testFeedbackWebhooks(t *testing.T, f *following) {
	steps := f.client().Connect(t.Context(), provider.Setup{Address: f.address, Secret: []byte(secret)})
	require.Equal(t, "repositories ok, permissions ok, webhook ok", states(steps))
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	require.Empty(t, f.deliver(t, "pull_request"))
	pull.Review(t, mona, giteatest.RequestChanges, "No", "/fix this")
	require.Equal(t, []string{"/fix this by mona", "changes_requested by mona"}, f.deliver(t, "pull_request_rejected"))
	pull.Review(t, writer, giteatest.Commented, "My own")
	require.Equal(t, []string{"changes_requested by writer"}, f.deliver(t, "pull_request_comment"))

	branch, _ := pull.Head(t)
	f.Commit(t, writer, branch, "fix")
	require.Empty(t, f.deliver(t, "pull_request"))
	_, commit := pull.Head(t)
	require.Equal(t, commit, f.pulls(t)[0].Feedback.Head)
	pull.Status(t, "lint", "failure")
	require.Equal(t, []string{"checks_failed by links"}, f.deliver(t, "status"))
	pull.Edit(t, mona, object{"state": "closed"})
	require.Equal(t, []string{"closed by mona"}, f.deliver(t, "pull_request"))
	require.Empty(t, f.poll(t))
}

func testFeedbackWithoutToken(t *testing.T, f *following) {
	*f.hook.TokenField() = ""
	f.saveHook(t)
	f.Do(t, mona, http.MethodPatch, "/repos/"+f.Name, object{"private": true}, nil)
	f.Hook(t, f.address, secret)
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	require.Empty(t, f.deliver(t, "pull_request"))
	pull.Review(t, mona, giteatest.RequestChanges, "/fix it")
	require.Equal(t, []string{"/fix it by mona", "changes_requested by mona"}, f.deliver(t, "pull_request_rejected"))
	pull.Edit(t, mona, object{"state": "closed"})
	require.Equal(t, []string{"closed by mona"}, f.deliver(t, "pull_request"))
}

// respond has the stand-in respond to the requests whose paths end in a way.
func (f *following) respond(responses map[string]http.HandlerFunc) {
	f.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		for end, respond := range responses {
			if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, end) {
				respond(w, r)
				return true
			}
		}
		return false
	})
}

func withStatus(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
}

func TestAPartThatFailsStopsNoOther(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	first, second := f.OpenPull(t, writer, "Fixes #1", ""), f.OpenPull(t, writer, "Fixes #1", "")
	f.poll(t)
	for _, pull := range []*giteatest.Issue{first, second} {
		pull.Review(t, mona, giteatest.Approved, "Good")
		pull.Status(t, "lint", "failure")
	}
	f.respond(map[string]http.HandlerFunc{"/pulls/2": withStatus(http.StatusInternalServerError), "/status": withStatus(http.StatusForbidden)})
	require.Equal(t, []string{"approved by mona"}, f.poll(t))
	require.Contains(t, f.notes, "the reviews and checks of "+first.Name())
	steps := f.client().Connect(t.Context(), provider.Setup{})
	require.Equal(t, "repositories ok, permissions ok, permissions waits", states(steps))
	require.Contains(t, steps[2].Do, "read access to Code")

	f.respond(map[string]http.HandlerFunc{"/reviews": withStatus(http.StatusForbidden)})
	require.Equal(t, []string{"checks_failed by links", "checks_failed by links"}, f.poll(t))
	require.Len(t, f.pulls(t)[1].Feedback.Reviews, 1, "what is unknown stays")
	f.respond(nil)
	require.Equal(t, []string{"approved by mona"}, f.poll(t))
}

func TestOpenPullRequestsTakeTurns(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, func() time.Time { return time.Now().Add(-30 * time.Second) }), boardmem.New())
	var pulls []*giteatest.Issue
	for range 12 {
		pulls = append(pulls, f.OpenPull(t, writer, "Fixes #1", ""))
	}
	f.poll(t)
	f.poll(t)
	for _, pull := range pulls {
		pull.Status(t, "lint", "failure")
	}
	f.respond(map[string]http.HandlerFunc{"/issues": func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "[]") }})
	require.Equal(t, []int{10, 2, 0}, []int{len(f.poll(t)), len(f.poll(t)), len(f.poll(t))})
}

func TestTheEndOfALogIsReadOnce(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	_, commit := pull.Head(t)
	page := "/" + f.Name + "/actions/runs/1/jobs/0"
	f.Do(t, mona, http.MethodPost, f.Path("statuses/"+commit), object{"context": "CI / test (pull_request)", "state": "failure", "target_url": page}, nil)
	const stamp = "2026-03-01T12:00:00.0000000Z "
	log := strings.Repeat(stamp+"ok\n", 50_000) + stamp + "\x1b[31mFAIL\x1b[0m with " + f.token + " and ghp_a1B2c3D4e5F6g7H8i9J0k1L2m3N4o5P6q7R8\n"
	reads := make(chan string, 10)
	f.respond(map[string]http.HandlerFunc{
		"/actions/runs": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"workflow_runs": [{"id": 40, "html_url": "%s/actions/runs/1"}]}`, f.Page())
		},
		"/actions/runs/40/jobs": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"jobs": [{"id": 70, "html_url": "%s%s"}]}`, f.URL, page)
		},
		"/actions/jobs/70/logs": func(w http.ResponseWriter, r *http.Request) {
			reads <- r.Header.Get("Range")
			http.ServeContent(w, r, "ci.log", time.Time{}, strings.NewReader(log))
		},
	})
	require.Len(t, slices.Concat(f.poll(t), f.poll(t)), 1)
	check := f.pulls(t)[0].Feedback.FailedChecks()[0]
	require.Equal(t, f.URL+page, check.URL)
	require.Regexp(t, `^(ok\n)+FAIL with \*\*\* and \*\*\*$`, check.Log)
	require.LessOrEqual(t, len(check.Log), tracker.CheckLogMaxBytes)
	require.Len(t, reads, 1)
	require.NotEmpty(t, <-reads)
}
