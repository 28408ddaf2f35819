package tracker

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// checked is a card whose pull request is read repeatedly.
type checked struct {
	card   Card
	stored *PullRequest
}

// read returns the names in the event that a reading fires; "" if it fires none.
func (c *checked) read(after time.Duration, checks ...Check) string {
	c.stored, _ = withFeedback(PullOpen, PullFeedback{Head: "a", Checks: checks, ChecksKnown: true, AskedAt: connected.Add(after)}).MergeFeedback(c.stored)
	c.card.TrackPull(c.stored, true)
	if event, _ := c.card.TrackFeedback(c.stored); event != nil {
		return event.Notice.Name
	}
	return ""
}

func failure(name string) Check { return Check{Name: name, State: CheckFailed, FinishedAt: connected} }

func TestOtherChecksDelayAFailureByTenMinutesAtMost(t *testing.T) {
	t.Parallel()
	slow := Check{Name: "slow", State: CheckPending}
	for _, ahead := range []time.Duration{0, time.Hour} { // the tracker's clock
		var c checked
		lint := failure("lint")
		lint.FinishedAt = connected.Add(ahead)
		require.Empty(t, c.read(0, lint, slow))
		require.Empty(t, c.read(9*time.Minute, lint, slow))
		require.Equal(t, "lint", c.read(10*time.Minute, lint, slow))
		require.Zero(t, c.stored.Feedback.ChecksDelayedUntil())
	}
	require.Equal(t, "lint", new(checked).read(time.Hour, failure("lint"), slow), "it was found late")
	require.Equal(t, "lint", new(checked).read(0, failure("lint"), Check{Name: "deploy", State: CheckPending, Waits: true}))
	job := failure("job")
	job.Provisional = true
	require.Empty(t, new(checked).read(time.Hour, job, slow), "its own workflow has no limit")
}

func TestEachCheckOfACommitFailsOnce(t *testing.T) {
	t.Parallel()
	var c checked
	require.Equal(t, "lint", c.read(0, failure("lint")))
	require.Empty(t, c.read(0, Check{Name: "lint", State: CheckPending}))
	require.Empty(t, c.read(0, failure("lint")))
	require.Equal(t, "e2e", c.read(0, failure("e2e"), failure("lint")))
	require.Empty(t, c.read(0, failure("lint"), failure("e2e")))
	require.Contains(t, c.card.Pulls[0].Fired, "checks a", "version 0.4.0 must not fire again")
	c.card.Pulls[0].Fired = []string{"checks a"}
	require.Empty(t, c.read(0, failure("lint")), "version 0.4.0 has fired")
}

func TestManyFailuresFireNoReviewAgain(t *testing.T) {
	t.Parallel()
	card := &Card{}
	f := PullFeedback{Reviews: []Review{{Remark: Remark{ID: "1", At: connected}, Verdict: VerdictApproved}}, Checks: []Check{failure("lint")}}
	require.Equal(t, []Kind{KindApproved}, fire(card, withFeedback(PullOpen, f)))
	for n := range firedMax {
		f.Head = strconv.Itoa(n)
		require.Equal(t, []Kind{KindChecksFailed}, fire(card, withFeedback(PullOpen, f)))
	}
	require.Len(t, card.Pulls[0].Fired, firedMax)
}

func TestBotsDisplaceNoPersonsThread(t *testing.T) {
	t.Parallel()
	bot := ThreadComment{Remark: Remark{Actor: Actor{Kind: ActorBot}, Text: "A leak"}}
	answered := Thread{Comments: []ThreadComment{bot, {Remark: Remark{Actor: Actor{Kind: ActorHuman}, Text: "/fix this"}}}}
	f := PullFeedback{ThreadsKnown: true, Threads: []Thread{answered}}
	for range 3 * botCommentsMax {
		f.Threads = append(f.Threads, Thread{Comments: []ThreadComment{bot}})
	}
	pr, _ := withFeedback(PullOpen, f).MergeFeedback(nil)
	require.Equal(t, answered, pr.Feedback.Threads[0])
	require.Len(t, pr.Feedback.Threads, botCommentsMax)
	require.Equal(t, 2*botCommentsMax+1, pr.Feedback.LeftOut)
	_, changed := withFeedback(PullOpen, PullFeedback{}).MergeFeedback(pr)
	require.False(t, changed, "what is unknown stays")
}
