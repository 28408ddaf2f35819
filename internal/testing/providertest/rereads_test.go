package providertest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// commentCost counts the requests for comments in a repository with four teams. The connection has all options.
type commentCost struct {
	subject     Subject
	issue, pull *giteatest.Issue

	mu    sync.Mutex
	paths []string
}

func newCommentCost(t *testing.T, repo *giteatest.Repo) *commentCost {
	t.Helper()
	repo.Team(t, "write", writer)
	repo.Team(t, "write")
	repo.Team(t, "read")
	spec := trigger.HookSpec{
		Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, PullRequests: true, LinkPullRequests: true, Blockers: new(true),
	}
	return &commentCost{
		subject: Subject{Spec: spec, Token: repo.Token(t, giteatest.Owner, giteatest.Scopes...)},
		issue:   repo.Open(t, writer, "issue"), pull: repo.OpenPull(t, writer, "pull", ""),
	}
}

// counting leaves out the list of issues, which idle polls request too.
func (c *commentCost) counting(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if !strings.HasSuffix(r.URL.Path, "/issues") {
			c.mu.Lock()
			c.paths = append(c.paths, r.URL.Path)
			c.mu.Unlock()
		}
		return next.RoundTrip(r)
	})
}

func (c *commentCost) take() (paths []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	paths, c.paths = c.paths, nil
	return paths
}

// measure comments at four moments of the polls' interval.
func (c *commentCost) measure(w *world) {
	const apart = 21 * time.Second
	time.Sleep(apart)
	for _, title := range []string{"issue", "pull"} {
		item := map[string]*giteatest.Issue{"issue": c.issue, "pull": c.pull}[title]
		for n, by := range []string{writer, giteatest.Outsider, writer, giteatest.Outsider} {
			c.take()
			item.Comment(w.t, by, "Any news?")
			time.Sleep(apart)
			paths := c.take()
			w.t.Logf("a comment on the %s by %s: %d requests", title, by, len(paths))
			assert.LessOrEqual(w.t, len(paths), 15, "%q", paths)
			require.Equal(w.t, n+1, w.card(title).CommentCount)
		}
	}
}

// polledGitea runs a test in virtual time, with the polls of `triggerd serve`. The test has to call connect.
func polledGitea(t *testing.T, test func(*virtualWorld, *giteatest.Repo)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var repo *giteatest.Repo
		w := newVirtualWorld(t, func(t *testing.T, c *courier) standIn {
			t.Helper()
			repo = giteatest.InProcessWith(t, c).Repo(t)
			spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}
			return standIn{spec: spec, token: repo.Token(t, giteatest.Owner, giteatest.Scopes...), transport: repo}
		}, byPolls)
		w.timing.UnmeteredPoll = poll.UnmeteredDefault
		test(w, repo)
	})
}

func TestACommentOnGiteaCostsFewRequests(t *testing.T) {
	t.Parallel()
	polledGitea(t, func(w *virtualWorld, repo *giteatest.Repo) {
		c := newCommentCost(w.t, repo)
		w.Subject = c.subject
		w.transport = c.counting(w.transport)
		w.connect()
		c.measure(w.world)
	})
}

// aroundPoll makes two changes in one second, with a poll between them.
func (w *virtualWorld) aroundPoll(first, second func()) {
	time.Sleep(time.Until(w.follow().NextAt) - time.Millisecond)
	began, polled := time.Now(), w.polledAt()
	first()
	time.Sleep(20 * time.Millisecond)
	require.NotEqual(w.t, polled, w.polledAt())
	require.Equal(w.t, began.Unix(), time.Now().Unix())
	second()
	time.Sleep(soon)
}

// The list of issues shows none of the second changes.
func TestAChangeInTheSecondOfAPolledCommentArrives(t *testing.T) {
	t.Parallel()
	polledGitea(t, func(w *virtualWorld, repo *giteatest.Repo) {
		t := w.t
		issue, blocker := repo.Open(t, writer, "one"), repo.Open(t, writer, "blocker")
		time.Sleep(100 * time.Millisecond)
		w.connect()
		w.aroundPoll(func() { issue.Comment(t, writer, "Wait") }, func() { issue.BlockBy(t, writer, blocker) })
		assert.Len(t, w.card("one").BlockedBy, 1)

		w.aroundPoll(func() { issue.Comment(t, writer, "Tpyo") }, func() { issue.EditComment(t, writer, "Tpyo", "Typo") })
		comments, err := w.Mem.CardComments(t.Context(), tenantID, w.card("one").ID)
		require.NoError(t, err)
		assert.True(t, slices.ContainsFunc(comments, func(c tracker.Comment) bool { return c.Body == "Typo" }))
	})
}

func TestReviewsAreReadAfterTheSecondOfAPolledComment(t *testing.T) {
	t.Parallel()
	polledGitea(t, func(w *virtualWorld, repo *giteatest.Repo) {
		w.Spec.PullRequests = true
		pull := repo.OpenPull(w.t, writer, "pull", "")
		var readAt atomic.Int64
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.URL.Path, "/reviews") {
				readAt.Store(time.Now().Unix())
			}
			return repo.RoundTrip(r)
		})
		time.Sleep(100 * time.Millisecond)
		w.connect()
		time.Sleep(time.Until(w.follow().NextAt) - time.Millisecond)
		second := time.Now().Unix()
		pull.Comment(w.t, writer, "See below")
		time.Sleep(soon)
		require.Greater(w.t, readAt.Load(), second)
	})
}

func TestW15_APolledCommandNeedsCurrentAccess(t *testing.T) {
	t.Parallel()
	polledGitea(t, func(w *virtualWorld, repo *giteatest.Repo) {
		t := w.t
		first, second := repo.Open(t, giteatest.Owner, "first"), repo.Open(t, giteatest.Owner, "second")
		w.connect()
		first.Comment(t, writer, "/fix it")
		time.Sleep(5 * time.Second)
		repo.Do(t, giteatest.Owner, http.MethodDelete, repo.Path("collaborators/"+writer), nil, nil)
		second.Comment(t, writer, "/fix it")
		time.Sleep(soon)
		rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 10})
		require.NoError(t, err)
		ignored := make(map[string]bool)
		for i := range rows {
			ignored[rows[i].Title()] = rows[i].Outcome == trigger.OutcomeOutsiderIgnored
		}
		require.Equal(t, map[string]bool{"first": false, "second": true}, ignored)
	})
}

// withoutComments answers GitHub's queries for comments with none, while hidden is set.
func withoutComments(next http.RoundTripper, hidden *atomic.Bool) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.Body == nil || !hidden.Load() {
			return next.RoundTrip(r)
		}
		body, err := io.ReadAll(r.Body)
		if bytes.Contains(body, []byte("fragment comments")) {
			empty := httptest.NewRecorder()
			empty.Body.WriteString(`{"data": {"nodes": [{}]}}`)
			return empty.Result(), err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		return next.RoundTrip(r)
	})
}

func TestACommentThatGitHubShowsLateFires(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		labeled      bool
		late, within time.Duration
	}{
		"alone":          {false, 20 * time.Second, 16 * time.Second},
		"behind a label": {true, 50 * time.Second, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w, _ := gitHubPullWorld(t)
				var hidden atomic.Bool
				w.transport = withoutComments(w.transport, &hidden)
				issue := w.openOld("one")
				w.connect()
				hidden.Store(true)
				issue.comment("/fix it")
				if c.labeled {
					issue.label("seen")
				}
				time.Sleep(c.late)
				require.Empty(t, w.fired())
				hidden.Store(false)
				time.Sleep(c.within)
				require.Equal(t, map[string]int{"one: commented": 1}, w.fired())
			})
		})
	}
}
