package providertest

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// reviewWorld has an issue with a linked pull request, on a forge that responds slowly enough for a launch to overtake.
type reviewWorld struct {
	*pullWorld
	issue *standInIssue
	pull  *proposedPull
	// reviewsFail fails the requests for reviews, and reviewReads counts them.
	reviewsFail atomic.Bool
	reviewReads atomic.Int64
}

func onEachReviewWorld(t *testing.T, test func(*reviewWorld)) {
	t.Helper()
	onEachForge(t, func(p *pullWorld) {
		w := &reviewWorld{pullWorld: p}
		w.Spec.PullRequests = false
		w.Spec.LinkPullRequests = true
		next := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			time.Sleep(100 * time.Millisecond)
			if readsReviews(r) {
				w.reviewReads.Add(1)
				if w.reviewsFail.Load() {
					return emptyResponse(r, http.StatusBadGateway), nil
				}
			}
			return next.RoundTrip(r)
		})
		w.issue = w.openOld("one")
		w.connect()
		w.pull = w.propose(proposal{body: "Fixes #1", paths: []string{"main.go"}})
		time.Sleep(2 * time.Minute)
		require.Len(w.t, w.card("one").Links, 1)
		test(w)
	})
}

func readsReviews(r *http.Request) bool {
	if r.Body == nil {
		return strings.HasSuffix(r.URL.Path, "/reviews")
	}
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return strings.HasSuffix(r.URL.Path, "/reviews") || bytes.Contains(body, []byte("diffSide"))
}

// reviewThen reviews just after a poll, so that the next one finds both changes. The review's webhook is lost.
func (w *reviewWorld) reviewThen(command func(text string)) {
	if w.feed == byPolls {
		time.Sleep(time.Until(w.follow().NextAt) + 3*time.Second)
	}
	w.courier.with(lost, func() { w.pull.review(tracker.VerdictCommented) })
	time.Sleep(2 * time.Second)
	command("/fix it")
}

func (w *reviewWorld) requireLaunchWithReview() {
	w.t.Helper()
	require.Equal(w.t, map[string]int{"one: commented": 1}, w.fired())
	require.Contains(w.t, w.lastLaunch.Load().Body, "Here.")
}

func TestT12_ACommandHasTheReviewBeforeIt(t *testing.T) {
	t.Parallel()
	for name, place := range map[string]func(*reviewWorld) func(string){
		"on the issue":        func(w *reviewWorld) func(string) { return w.issue.comment },
		"on the pull request": func(w *reviewWorld) func(string) { return w.pull.comment },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachReviewWorld(t, func(w *reviewWorld) {
				w.reviewThen(place(w))
				time.Sleep(soon)
				w.requireLaunchWithReview()
			})
		})
	}
}

func TestT12_ACommandWaitsForReviewsThatFailBriefly(t *testing.T) {
	t.Parallel()
	onEachReviewWorld(t, func(w *reviewWorld) {
		w.reviewsFail.Store(true)
		w.reviewThen(w.issue.comment)
		time.Sleep(20 * time.Second)
		w.reviewsFail.Store(false)
		time.Sleep(2 * time.Minute)
		w.requireLaunchWithReview()
	})
}

func TestT12_ACommandOutlastsReviewsThatKeepFailing(t *testing.T) {
	t.Parallel()
	onEachReviewWorld(t, func(w *reviewWorld) {
		w.reviewsFail.Store(true)
		w.reviewThen(w.issue.comment)
		time.Sleep(4 * time.Minute)
		require.Equal(w.t, trigger.OutcomeLaunched, w.onlyRow("commented").Outcome)
	})
}

func TestT12_ALaterReviewFollowsTheCommand(t *testing.T) {
	t.Parallel()
	onEachReviewWorld(t, func(w *reviewWorld) {
		w.subscribe("reviewed", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindReviewed}}})
		if w.feed == byPolls {
			time.Sleep(time.Until(w.follow().NextAt) + 3*time.Second)
		}
		w.courier.with(late, func() { w.issue.comment("/fix it") })
		time.Sleep(2 * time.Second)
		w.courier.with(lost, func() { w.pull.review(tracker.VerdictCommented) })
		time.Sleep(soon)
		require.Equal(w.t, []string{"commented", "reviewed"}, w.firings())
	})
}

func TestAnOrdinaryCommentReadsNoReviews(t *testing.T) {
	t.Parallel()
	onEachReviewWorld(t, func(w *reviewWorld) {
		w.pull.review(tracker.VerdictCommented)
		time.Sleep(90 * time.Second)
		require.NotZero(w.t, w.reviewReads.Swap(0))
		w.issue.comment("Thanks for the review")
		time.Sleep(20 * time.Second)
		require.Equal(w.t, 1, w.card("one").CommentCount)
		require.Zero(w.t, w.reviewReads.Load())
	})
}
