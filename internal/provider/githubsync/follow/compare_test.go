package follow

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// connected returns a replica that has imported the issues of a repository, and the last event.
func (w *world) connected(name string) (*process, int64) {
	w.t.Helper()
	w.Hook("octo", "http://127.0.0.1:1/", "s3cret")
	w.Hold()
	w.connect(repositories(name))
	r := w.replica("r1", forever)
	r.rounds()
	_, last := w.events(0)
	w.Held()
	w.pass(time.Minute)
	return r, last
}

// deliver applies webhooks as they come.
func (w *world) deliver(deliveries ...*githubtest.Delivery) {
	w.t.Helper()
	hook, err := w.store.Hooks().Get(w.t.Context(), tenant, hookID)
	require.NoError(w.t, err)
	r := w.replica("webhooks", forever)
	for _, sent := range deliveries {
		if d, err := githubsync.ParseIssue(sent.Body); err == nil {
			if err = r.deliver(w.t.Context(), hook, sent.ID, d); !errors.Is(err, mirror.ErrNoCard) { // then it is as if it was lost
				require.NoError(w.t, err)
			}
		}
	}
}

func TestLostWebhooksAreFoundOnce(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.Repo("octo/hello")
		old := repo.Open("mona", githubtest.IssueSpec{Title: "Old", Labels: []string{"docs"}})
		r, last := w.connected("octo/hello")

		old.Label("mona", "ready")
		w.pass(10 * time.Second)
		old.Unlabel("mona", "docs")
		w.pass(10 * time.Second)
		repo.Open("mona", githubtest.IssueSpec{Title: "New", Labels: []string{"ready"}})
		w.pass(10 * time.Second)
		lost := w.Held()

		r.rounds()
		events, _ := w.events(last)
		require.Empty(t, events, "GitHub may still deliver them")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		require.ElementsMatch(t, []string{"hello#1 open: ready", "hello#2 open: ready"}, w.cards())
		events, last = w.events(last)
		require.ElementsMatch(t, []string{"card.labeled by mona +ready", "card.unlabeled by mona", "card.created by mona", "card.labeled by mona +ready"}, trim(events))
		require.EqualValues(t, 3, w.follow().Missed, "the new issue and its label are one change")
		require.EqualValues(t, 3, r.scheduler.Missed())

		// They come after all, and are looked for again.
		w.deliver(lost...)
		for range 3 {
			w.pass(provider.PollEveryDefault)
			r.rounds()
		}
		w.replica("r2", forever).rounds()
		events, _ = w.events(last)
		require.Empty(t, events)
		require.EqualValues(t, 3, w.follow().Missed)
	})
}

// trim leaves out the columns.
func trim(events []string) (out []string) {
	for _, e := range events {
		e, _, _ = strings.Cut(e, " →")
		out = append(out, strings.TrimSuffix(strings.TrimSuffix(e, " open"), " done"))
	}
	return out
}

// Whatever the order in which a webhook and the catch-up tell of a change, it fires once.
func TestAWebhookUnderWayFiresOnce(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
		r, last := w.connected("octo/hello")
		for i := range 8 {
			w.pass(provider.PollEveryDefault)
			issue.Label("mona", fmt.Sprint("l", i))
			late := w.Held()
			w.pass(provider.PollEveryDefault)
			var both sync.WaitGroup
			both.Go(func() { w.deliver(late...) })
			both.Go(r.rounds)
			both.Wait()
			events, next := w.events(last)
			require.Equal(t, []string{fmt.Sprint("card.labeled by mona +l", i)}, events)
			last = next
		}
	})
}

// Several replicas that hold no lease, and die at any step.
func TestACatchUpGoesOnAfterACrash(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		cards := w.fill("hello", 30)
		_, last := w.connected("octo/hello")
		repo := w.Repo("octo/hello")
		w.pass(7 * 24 * time.Hour) // an outage of a week
		var want []string
		for i := range 5 {
			issue := repo.Open("mona", githubtest.IssueSpec{Title: fmt.Sprint("New ", i)})
			want = append(want, "card.created by mona")
			cards = append(cards, fmt.Sprintf("hello#%d open: go", issue.Number))
			w.pass(time.Hour)
			issue.Label("mona", "go")
			want = append(want, "card.labeled by mona +go")
			w.pass(time.Hour)
		}
		ended := w.now()
		for n := range int64(200) {
			r := w.replica(fmt.Sprint("r", n), n%9+6)
			_ = r.scheduler.Round(r.ctx)
			w.pass(5 * time.Minute)
			if f := w.follow(); f.SeenAt.After(ended.Add(-2 * time.Minute)) {
				require.Greater(t, n, int64(5))
				break
			}
		}
		w.replica("last", forever).rounds()
		require.ElementsMatch(t, cards, w.cards())
		events, _ := w.events(last)
		require.ElementsMatch(t, want, events)
	})
}

func TestWhatGitHubRefusesIsSaidInWords(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "A bug"})
	r := w.replica("r1", forever)
	problem := func(edit func(*trigger.HookSpec)) string {
		t.Helper()
		w.connect(edit)
		r.rounds()
		return w.follow().Problem
	}
	require.Contains(t, problem(repositories()), "set its repositories")
	require.Contains(t, problem(repositories("octo/gone")), "octo/gone: GitHub does not show this to the token")
	require.Zero(t, w.follow().Import.EndedAt, "it is unknown whether there are issues to import")
	require.Contains(t, problem(repositories("octo/hello", "octo/gone")), "octo/gone: GitHub does not show this to the token")
	require.Len(t, w.cards(), 1, "the others go on")
	require.Empty(t, problem(repositories("octo/hello")))

	w.Down(true)
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Contains(t, w.follow().Problem, "GitHub returned an unexpected response")
	w.Down(false)
	w.pass(time.Minute)
	r.rounds()
	require.Empty(t, w.follow().Problem)

	w.UseUp(10 * time.Minute)
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Contains(t, w.follow().Problem, "GitHub's rate limit is reached")
	require.InDelta(t, 300, w.follow().NextAt.Sub(w.now()).Seconds(), 5)
	w.pass(11 * time.Minute)
	r.rounds()
	require.Empty(t, w.follow().Problem)
}

// People go on talking, so the issue has always changed in the last minute.
func TestAnIssueThatDoesNotRest(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	old := repo.Open("mona", githubtest.IssueSpec{Title: "Old"})
	r, last := w.connected("octo/hello")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	old.Label("hubot[bot]", "seen")
	fresh := repo.Open("mona", githubtest.IssueSpec{Title: "New", Labels: []string{"ready"}})
	for range 3 {
		w.pass(provider.PollEveryDefault - 30*time.Second)
		old.Comment("mona", "And then?")
		fresh.Comment("mona", "And then?")
		w.pass(30 * time.Second)
		r.rounds()
	}
	events, _ := w.events(last)
	require.ElementsMatch(t, []string{"card.labeled by hubot[bot] +seen", "card.created by mona", "card.labeled by mona +ready"}, trim(events))
	old.Label("mona", "late")
	r.rounds()
	events, last = w.events(last)
	require.Len(t, events, 3, "GitHub may still deliver it")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	events, _ = w.events(last)
	require.Equal(t, []string{"card.labeled by mona +late"}, events)
}

// What GitHub does not show for a while is compared from where that began.
func TestARepositoryThatComesBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	hello := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "One"})
	w.Repo("octo/other").Open("mona", githubtest.IssueSpec{Title: "Two"})
	r, last := w.connected("octo/*")
	var hidden atomic.Bool
	hidden.Store(true)
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if hidden.Load() && q.Path["repo"] == "hello" {
			return &githubtest.Answer{Status: http.StatusNotFound, Body: map[string]any{"message": "Not Found"}}
		}
		return nil
	})
	w.pass(time.Minute)
	hello.Label("mona", "ready")
	for range 20 {
		w.pass(provider.PollEveryDefault)
		r.rounds()
	}
	require.Contains(t, w.follow().Problem, "octo/hello: GitHub does not show this")
	events, _ := w.events(last)
	require.Empty(t, events)
	hidden.Store(false)
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Empty(t, w.follow().Problem)
	events, _ = w.events(last)
	require.Equal(t, []string{"card.labeled by mona +ready"}, events)
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Empty(t, w.follow().Places)
}

// A card that somebody deleted here does not come back and start its bot again, until something happens
// to its issue.
func TestADeletedCardStaysDeleted(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
		r, last := w.connected("octo/hello")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		w.pass(time.Minute)
		issue.Label("mona", "ready")
		w.deliver(w.Held()...)
		page, err := w.store.CardList(t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: "b~1", Limit: 5})
		require.NoError(t, err)
		_, err = r.Board.Delete(t.Context(), tenant, page.Cards[0].ID, tracker.Actor{Kind: tracker.ActorHuman, ID: "anna"})
		require.NoError(t, err)
		_, err = r.Board.Relay.Card(t.Context(), tenant, page.Cards[0].ID)
		require.NoError(t, err)
		ended := trigger.Event{TenantID: tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
			EID: "custom:ended", Kind: trigger.KindRunSucceeded, At: w.store.Now(), CardID: page.Cards[0].ID,
		}}
		_, err = r.Board.Relay.Append(t.Context(), tenant, []trigger.Event{ended}, time.Now())
		require.NoError(t, err)
		for range 3 {
			w.pass(provider.PollEveryDefault)
			r.rounds()
		}
		events, last := w.events(last)
		require.Equal(t, []string{"card.labeled by mona +ready", "card.deleted by anna open → "}, events)
		require.Empty(t, w.cards())

		issue.Comment("mona", "Hello")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		require.Empty(t, w.cards())
		issue.Label("mona", "again")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		events, _ = w.events(last)
		require.Contains(t, events, "card.labeled by mona +again")
		require.NotContains(t, strings.Join(events, ""), "+ready")
	})
}

// 400 issues are changed within half a minute, and GitHub takes a second for each request.
func TestManyChangesInAMinute(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	var issues []*githubtest.Issue
	for range 400 {
		issues = append(issues, repo.Open("mona", githubtest.IssueSpec{Title: "Old"}))
	}
	r, _ := w.connected("octo/hello")
	r.scheduler.Timing = poll.TimingFor(time.Minute)
	r.scheduler.Timing.TurnMax = 4 * time.Second
	w.pass(provider.PollEveryDefault)
	r.rounds()
	for i, issue := range issues {
		if i%14 == 0 {
			w.pass(time.Second)
		}
		issue.Label("mona", "ready")
	}
	changed := w.now()
	w.pass(provider.PollEveryDefault)
	before := w.Count("")
	var histories atomic.Int64
	w.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if query, _ := r.Body["query"].(string); strings.Contains(query, askHistory) {
			histories.Add(1)
		}
		w.pass(time.Second)
		return nil
	})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for range 100 {
		if w.follow().SeenAt.After(changed) {
			break
		}
		require.NoError(t, r.scheduler.Round(ctx))
	}
	require.True(t, w.follow().SeenAt.After(changed))
	others := w.Count("") - before - int(histories.Load())
	require.Less(t, others+int(histories.Load())/5, 60, "a batch of 50 issues takes five of the %d queries for histories", histories.Load())
	require.EqualValues(t, 400, w.follow().Missed)
}

// Somebody else takes over the name of a repository.
func TestANameOfAnotherRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Ours"})
	r, _ := w.connected("octo/hello")
	hook, err := w.store.HookStates().Get(t.Context(), tenant, trigger.HookFollowID(hookID))
	require.NoError(t, err)
	hook.Follow.Named[0].ID, hook.Revision = 1, hook.Revision+1
	require.NoError(t, w.store.HookStates().Save(t.Context(), hook))
	w.pass(2 * time.Hour)
	r.rounds()
	require.Contains(t, w.follow().Problem, "octo/hello is a different repository than before")
	w.connect(repositories("octo/other"))
	r.rounds()
	w.connect(repositories("octo/hello"))
	r.rounds()
	require.Empty(t, w.follow().Problem)
}

// A hook that could not follow GitHub for weeks starts no bot for what happened long ago.
func TestWhatIsLongAgoStartsNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	old, late := repo.Open("mona", githubtest.IssueSpec{Title: "One"}), repo.Open("mona", githubtest.IssueSpec{Title: "Two"})
	r, last := w.connected("octo/hello")
	w.pass(24 * time.Hour)
	old.Label("mona", "ready")
	w.pass(20 * 24 * time.Hour)
	late.Label("mona", "ready")
	w.pass(time.Hour)
	r.rounds()
	require.Equal(t, []string{"hello#1 open: ready", "hello#2 open: ready"}, w.cards())
	events, _ := w.events(last)
	require.Contains(t, events, "card.labeled by mona +ready")
	require.Len(t, slices.DeleteFunc(events, func(e string) bool { return !strings.Contains(e, "by mona +ready") }), 1)
}

// GitHub fails whenever it is asked for the history of one issue. The others go on, and so does that one when
// GitHub answers.
func TestAnIssueThatGitHubFailsToTellAbout(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.Repo("octo/a")
		bad := repo.Open("mona", githubtest.IssueSpec{Title: "A very long history"})
		near := repo.Open("mona", githubtest.IssueSpec{Title: "In the same repository"})
		far := w.Repo("octo/b").Open("mona", githubtest.IssueSpec{Title: "In another one"})
		r, last := w.connected("octo/*")
		for _, issue := range []*githubtest.Issue{bad, near, far} {
			issue.Label("mona", "ready")
		}
		var fails atomic.Bool
		fails.Store(true)
		w.Intercept(func(q githubtest.Request) *githubtest.Answer {
			if vars, _ := q.Body["variables"].(map[string]any); fails.Load() && strings.Contains(fmt.Sprint(vars["ids"]), bad.NodeID) {
				return &githubtest.Answer{Status: http.StatusBadGateway, Body: map[string]any{"message": "Something went wrong"}}
			}
			return nil
		})
		require.Equal(t, []string{"card.labeled by mona +ready", "card.labeled by mona +ready"}, w.looks(r, last))
		require.Equal(t, []string{"a#1 open", "a#2 open: ready", "b#1 open: ready"}, w.cards())
		require.Contains(t, w.follow().Problem, "GitHub returns errors for octo/a#1")

		near.Label("mona", "later")
		_, last = w.events(last)
		require.Equal(t, []string{"card.labeled by mona +later"}, w.looks(r, last))
		fails.Store(false)
		_, last = w.events(last)
		require.Equal(t, []string{"card.labeled by mona +ready"}, w.looks(r, last))
		require.Empty(t, w.follow().Problem)
		require.Empty(t, w.follow().Skipped)
	})
}

// GitHub fails whenever it is asked for the issues of one repository.
func TestARepositoryThatGitHubFailsToTellAbout(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	bad := w.Repo("octo/a").Open("mona", githubtest.IssueSpec{Title: "One"})
	good := w.Repo("octo/b").Open("mona", githubtest.IssueSpec{Title: "Two"})
	w.Repo("octo/c").Open("mona", githubtest.IssueSpec{Title: "Three"})
	r, last := w.connected("octo/*")
	w.Repo("octo/0").Open("mona", githubtest.IssueSpec{Title: "Can't be imported"})
	bad.Label("mona", "ready")
	good.Label("mona", "ready")
	var fails atomic.Bool
	fails.Store(true)
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if fails.Load() && (q.Path["repo"] == "a" || q.Path["repo"] == "0") {
			return &githubtest.Answer{Status: http.StatusBadGateway, Body: map[string]any{"message": "Something went wrong"}}
		}
		return nil
	})
	w.pass(time.Hour)
	require.Equal(t, []string{"card.labeled by mona +ready"}, w.looks(r, last))
	require.Contains(t, w.follow().Problem, "octo/a: GitHub at")
	fails.Store(false)
	_, last = w.events(last)
	require.ElementsMatch(t, []string{"card.created by mona", "card.labeled by mona +ready"}, trim(w.looks(r, last)))
	require.Empty(t, w.follow().Problem)
}

// The hook follows octo/*, and triggerd asks every hour which repositories there are.
func TestALostWebhookOfANewRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
	r, last := w.connected("octo/*")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	w.pass(2 * time.Minute)
	issue := w.Repo("octo/new").Open("mona", githubtest.IssueSpec{Title: "New"})
	w.deliver(w.Held()...)
	w.pass(time.Minute)
	issue.Label("mona", "agent")
	w.Held()
	for range 3 {
		w.looks(r, last)
	}
	require.Contains(t, w.looks(r, last), "card.labeled by mona +agent")
}

// An issue that was closed before the connection has no card. A label there can start a bot; talk can't.
func TestALostLabelOfAClosedIssue(t *testing.T) {
	t.Parallel()
	for name, lost := range map[string]bool{"delivered": false, "lost": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			issues := w.Repo("octo/hello").Fill(2, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "Old", Closed: true} })
			r, last := w.connected("octo/hello")
			w.pass(provider.PollEveryDefault)
			issues[0].Label("mona", "backport")
			issues[1].Comment("mona", "Thanks")
			if sent := w.Held(); !lost {
				w.deliver(sent...)
			}
			require.Contains(t, w.looks(r, last), "card.labeled by mona +backport")
			require.Equal(t, []string{"hello#1 done: backport"}, w.cards())
		})
	}
}

// GitHub may still deliver what has just happened.
func TestALateWebhookIsWaitedFor(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
	r, last := w.connected("octo/hello")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	w.pass(provider.PollEveryDefault - 10*time.Second)
	issue.Label("mona", "ready")
	w.pass(10 * time.Second)
	r.rounds()
	events, _ := w.events(last)
	require.Empty(t, events)
	require.Equal(t, []string{"card.labeled by mona +ready"}, w.looks(r, last))
}

// A comparison of many repositories takes several turns. Each goes on where the last one ended.
func TestAComparisonThatTakesSeveralTurns(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	var issues []*githubtest.Issue
	for i := range 40 {
		issues = append(issues, w.Repo(fmt.Sprint("octo/r", i)).Open("mona", githubtest.IssueSpec{Title: "Old"}))
	}
	r, last := w.connected("octo/*")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	for _, issue := range issues {
		issue.Label("mona", "ready")
	}
	w.pass(provider.PollEveryDefault)
	before, began := w.Count("issues/list-for-repo"), w.now()
	w.Intercept(func(githubtest.Request) *githubtest.Answer {
		w.pass(time.Second)
		return nil
	})
	r.rounds()
	require.Greater(t, w.now().Sub(began), 2*r.scheduler.Timing.TurnMax)
	events, _ := w.events(last)
	require.Len(t, events, 40)
	require.Less(t, w.Count("issues/list-for-repo")-before, 50)
}

// GitHub is asked for many repositories in one request, and fails whenever a certain one is among them.
func TestARepositoryThatHidesTheOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	var issues []*githubtest.Issue
	for i := range 9 {
		issues = append(issues, w.Repo(fmt.Sprint("octo/r", i)).Open("mona", githubtest.IssueSpec{Title: "Old"}))
	}
	r, last := w.connected("octo/*")
	bad := w.Repo("octo/r4").NodeID
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if vars, _ := q.Body["variables"].(map[string]any); strings.Contains(fmt.Sprint(vars["ids"]), bad) {
			return &githubtest.Answer{Status: http.StatusBadGateway, Body: map[string]any{"message": "Something went wrong"}}
		}
		return nil
	})
	issues[4].Label("mona", "ready")
	issues[7].Label("mona", "ready")
	require.Equal(t, []string{"card.labeled by mona +ready", "card.labeled by mona +ready"}, w.looks(r, last))
	require.Empty(t, w.follow().Problem)
}

// No webhook of a new repository comes.
func TestANewIssueOfANewRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
	r, last := w.connected("octo/*")
	w.pass(provider.PollEveryDefault)
	r.rounds()
	w.Repo("octo/new").Open("mona", githubtest.IssueSpec{Title: "New"})
	for range 4 {
		w.looks(r, last)
	}
	events, _ := w.events(last)
	require.Equal(t, []string{"card.created by mona"}, trim(events))
}
