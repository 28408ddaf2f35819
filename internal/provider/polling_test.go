package provider_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// onePoll is the interval, with the slack of its timer.
const onePoll = poll.UnmeteredDefault + 100*time.Millisecond

// polled is a repository on Gitea's stand-in that a replica polls, in virtual time.
type polled struct {
	*giteatest.Repo
	t             *testing.T
	store         *boardmem.Store
	hook          *trigger.Hook
	handler       *inbound.Handler
	checker       *connection.Checker
	params        poll.Params
	scheduler     *poll.Scheduler
	issues, pulls []*giteatest.Issue
	seq           int64 // of the last event that was read

	requests, lists atomic.Int64
	// slow and broken are parts of the paths whose requests take 25 seconds, or fail.
	slow, broken atomic.Pointer[string]
	// override, if set, sends the other requests.
	override atomic.Pointer[func(*http.Request) (*http.Response, error)]
}

// withPulls runs a test at the default intervals, on pull requests that were just opened.
func withPulls(t *testing.T, pulls int, test func(*testing.T, *polled)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &polled{Repo: giteatest.InProcess(t).Repo(t), t: t, store: boardmem.New()}
		p.connect()
		for range pulls {
			issue := p.Open(t, giteatest.Writer, "Work")
			p.issues = append(p.issues, issue)
			p.pulls = append(p.pulls, p.OpenPull(t, giteatest.Writer, fmt.Sprint("Closes #", issue.Number), ""))
		}
		p.start()
		p.after(30 * time.Second)
		test(t, p)
	})
}

func (p *polled) connect() {
	t := p.t
	sealer, err := seal.Parse(seal.NewKey())
	require.NoError(t, err)
	columns := tracker.BoardSpec{Columns: tracker.ColumnsFor([]string{"Backlog", "Done"})}
	require.NoError(t, p.store.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: columns}))
	p.hook = &trigger.Hook{TenantID: "acme", ID: "work", Revision: 1, UpdatedAt: p.store.Now(), HookSpec: trigger.HookSpec{
		Provider: "gitea", Server: p.URL, Repositories: []string{p.Name}, BoardID: "work", Columns: trigger.HookColumns{Open: "backlog", Closed: "done"},
		StatusLabels: "status", Comments: new(true), Blockers: new(true), LinkPullRequests: true,
	}}
	p.hook.Credential, err = sealer.Seal(p.hook.Owner(), []byte(p.Token(t, giteatest.Robot, giteatest.Scopes...)))
	require.NoError(t, err)
	p.hook.Secret = p.hook.Credential
	require.NoError(t, p.store.Hooks().Save(t.Context(), p.hook))
	p.handler = inbound.New(inbound.Params{Cards: inbound.Cards{Store: p.store, Board: engine.NewBoard(p.store, zerolog.Nop())}, Sealer: sealer, Transport: p})
	p.params = poll.Params{Store: p.store, Name: "replica", Fast: poll.FastDefault, Unmetered: poll.UnmeteredDefault, Trackers: p.handler.Poll}
	p.checker = &connection.Checker{
		Store: p.store, Sealer: sealer, Transport: p.Server, Cache: new(connection.Cache), PollEvery: poll.FastDefault, UnmeteredPoll: poll.UnmeteredDefault,
	}
}

func (p *polled) start() {
	p.scheduler = poll.New(p.params)
	require.NoError(p.t, p.scheduler.Start(p.t.Context()))
	p.t.Cleanup(p.scheduler.Stop)
}

func (p *polled) RoundTrip(r *http.Request) (*http.Response, error) {
	p.requests.Add(1)
	if strings.HasSuffix(r.URL.Path, "/issues") {
		p.lists.Add(1)
	}
	if part := p.broken.Load(); part != nil && strings.Contains(r.URL.Path, *part) {
		return nil, http.ErrServerClosed
	}
	if part := p.slow.Load(); part != nil && strings.Contains(r.URL.Path, *part) {
		if err := retry.Sleep(r.Context(), 25*time.Second); err != nil {
			return nil, err
		}
	}
	if override := p.override.Load(); override != nil {
		return (*override)(r)
	}
	return p.Server.RoundTrip(r)
}

// after lets time pass, and returns the kinds of the new events.
func (p *polled) after(d time.Duration) (kinds []tracker.Kind) {
	time.Sleep(d)
	synctest.Wait()
	events, err := p.store.EventList(p.t.Context(), "acme", p.seq, p.seq+10_000)
	require.NoError(p.t, err)
	for i := range events {
		p.seq = events[i].Seq
		kinds = append(kinds, events[i].Kind)
	}
	return kinds
}

func (p *polled) state() *trigger.HookState {
	state, err := poll.State(p.t.Context(), p.store, p.hook)
	require.NoError(p.t, err)
	return state
}

func (p *polled) steps() string {
	steps, err := p.checker.Connect(p.t.Context(), p.hook, "")
	require.NoError(p.t, err)
	return fmt.Sprint(steps)
}

func TestAnIdleHourIsCheap(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for pulls, limit := range map[int]int64{0: 930, 10: 1250, 100: 1400} {
		withPulls(t, pulls, func(t *testing.T, p *polled) {
			p.requests.Store(0)
			saves := p.state().Revision
			require.Empty(t, p.after(time.Hour))
			t.Logf("%d requests in the first hour with %d open pull requests", p.requests.Load(), pulls)
			require.LessOrEqual(t, p.requests.Load(), limit)
			require.LessOrEqual(t, p.state().Revision-saves, int64(1820), "a poll only takes and releases its lease")
			require.Empty(t, p.state().Follow.Problem)
		})
	}
}

func TestIssuesDontWaitForSlowPullRequests(t *testing.T) {
	t.Parallel()
	for _, slow := range []string{"/pulls", "/status"} {
		withPulls(t, 5, func(t *testing.T, p *polled) {
			p.slow.Store(&slow)
			for _, pull := range p.pulls {
				pull.Review(t, giteatest.Owner, giteatest.Approved, "Good")
			}
			for n := range 15 {
				p.issues[0].Label(t, giteatest.Writer, fmt.Sprint("label-", n))
				p.issues[1].Comment(t, giteatest.Writer, "An answer")
				require.Subset(t, p.after(onePoll+time.Second), []tracker.Kind{tracker.KindLabeled, tracker.KindCommented}, "%s, change %d", slow, n)
			}
			p.slow.Store(nil)
			later := p.after(time.Minute)
			require.NotContains(t, later, tracker.KindLabeled, "each fires once")
			require.NotContains(t, later, tracker.KindCommented)
		})
	}
}

// A busy poll reads only the newest issues ahead, and an issue without a card does not block.
func TestABlockerGetsItsCardBeforeALaunchDuringABusyPoll(t *testing.T) {
	t.Parallel()
	const moreThanAPage = 30
	withPulls(t, 1, func(t *testing.T, p *polled) {
		p.slow.Store(new("/pulls"))
		p.pulls[0].Review(t, giteatest.Owner, giteatest.Approved, "Good")
		p.after(onePoll)
		blocker := p.Open(t, giteatest.Writer, "Blocker")
		for range moreThanAPage {
			p.Open(t, giteatest.Writer, "Other")
		}
		blocked := p.Open(t, giteatest.Writer, "Blocked")
		blocked.BlockBy(t, giteatest.Writer, blocker)

		require.Less(t, len(p.after(onePoll)), moreThanAPage, "the poll is still busy")

		card, err := tracker.CardGet(t.Context(), p.store, "acme", provider.CardID(p.hook, strconv.FormatInt(blocked.ID, 10)))
		require.NoError(t, err)
		require.Len(t, card.BlockerIDs(), 1)
		cardless, err := p.handler.ReadBlockers(t.Context(), p.hook, card)
		require.NoError(t, err)
		require.Empty(t, cardless)
		_, err = tracker.CardGet(t.Context(), p.store, "acme", card.BlockerIDs()[0])
		require.NoError(t, err, "the blocker's card")
	})
}

func TestFeedbackArrivesInTime(t *testing.T) {
	t.Parallel()
	withPulls(t, 10, func(t *testing.T, p *polled) {
		push := func(pull *giteatest.Issue) {
			branch, _ := pull.Head(t)
			p.Commit(t, giteatest.Writer, branch, "fix")
		}
		p.after(10 * time.Minute)
		p.pulls[0].Review(t, giteatest.Owner, giteatest.RequestChanges, "No")
		require.Contains(t, p.after(onePoll), tracker.KindChangesRequested, "a review of an idle one")

		push(p.pulls[1])
		p.after(40 * time.Second)
		p.pulls[1].Status(t, "test", "failure")
		require.Contains(t, p.after(onePoll), tracker.KindChecksFailed, "a fresh push")

		push(p.pulls[2])
		p.pulls[2].Status(t, "test", "pending")
		p.after(10 * time.Minute)
		p.pulls[2].Status(t, "test", "failure")
		require.Contains(t, p.after(onePoll), tracker.KindChecksFailed, "a long check")

		p.pulls[3].Status(t, "test", "failure")
		require.Contains(t, p.after(6*time.Minute), tracker.KindChecksFailed, "a late check")

		push(p.pulls[4])
		p.after(3 * time.Minute)
		p.pulls[4].Status(t, "test", "failure")
		require.Contains(t, p.after(3*onePoll), tracker.KindChecksFailed, "a check that was never pending")

		file, _ := p.pulls[5].Head(t)
		p.Commit(t, giteatest.Owner, "main", file)
		require.Equal(t, []tracker.Kind{tracker.KindConflicted}, p.after(80*time.Second), "a moved base")

		p.issues[0].BlockBy(t, giteatest.Writer, p.issues[1])
		p.after(onePoll)
		card, err := tracker.CardGet(t.Context(), p.store, "acme", provider.CardID(p.hook, strconv.FormatInt(p.issues[0].ID, 10)))
		require.NoError(t, err)
		require.Len(t, card.BlockerIDs(), 1)
	})
}

func TestARestartOrAFailureLosesNoCheck(t *testing.T) {
	t.Parallel()
	withPulls(t, 12, func(t *testing.T, p *polled) {
		p.scheduler.Stop()
		for _, pull := range p.pulls {
			pull.Status(t, "test", "failure")
		}
		p.broken.Store(new("/pulls/2/"))
		p.start()
		require.Len(t, p.after(3*onePoll), 12)
		for range 5 {
			require.Contains(t, p.state().Follow.Problem, p.pulls[0].Name(), "also between its retries")
			p.after(onePoll)
		}
		p.broken.Store(nil)
		require.Empty(t, p.after(4*onePoll))
		require.Empty(t, p.state().Follow.Problem)
	})
}

func TestAChosenIntervalIsRespected(t *testing.T) {
	t.Parallel()
	withPulls(t, 2, func(t *testing.T, p *polled) {
		p.scheduler.Stop()
		p.params.Fast = 0
		p.params.Every = time.Minute
		p.pulls[0].Status(t, "test", "pending")
		p.lists.Store(0)
		p.start()
		p.after(10*time.Minute - 10*time.Second)
		require.EqualValues(t, 10, p.lists.Load())
		p.pulls[0].Status(t, "test", "failure")
		require.Contains(t, p.after(time.Minute), tracker.KindChecksFailed)
		p.after(2 * time.Minute)
		p.pulls[1].Status(t, "test", "failure")
		require.Contains(t, p.after(time.Minute), tracker.KindChecksFailed, "also that of an idle pull request")
	})
}

func TestTheCheckNamesTheIntervalAndALatePoll(t *testing.T) {
	t.Parallel()
	withPulls(t, 0, func(t *testing.T, p *polled) {
		require.Contains(t, p.steps(), "polls Gitea every 4 seconds")
		p.scheduler.Stop()
		p.after(2*time.Minute + onePoll)
		require.Regexp(t, "polling is 2.* late", p.steps())
		p.start()
		p.after(time.Second)
		require.NotContains(t, p.steps(), " late")
	})
}

func TestOnlyUnmeteredTrackersArePolledMoreOften(t *testing.T) {
	t.Parallel()
	interval := func(name string, repositories int) time.Duration {
		hook := &trigger.Hook{HookSpec: trigger.HookSpec{Provider: name, Repositories: make([]string, repositories)}}
		return provider.PollInterval(providers.Of(&hook.HookSpec), hook, 15*time.Second, 4*time.Second)
	}
	require.Equal(t, 4*time.Second, interval("forgejo", 1))
	require.Equal(t, 9*time.Second, interval("gitea", 9))
	require.Equal(t, 15*time.Second, interval("gitea", 100))
	require.Equal(t, 15*time.Second, interval("linear", 1))
	require.Equal(t, 15*time.Second, interval("github", 1))
}
