package compat_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// backlogCards is more than one page of a sweep, which selects the cards whose number is a multiple of sweptEvery.
	backlogCards = 600
	sweptEvery   = 30
)

// backlogReleases are those that have sweeps and alerts.
var backlogReleases = []release{release060, release070, release080, release090, release0100, release0110, release0120}

// backlog is an installation of testdata/backlog.yaml with waiting timers, a half-finished sweep and two open alerts.
type backlog struct{ *installation }

// This version finishes the timers, the sweep and the alerts that a release has begun.
func TestCompat_StoredBacklog(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range backlogReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				r.soakIfBetween(t, backlogReleases)
				t.Parallel()
				b := &backlog{&installation{t: t}}
				// At this age, the timers of 30 minutes are due, unless the upgrade restarts them.
				left := restore(b.installation, recording{r, "backlog", store}, 45*time.Minute, readUnfinished)
				b.serve(chaos.Binary, "new")
				b.finish(left)
			})
		}
	}
}

// unfinished is what a release has left of a backlog. The baselines have its JSON, so it may only gain fields.
type unfinished struct {
	Triggers []trigger.Subscription
	Timers   []trigger.Effect
	Ledger   *trigger.ProblemLedger
	// Card is the card of the timers.
	Card *tracker.Card
}

// readUnfinished fails unless the timers are waiting, the sweep is half finished and the alerts are open.
func readUnfinished(t *testing.T, store trigger.Store) (left unfinished) {
	t.Helper()
	ctx := t.Context()
	require.True(t, isHalfSwept(t, store), "the sweep is half finished")
	receipt, err := store.Receipts().Get(ctx, tenant, "problems")
	require.NoError(t, err)
	left.Ledger = receipt.Problems
	require.Len(t, left.Ledger.Problems, 2)
	for _, problem := range left.Ledger.Problems {
		require.Zero(t, problem.ClearedAt)
	}
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	left.Timers, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting}, Limit: 100})
	require.NoError(t, err)
	require.Len(t, left.Timers, 3)
	left.Card, err = tracker.CardGet(ctx, store, tenant, left.Timers[0].CardID)
	require.NoError(t, err)
	return left
}

func isHalfSwept(t *testing.T, store trigger.Store) bool {
	t.Helper()
	triggers, err := store.Subscriptions().List(t.Context(), tenant)
	require.NoError(t, err)
	return slices.ContainsFunc(triggers, func(s trigger.Subscription) bool {
		return s.Schedule.Sweep.Active() && s.Schedule.Sweep.Progress.After != tracker.CardKey{}
	})
}

// finish resolves one problem, and checks that each timer, swept card and alert has had its result exactly once.
func (b *backlog) finish(left unfinished) {
	t := b.t
	b.call(http.MethodDelete, "bots/repaired/pause", "", nil)
	want := []string{"for " + left.Card.Name(), "idle " + left.Card.Name()}
	for number := sweptEvery; number <= backlogCards; number += sweptEvery {
		want = append(want, fmt.Sprint("sweep work-", number))
	}
	for _, open := range left.Ledger.Problems {
		want = append(want, "triggerd.problem_opened "+open.Problem.ID)
		if strings.Contains(open.Problem.Summary, "repaired") {
			want = append(want, "triggerd.problem_cleared "+open.Problem.ID)
		}
	}
	b.awaitResults(want)
	require.ElementsMatch(t, want, b.results())

	longest := slices.MaxFunc(left.Timers, func(a, b trigger.Effect) int { return a.DueAt.Compare(b.DueAt) })
	require.Equal(t, []waitingLaunch{{ID: longest.ID, DueAt: longest.DueAt.UTC()}}, b.waiting(), "a timer keeps its time")
	b.replica.Stop(t)
	b.run(chaos.Binary, "fsck")
}
