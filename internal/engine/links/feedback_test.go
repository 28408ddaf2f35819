package links_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	pullURL  = "https://github.com/octo/hello/pull/7"
	pullCard = "0190c0de-0000-7000-8000-000000000001"
)

var allFeedback = []tracker.Kind{tracker.KindCommented, tracker.KindChangesRequested, tracker.KindChecksFailed, tracker.KindConflicted}

// troubled returns a pull request with a review that has a command, a failed check and a conflict.
func troubled(closes ...string) *tracker.PullRequest {
	now := time.Now().UTC().Truncate(time.Second)
	remark := tracker.Remark{ID: "1", Actor: enginetest.Mona, Text: "/fix the name", URL: pullURL + "#pullrequestreview-1", At: now}
	return &tracker.PullRequest{URL: pullURL, State: tracker.PullOpen, UpdatedAt: now, Closes: closes, Feedback: &tracker.PullFeedback{
		Head: "a", OpenedAt: now, AskedAt: now, Merge: tracker.MergeConflict, Provider: "github", Commands: true,
		Checks: []tracker.Check{{Name: "lint", State: tracker.CheckFailed, FinishedAt: now}}, ChecksKnown: true,
		Reviews: []tracker.Review{{Remark: remark, Verdict: tracker.VerdictChangesRequested}}, AllReviews: true,
	}}
}

func feedbackKinds(t *testing.T, store trigger.Store) (kinds []tracker.Kind) {
	t.Helper()
	events, err := store.EventList(t.Context(), enginetest.Tenant, 0, 1000)
	require.NoError(t, err)
	for i := range events {
		if kind := events[i].Kind; kind == tracker.KindCommented || slices.Contains(tracker.PullKinds(), kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

func trackFeedback(t *testing.T, r *enginetest.Replica, pr *tracker.PullRequest, author tracker.Trust) error {
	t.Helper()
	_, err := links.Links{Store: r.Store, Board: r.Board}.TrackFeedback(t.Context(), enginetest.Tenant, pr, author)
	return err
}

func withCard(t *testing.T) *enginetest.Replica {
	t.Helper()
	r := enginetest.NewReplica(boardmem.New(), "r1", enginetest.AcceptsAll)
	require.NoError(t, r.Store.Boards().Save(t.Context(), enginetest.WorkBoard()))
	r.CreateCard(t, enginetest.Tenant, pullCard)
	return r
}

func TestFeedbackFiresOnceAfterACrashAtEveryStep(t *testing.T) {
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			r, seen := withCard(t), 0
			dying := linkedFaults{&enginetest.Faults{Store: r.Store}}
			dying.SetCut(enginetest.DieAt(t, n, &seen))
			_ = trackFeedback(t, enginetest.NewReplica(dying, "r2", enginetest.AcceptsAll), troubled(pullCard), tracker.Trusted)
			died = seen > n
			var polls sync.WaitGroup
			errs := make([]error, 3)
			for i := range errs {
				polls.Go(func() { errs[i] = trackFeedback(t, r, troubled(pullCard), tracker.Trusted) })
			}
			polls.Wait()
			require.Equal(t, make([]error, 3), errs)
			_, err := r.Board.Relay.Card(t.Context(), enginetest.Tenant, pullCard) // as the sweeper does
			require.NoError(t, err)
			require.Equal(t, allFeedback, feedbackKinds(t, r.Store), "step %d", n)
		})
	}
}

func TestALateReportReplacesNoFeedback(t *testing.T) {
	t.Parallel()
	r, late, fixed := withCard(t), troubled(pullCard), troubled(pullCard)
	fixed.Feedback = &tracker.PullFeedback{Head: "b", AskedAt: late.Feedback.AskedAt.Add(time.Second), Merge: tracker.MergeClean, AllReviews: true}
	require.NoError(t, trackFeedback(t, r, fixed, tracker.Trusted))
	require.NoError(t, trackFeedback(t, r, late, tracker.Trusted))
	require.Empty(t, feedbackKinds(t, r.Store))
}

func TestARunsReportFiresWhatCameBeforeTheLink(t *testing.T) {
	t.Parallel()
	r := withCard(t)
	hook := &trigger.Hook{TenantID: enginetest.Tenant, ID: "github", Revision: 1, HookSpec: trigger.HookSpec{LinkPullRequests: true, Repositories: []string{"octo/hello"}}}
	require.NoError(t, r.Store.Hooks().Save(t.Context(), hook))
	require.NoError(t, trackFeedback(t, r, troubled(), tracker.Outsider)) // the runner's account may lack access
	require.Empty(t, feedbackKinds(t, r.Store))

	l := links.Links{Store: r.Store, Board: r.Board}
	require.NoError(t, links.LinkReported(t.Context(), l, &trigger.Effect{TenantID: enginetest.Tenant, CardID: pullCard, BotID: "agent"}, pullURL))
	require.Equal(t, allFeedback, feedbackKinds(t, r.Store))
}

func TestFeedbackFiresOnlyTriggersThatNameIt(t *testing.T) {
	t.Parallel()
	r := withCard(t)
	r.Bot(t, enginetest.Tenant, "agent")
	r.Subscribe(t, enginetest.Tenant, "any", "agent", "", func(s *trigger.Subscription) {
		s.If = trigger.Conditions{Columns: []string{"open"}}
		s.On = trigger.EventFilter{Actors: []string{"links", enginetest.Mona.ID}}
	})
	for name, when := range map[string]string{"last": "card.open_pull_requests == 1", "none": "card.open_pull_requests == 0"} {
		r.Subscribe(t, enginetest.Tenant, name, "agent", "", func(s *trigger.Subscription) {
			s.If = trigger.Conditions{}
			s.On.Kinds = []tracker.Kind{tracker.KindChecksFailed}
			s.When = when
		})
	}
	require.NoError(t, trackFeedback(t, r, troubled(pullCard), tracker.Trusted))
	r.Drain(t, enginetest.Tenant)
	var fired []string
	for _, row := range r.Rows(t, enginetest.Tenant) {
		if row.Event.Notice != nil {
			fired = append(fired, row.SubscriptionID)
		}
	}
	require.Equal(t, []string{"last"}, fired)
}
