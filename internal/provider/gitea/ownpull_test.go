package gitea_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const pushedByOutsider = "pushed by " + giteatest.Outsider

// followPull returns an outsider's pull request with a card, whose files a trigger reads. The server's clock is behind
// by lag.
func followPull(t *testing.T, store trigger.Store, lag *atomic.Int64) (*following, *giteatest.Pull) {
	t.Helper()
	f := follow(t, giteatest.StandIn(t, func() time.Time { return time.Now().Add(-time.Duration(lag.Load())) }), store)
	f.hook.PullRequests = true
	f.saveHook(t)
	spec := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindPushed}}, When: "'a' in card.pull_request.files"}
	require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "paths", Revision: 1, SubscriptionSpec: spec}))
	pull := f.Propose(t, giteatest.Proposal{By: giteatest.Outsider, Title: "A change", Paths: []string{"a"}})
	require.Equal(t, []string{pushedByOutsider}, f.poll(t))
	return f, pull
}

func (f *following) cardOf(t *testing.T, pull *giteatest.Pull) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), f.store, "acme", provider.CardID(f.hook, f.fixture.read(t, pull.Issue).Issue.ID))
	require.NoError(t, err)
	return card
}

func TestOwnPullOnMongoDB(t *testing.T) {
	t.Parallel()
	f, pull := followPull(t, testdb.Store(t), new(atomic.Int64))
	pull.Review(t, mona, giteatest.Approved, "Fine")
	pull.Push(t, "b")
	require.Equal(t, []string{pushedByOutsider}, f.poll(t))
	before := f.cardOf(t, pull)
	require.Equal(t, []string{"b"}, before.Files.Paths)
	require.Empty(t, f.poll(t))
	require.Equal(t, before.OwnPull, f.cardOf(t, pull).OwnPull)
}

func TestOwnPullsPushIsSeenBeforeClosing(t *testing.T) {
	t.Parallel()
	f, pull := followPull(t, inMemory(t), new(atomic.Int64))
	pull.Push(t, "b")
	require.NoError(t, f.handler.ReadWhole(t.Context(), f.hook, f.cardOf(t, pull)))
	events, err := f.store.EventList(t.Context(), "acme", f.read, f.read+1)
	require.NoError(t, err)
	require.Len(t, events, 1)
	require.True(t, events[0].IsActivity())
}

func TestOwnPullIsCompared(t *testing.T) {
	t.Parallel()
	var lag atomic.Int64
	lag.Store(int64(40 * time.Second))
	f, pull := followPull(t, inMemory(t), &lag)
	pull.Label(t, mona, "old")
	lag.Store(0)
	f.interval = time.Minute
	f.poll(t) // it ends the first comparison, which skips new cards, and later polls don't list the pull request
	f.RenameLabel(t, "old", "new")
	f.store.ahead = 2 * time.Hour
	require.Empty(t, f.poll(t))
	require.Equal(t, []string{"new"}, f.cardOf(t, pull).Labels)
	require.Empty(t, f.notes)
}

// The server reports the new head of a branch before it has updated the pull request.
func TestOwnPullWaitsForTheServersFetch(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ lagging, size string }{
		"files": {"/files", ""}, "size": {"/pulls/2", ""}, "size on Forgejo": {"/pulls/2", `"additions":0,`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, pull := followPull(t, inMemory(t), new(atomic.Int64))
			_, old := pull.Head(t)
			pull.Push(t, "b", "c")
			_, head := pull.Head(t)
			f.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				switch {
				case strings.HasSuffix(r.URL.Path, "/git/refs/pull/2/head"):
					_, _ = fmt.Fprintf(w, `[{"object":{"sha":%q}}]`, old)
				case strings.HasSuffix(r.URL.Path, c.lagging):
					response := httptest.NewRecorder()
					f.Serve(response, r)
					_, _ = io.WriteString(w, strings.NewReplacer("?ref="+head, "?ref="+old, `"additions":2,`, c.size).Replace(response.Body.String()))
				default:
					return false
				}
				return true
			})
			require.Empty(t, f.poll(t))
			f.Intercept(nil)
			require.Equal(t, []string{pushedByOutsider}, f.poll(t))
		})
	}
}

func TestOwnPullsFilesContinueAfterAFailure(t *testing.T) {
	t.Parallel()
	f, pull := followPull(t, inMemory(t), new(atomic.Int64))
	var paths []string
	for n := range 120 {
		paths = append(paths, fmt.Sprint("file", n))
	}
	pull.Push(t, paths...)
	var pagesLeft atomic.Int32
	f.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		fails := strings.HasSuffix(r.URL.Path, "/files") && pagesLeft.Add(-1) < 0
		if fails {
			w.WriteHeader(http.StatusGatewayTimeout)
		}
		return fails
	})
	for _, want := range [][]string{nil, {pushedByOutsider}} {
		pagesLeft.Store(2)
		require.Equal(t, want, f.poll(t))
	}
	require.ElementsMatch(t, paths, f.cardOf(t, pull).Files.Paths)
}

func TestOwnPullsNeedTheirPermission(t *testing.T) {
	t.Parallel()
	f := newFixture(t, giteatest.StandIn(t, time.Now))
	f.hook.LinkPullRequests = false
	f.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		denied := strings.HasSuffix(r.URL.Path, "/pulls")
		if denied {
			w.WriteHeader(http.StatusNotFound)
		}
		return denied
	})
	namesIt := func(s provider.Step) bool {
		return s.State == provider.Failed && strings.Contains(s.Do, "Pull Requests")
	}
	for _, cards := range []bool{false, true} {
		f.hook.PullRequests = cards
		require.Equal(t, cards, slices.ContainsFunc(f.client().Connect(t.Context(), provider.Setup{}), namesIt))
	}
}
