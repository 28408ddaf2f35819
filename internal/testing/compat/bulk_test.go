package compat_test

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// sweptIssues is more than the one that a release labels, and the ten whose writes may be pending.
	sweptIssues = 13
	// mistakenCards is more than one page of an undo.
	mistakenCards = 210
	// labelCost is how far one label postpones bulk work on GitHub.
	labelCost = time.Hour / 300
	addLabels = "issues/add-labels"
)

// bulkReleases are those that pace their sweeps, and have undo.
var bulkReleases = []release{release070, release080, release090, release0100, release0110, release0120}

// pullResults are the results of mergePull.
var pullResults = []string{"card.labeled Fix", "card.moved Fix"}

// bulk is an installation of testdata/bulk.yaml with a paced sweep, an interrupted undo and a pull request's card.
type bulk struct {
	*installation
	github *githubtest.GitHub
	issues []*githubtest.Issue
	pull   *githubtest.Issue
	// earlierWrites counts the requests for labels that the stand-in got before the upgrade.
	earlierWrites int
}

// This version continues the paced sweep, the interrupted undo and the pull request's card of a release.
func TestCompat_StoredBulkWork(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range bulkReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				r.soakIfBetween(t, bulkReleases)
				t.Parallel()
				in := &installation{t: t}
				left := restore(in, recording{r, "bulk", store}, 0, readBulkWork)
				b := newBulk(in, left.Pull.OpenedAt)
				b.repeatWrites(left)
				b.serve(chaos.Binary, "new")
				b.finish(left)
			})
		}
	}
}

// newBulk gives an installation its GitHub, with the issues and the pull request.
func newBulk(in *installation, openedAt time.Time) *bulk {
	b := &bulk{installation: in, github: in.newGitHub()}
	b.github.Clock(func() time.Time { return openedAt })
	repo := b.github.Repo("octo/hello")
	b.issues = repo.Fill(sweptIssues, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
	b.pull = repo.OpenPull(githubtest.Me, githubtest.IssueSpec{Title: "Fix", Labels: []string{"ready"}})
	b.github.Clock(time.Now)
	return b
}

// newGitHub starts the stand-in that the installation's replicas follow.
func (in *installation) newGitHub() *githubtest.GitHub {
	github := githubtest.New(in.t)
	// A card's id depends on GitHub's host and port. So the stand-in has a fixed address, and is reached as the proxy.
	in.extraEnv = []string{"HTTP_PROXY=" + github.URL, "NO_PROXY=", "no_proxy=", "TRIGGERD_GITHUB_EVERY=5s"}
	github.URL = "http://github.example"
	return github
}

// repeatWrites gives a new stand-in the labels that the release has written.
func (b *bulk) repeatWrites(left bulkWork) {
	for _, card := range left.Issues {
		for _, sent := range card.Upstream.Sent {
			b.github.Clock(func() time.Time { return sent.Until })
			b.issues[card.External.Number-1].Label(githubtest.Me, sent.Value)
		}
	}
	b.github.Clock(time.Now)
}

// bulkWork is what a release has left unfinished. The baselines have its JSON, so it may only gain fields.
type bulkWork struct {
	Triggers []trigger.Subscription
	Issues   []*tracker.Card
	// Pending has the sweep's actions and writes.
	Pending []trigger.Effect
	Pace    *trigger.HookQuota
	// Undone is keyed by the ids of the restored cards.
	Undone map[string]*tracker.ActionRef
	Pull   *tracker.Card
	// Timer is that of the pull request's card.
	Timer trigger.Effect
}

// readBulkWork fails unless the sweep and the undo are half finished, and the pull request's card has a timer.
func readBulkWork(t *testing.T, store trigger.Store) (left bulkWork) {
	t.Helper()
	ctx := t.Context()
	rows := func(state trigger.State) []trigger.Effect {
		found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 100})
		require.NoError(t, err)
		return found
	}
	left.Pace = readPace(t, store)
	left.Pending = rows(trigger.StatePending)
	var kinds []bulkwork.Kind
	for _, row := range left.Pending {
		kinds = append(kinds, bulkwork.ParseLane(row.Lane).Kind)
	}
	require.Subset(t, kinds, []bulkwork.Kind{bulkwork.Actions, bulkwork.Writes}, "the sweep waits for its pace")

	left.Undone = readUndone(t, store)
	require.NotEmpty(t, left.Undone, "the undo has begun")
	require.Less(t, len(left.Undone), mistakenCards, "the undo is unfinished")

	timers := rows(trigger.StateWaiting)
	require.Len(t, timers, 1)
	left.Timer = timers[0]
	var err error
	left.Pull, err = tracker.CardGet(ctx, store, tenant, left.Timer.CardID)
	require.NoError(t, err)
	require.True(t, left.Pull.External.PullRequest, "the card is a pull request's")

	page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: left.Pull.BoardID, Label: "stale", Limit: sweptIssues})
	require.NoError(t, err)
	for _, listed := range page.Cards {
		card, err := tracker.CardGet(ctx, store, tenant, listed.ID)
		require.NoError(t, err)
		left.Issues = append(left.Issues, card)
	}
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	return left
}

// readPace returns the connection's quota for bulk work.
func readPace(t *testing.T, store trigger.Store) *trigger.HookQuota {
	t.Helper()
	hook, err := store.Hooks().Get(t.Context(), tenant, "github")
	require.NoError(t, err)
	state, err := store.HookStates().Get(t.Context(), tenant, hook.ID+"/bulk")
	require.NoError(t, err)
	return state.Quota
}

// readUndone returns the undo's mark for each restored card. A kill leaves some events on their cards.
func readUndone(t *testing.T, store trigger.Store) map[string]*tracker.ActionRef {
	t.Helper()
	ctx := t.Context()
	undone := make(map[string]*tracker.ActionRef)
	events, err := store.EventList(ctx, tenant, 0, 10*mistakenCards)
	require.NoError(t, err)
	for _, e := range events {
		if e.IsUndo() {
			undone[e.CardID] = e.Action
		}
	}
	unrelayed, err := store.CardsPending(ctx, store.Now().Add(time.Minute), mistakenCards)
	require.NoError(t, err)
	for _, ref := range unrelayed {
		card, err := tracker.CardGet(ctx, store, tenant, ref.CardID)
		require.NoError(t, err)
		for _, e := range card.Pending {
			if e.IsUndo() {
				undone[card.ID] = e.Action
			}
		}
	}
	return undone
}

// finish continues all that a release has left, and checks that nothing else has fired.
func (b *bulk) finish(left bulkWork) {
	t := b.t
	b.finishUndo(left)
	b.finishSweep()
	b.mergePull(left)
	assert.ElementsMatch(t, pullResults, b.results(), "the upgrade and the undo fire nothing")
	b.replica.Stop(t)
	charged := inspect(b.installation, readPace).CreateAt.Sub(left.Pace.CreateAt)
	assert.GreaterOrEqual(t, charged, (sweptIssues-1)*labelCost, "the sweep continues at the stored pace")
	b.run(chaos.Binary, "fsck")
}

// finishUndo repeats the undo for the same period.
func (b *bulk) finishUndo(left bulkWork) {
	marks := slices.Collect(maps.Values(left.Undone))
	total := undo.Summary{Since: marks[0].Since}
	for more := true; more; more = total.Next != "" {
		var step undo.Summary
		b.call(http.MethodPost, "subscriptions/mistake/undo?continue="+url.QueryEscape(total.Next), `{"since":"`+total.Absolute()+`"}`, &step)
		total.Add(&step)
	}
	assert.Equal(b.t, mistakenCards-len(left.Undone), total.Cards, "the undo restores only the remaining cards")
	assert.Zero(b.t, total.CardsLeft, "the release's undo counts as nobody's later change")
	assert.Empty(b.t, b.cardIDs("board=work&column=wrong"), "all cards are restored")
}

// finishSweep waits for the remaining labels.
func (b *bulk) finishSweep() {
	wait.Until(b.t, "the sweep's labels", func() bool { return b.labeled() == sweptIssues })
	wait.Until(b.t, "the end of the sweep's progress", func() bool {
		var report ops.HealthReport
		b.call(http.MethodGet, "status", "", &report)
		return len(report.Progress) == 0
	})
	assert.Equal(b.t, sweptIssues-1, b.github.Count(addLabels)-b.earlierWrites, "each remaining label is written once")
}

// mergePull checks that changes pass between the pull request and its card, in both directions.
func (b *bulk) mergePull(left bulkWork) {
	t := b.t
	assert.Equal(t, []waitingLaunch{{ID: left.Timer.ID, DueAt: left.Timer.DueAt.UTC()}}, b.waiting(), "the pull request's timer keeps its time")
	b.call(http.MethodPost, "cards/"+left.Pull.ID+"/labels", `{"add":["reviewed"]}`, nil)
	wait.Until(t, "the pull request's label", func() bool { return slices.Contains(b.pull.Labels(), "reviewed") })
	b.pull.Merge(githubtest.Me)
	b.awaitResults(pullResults)
	assert.Equal(t, []string{left.Pull.ID}, b.cardIDs("board=hello&column=done"), "the merge closes the release's card")
}

// labeled counts the issues that have the sweep's label on GitHub.
func (b *bulk) labeled() (n int) {
	for _, issue := range b.issues {
		if slices.Contains(issue.Labels(), "stale") {
			n++
		}
	}
	return n
}

// cardIDs returns the first page of the cards that a query selects.
func (in *installation) cardIDs(query string) (ids []string) {
	var page struct{ Items []struct{ ID string } }
	in.call(http.MethodGet, "cards?"+query, "", &page)
	for _, card := range page.Items {
		ids = append(ids, card.ID)
	}
	return ids
}
