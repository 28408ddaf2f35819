package follow

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fill gives a repository issues, each tenth of which is closed, and returns the cards of the others.
func (w *world) fill(name string, n int) (cards []string) {
	w.Repo("octo/"+name).Fill(n, func(i int) githubtest.IssueSpec {
		spec := githubtest.IssueSpec{Title: fmt.Sprint("Issue ", i), Closed: i%10 == 9, CreatedAt: w.now().Add(time.Duration(i-2*n) * time.Minute)}
		if i%10 == 5 {
			spec.Labels = []string{"bug"}
		}
		return spec
	})
	for i := range n {
		switch i % 10 {
		case 9:
		case 5:
			cards = append(cards, fmt.Sprintf("%s#%d open: bug", name, i+1))
		default:
			cards = append(cards, fmt.Sprintf("%s#%d open", name, i+1))
		}
	}
	return cards
}

func TestOpenIssuesAreImportedAndFireNothing(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		cards := w.fill("hello", 250)
		w.fill("other", 5)
		w.connect(repositories("octo/hello"))
		r := w.replica("r1", forever)
		r.rounds()
		require.ElementsMatch(t, cards, w.cards())
		events, last := w.events(0)
		require.Len(t, events, len(cards))
		for _, e := range events {
			require.Equal(t, "card.imported", e[:13])
		}
		im := w.follow().Import
		require.Equal(t, [2]int{225, 225}, [2]int{im.Done, im.Total})
		require.False(t, im.EndedAt.IsZero())
		require.EqualValues(t, 225, r.scheduler.Imported())
		require.Equal(t, 3, w.Count("issues/list-for-repo"))

		// Nothing has changed.
		before := w.Count("")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		require.LessOrEqual(t, w.Count("")-before, 2)

		// More repositories.
		w.connect(repositories("octo/*"))
		r.rounds()
		require.Len(t, w.cards(), 230)
		require.Equal(t, 5, w.follow().Import.Total)
		events, _ = w.events(last)
		require.Len(t, events, 5)
	})
}

func TestAnImportOfNothingEnds(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		w.Repo("octo/empty")
		w.connect(repositories("octo/empty"))
		r := w.replica("r1", forever)
		r.rounds()
		require.False(t, w.follow().Import.EndedAt.IsZero())

		p := w.Project("octo", "Plan", "Todo")
		p.Add("mona", w.Repo("eve/lib").Open("eve", githubtest.IssueSpec{Title: "A bug upstream"}))
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		r.rounds()
		require.Equal(t, 1, w.follow().Import.Others)
		require.Zero(t, w.follow().Import.Done)
	})
}

// A replica dies at each step of an import, and another one goes on.
func TestAnImportGoesOnAfterACrash(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		cards := w.fill("hello", 220)
		w.connect(repositories("octo/hello"))
		for n := range int64(100) {
			r := w.replica(fmt.Sprint("r", n), n%9+1)
			_ = r.scheduler.Round(r.ctx)
			w.pass(5 * time.Minute)
			if state, err := w.store.HookStates().Get(t.Context(), tenant, trigger.HookFollowID(hookID)); err == nil && !state.Follow.Import.EndedAt.IsZero() {
				require.Greater(t, n, int64(5))
				break
			}
		}
		w.replica("last", forever).rounds()
		require.ElementsMatch(t, cards, w.cards())
		im := w.follow().Import
		require.Equal(t, 198, im.Total)
		require.InDelta(t, im.Total, im.Done, 10)
		events, _ := w.events(0)
		require.Len(t, events, len(cards))
	})
}

func TestReplicasDoNotImportTheSame(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		cards := w.fill("hello", 450)
		w.connect(repositories("octo/hello"))
		var all sync.WaitGroup
		for i := range 3 {
			r := w.replica(fmt.Sprint("r", i), forever)
			all.Go(func() { _ = r.scheduler.Round(t.Context()) })
		}
		all.Wait()
		require.ElementsMatch(t, cards, w.cards())
		require.Equal(t, 5, w.Count("issues/list-for-repo"))
	})
}

// Ten thousand issues take a hundred requests, of the 5,000 that GitHub allows in an hour. A replica
// is killed meanwhile.
func TestTenThousandIssues(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		n := tier.Count(1000, 10_000)
		if _, inMemory := w.store.(*boardmem.Store); !inMemory {
			n /= 10 // it takes half a minute otherwise
		}
		w.Repo("octo/large").Fill(n, func(i int) githubtest.IssueSpec {
			return githubtest.IssueSpec{Title: fmt.Sprint("Issue ", i), Body: "It does not work.", Labels: []string{"bug"}, CreatedAt: w.now().Add(time.Duration(i-2*n) * time.Minute)}
		})
		w.connect(repositories("octo/large"))
		began := time.Now()
		dies, successor := w.replica("r1", int64(n/50)), w.replica("r2", forever)
		// The world's clock stands still, so one turn imports everything. A turn's limit is in real time.
		dies.scheduler.Timing.Limit = time.Hour
		successor.scheduler.Timing.Limit = time.Hour
		dies.scheduler.Timing.Lease = time.Hour // a lease is extended in real time, which would use up steps
		_ = dies.scheduler.Round(dies.ctx)
		done := w.follow().Import.Done
		require.Positive(t, done)
		w.pass(5 * time.Minute)
		successor.rounds()
		took := time.Since(began)
		im := w.follow().Import
		require.False(t, im.EndedAt.IsZero())
		require.InDelta(t, n, im.Done, 100)
		require.LessOrEqual(t, w.Count(""), n/100+10)
		require.Zero(t, w.Refused())
		have, err := w.store.CardCount(t.Context(), tenant, "b~1", "open")
		require.NoError(t, err)
		require.Equal(t, n, have)
		t.Logf("%d issues: %d requests, %s, killed after %d issues", n, w.Count(""), took.Round(time.Millisecond), done)
	})
}

// More issues were changed within a second than a turn can read.
func TestAnImportOfManyChangesInASecond(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello").Fill(800, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "Old", CreatedAt: w.now().Add(-time.Hour)}
	})
	w.connect(repositories("octo/hello"))
	r := w.replica("r1", forever)
	r.scheduler.Timing = poll.TimingFor(time.Minute)
	r.scheduler.Timing.TurnMax = 4 * time.Second
	w.Intercept(func(githubtest.Request) *githubtest.Answer {
		w.pass(time.Second)
		return nil
	})
	for range 20 {
		r.rounds()
	}
	require.False(t, w.follow().Import.EndedAt.IsZero())
	require.Less(t, w.Count("issues/list-for-repo"), 20)
}

// An import can take hours. What happens meanwhile is told afterwards.
func TestAMoveDuringAnImport(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo", "Ready")
	issues := w.Repo("octo/hello").Fill(250, func(i int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "Old", CreatedAt: w.now().Add(time.Duration(i-500) * time.Minute)}
	})
	p.Fill(issues, func(int) string { return "Todo" })
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	for steps := int64(1); ; steps++ {
		r := w.replica("dies", steps)
		_ = r.scheduler.Round(r.ctx)
		w.pass(5 * time.Minute)
		if len(w.cards()) > 0 {
			break
		}
	}
	require.Less(t, len(w.cards()), 250)
	p.Move("mona", issues[249], "Ready")
	issues[248].Label("mona", "ready")
	w.pass(5 * time.Minute)
	r := w.replica("last", forever)
	r.rounds()
	require.Len(t, w.cards(), 250)
	events := slices.DeleteFunc(w.looks(r, 0), func(e string) bool { return strings.HasPrefix(e, "card.imported") })
	require.ElementsMatch(t, []string{"card.moved by mona todo → ready", "card.labeled by mona +ready"}, events)
}

// A repository whose issues were followed only as far as they are on the project is added to the hook's list.
func TestARepositoryIsAddedToTheList(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	_, _, r, _ := w.onProject(2)
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Not on the project"})
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Len(t, w.cards(), 2)
	w.connect(repositories("octo/hello"))
	r.rounds()
	require.Equal(t, []string{"hello#1 todo", "hello#2 todo", "hello#3 open"}, w.cards())
}

// A turn ends before GitHub has told of all repositories. The next one goes on from there.
func TestAListThatTakesSeveralTurns(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	var names []string
	for i := range 60 {
		names = append(names, fmt.Sprintf("o%d/r%d", i%4, i))
		w.Repo(names[i]).Open("mona", githubtest.IssueSpec{Title: "Old"})
	}
	w.connect(repositories(names...))
	r := w.replica("r1", forever)
	var endTurn atomic.Pointer[context.CancelFunc]
	r.scheduler.Own[githubsync.Provider] = func(ctx context.Context, turn *poll.Turn) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		endTurn.Store(&cancel)
		return r.Poll(ctx, turn)
	}
	asked := 0
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if q.Operation == "repos/get" {
			if asked++; asked%40 == 0 {
				(*endTurn.Load())()
			}
		}
		return nil
	})
	r.rounds()
	require.Empty(t, w.cards())
	for range 10 {
		r.rounds()
		if w.pass(r.scheduler.Timing.Retry); len(w.cards()) == 60 {
			break
		}
	}
	require.Len(t, w.cards(), 60)
	require.Less(t, asked, 80)
}

// What happened in a repository before it was on the hook's list starts nothing.
func TestChangesFromBeforeTheListStartNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/other").Open("mona", githubtest.IssueSpec{Title: "Old"})
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
	r, last := w.connected("octo/hello")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	w.pass(time.Minute)
	issue.Label("mona", "before")
	w.pass(time.Minute)
	w.connect(repositories("octo/hello", "octo/other"))
	w.pass(10 * time.Second)
	issue.Label("mona", "after")
	r.rounds()
	events := w.looks(r, last)
	require.Contains(t, events, "card.labeled by mona +after")
	require.NotContains(t, events, "card.labeled by mona +before")
}

// GitHub's lists can have an issue for a moment after it was deleted.
func TestADeletedIssueIsNotImported(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Hook("octo", "http://127.0.0.1:1/", "s3cret")
	w.Hold()
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
	w.connect(repositories())
	w.Held()
	issue.Edit("mona", "New", "")
	deleted := w.Held()[0]
	deleted.Body = bytes.Replace(deleted.Body, []byte(`"edited"`), []byte(`"deleted"`), 1)
	w.deliver(deleted)
	w.connect(repositories("octo/hello"))
	w.replica("r1", forever).rounds()
	require.Equal(t, 1, w.Count("issues/list-for-repo"))
	require.Empty(t, w.cards())
}
