package gitea_test

import (
	"context"
	"iter"
	"math"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// pausing is a store and a transport that calls pause before it reads a card or sends a request.
type pausing struct {
	trigger.Store
	pause func()
}

func (p pausing) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	p.pause()
	return p.Store.CardsGet(ctx, tenantID, ids)
}

func (p pausing) RoundTrip(r *http.Request) (*http.Response, error) {
	p.pause()
	return http.DefaultTransport.RoundTrip(r)
}

// lookUpInSteps returns a function that advances a look-up by some steps, and reports whether any are left.
func (f *following) lookUpInSteps(t *testing.T, issue *tracker.External) (advance func(steps int) bool) {
	t.Helper()
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		paused := pausing{Store: f.store, pause: func() { yield(struct{}{}) }}
		params := f.handler.Params
		params.Cards = inbound.Cards{Store: paused, Board: engine.NewBoard(paused, zerolog.Nop())}
		params.Transport = paused
		require.NoError(t, inbound.New(params).CatchUp(t.Context(), f.hook, issue))
	})
	t.Cleanup(stop)
	return func(steps int) bool {
		for range steps {
			if _, more := next(); !more {
				return false
			}
		}
		return true
	}
}

// The look-up of a reopening is still running when the pull request is merged, in the same second. The merge's look-up
// overtakes it at each of its steps.
func TestAnOvertakenLookUpUndoesNoMerge(t *testing.T) {
	t.Parallel()
	for name, lag := range map[string]time.Duration{"equal clocks": 0, "the server's clock is behind": 20 * time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps := 1
			for mergeDuringLookUp(t, lag, steps) {
				steps++
			}
			require.Greater(t, steps, 5)
		})
	}
}

// mergeDuringLookUp reports whether the first look-up had more than the given number of steps.
func mergeDuringLookUp(t *testing.T, lag time.Duration, steps int) (overtaken bool) {
	t.Helper()
	var now atomic.Pointer[time.Time]
	now.Store(new(time.Now().Add(-lag - 10*time.Second)))
	f := follow(t, giteatest.StandIn(t, func() time.Time { return *now.Load() }), inMemory(t))
	f.hook.PullRequests = true
	f.saveHook(t)
	spec := trigger.SubscriptionSpec{On: trigger.EventFilter{Cards: trigger.CardsPullRequests, Kinds: []tracker.Kind{tracker.KindMerged}}}
	require.NoError(t, f.store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "merged", Revision: 1, SubscriptionSpec: spec}))
	pull := f.Propose(t, giteatest.Proposal{By: writer, Title: "A change", Paths: []string{"a"}})
	pull.Edit(t, mona, giteatest.Object{"state": "closed"})
	f.poll(t)
	issue := f.cardOf(t, pull).External

	now.Store(new(time.Now().Add(-lag)))
	pull.Edit(t, mona, giteatest.Object{"state": "open"})
	advance := f.lookUpInSteps(t, issue)
	overtaken = advance(steps)
	pull.Merge(t, mona)
	require.NoError(t, f.handler.CatchUp(t.Context(), f.hook, issue))
	advance(math.MaxInt)

	require.Equal(t, "done", f.cardOf(t, pull).ColumnID, "after %d steps", steps)
	require.Equal(t, []string{"merged by " + mona}, f.fired(t), "after %d steps", steps)
	return overtaken
}
