package links_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// anyStateStore ignores EffectQuery.States, as a store may.
type anyStateStore struct{ *boardmem.Store }

func (s anyStateStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	q.States = nil
	return s.Store.EffectList(ctx, q)
}

func TestW23_FeedbackThatOvertakesARunsReportIsFromThatRun(t *testing.T) {
	t.Parallel()
	const own = "triggerd/agent/work-1"
	ofRun := []bool{true, true, true}
	ofPerson := []bool{false, false, false}
	for name, c := range map[string]struct {
		state  trigger.State
		branch string
		author tracker.Trust
		age    time.Duration
		want   []bool
	}{
		"the run's branch":      {trigger.StateRunning, own, tracker.Trusted, 0, ofRun},
		"a crashed runner":      {trigger.StatePending, own, tracker.Trusted, 0, ofRun},
		"a colleague's branch":  {trigger.StateRunning, "fix", tracker.Trusted, 0, ofPerson},
		"after the launch":      {trigger.StateDone, own, tracker.Trusted, 0, ofPerson},
		"older than the launch": {trigger.StateRunning, own, tracker.Trusted, time.Hour, ofPerson},
		"an outsider's fork":    {trigger.StateRunning, own, tracker.Outsider, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := withCard(t)
			r.Store = anyStateStore{r.Store.(*boardmem.Store)}
			_, err := r.Store.EffectMaterialize(t.Context(), enginetest.Tenant, []trigger.Effect{{
				ID: trigger.EffectID(trigger.EventID(enginetest.Tenant, 1), "start"), TenantID: enginetest.Tenant, Kind: trigger.KindLaunch,
				State: c.state, CardID: pullCard, BotID: "agent", CreatedAt: time.Now(), Run: &trigger.Run{Work: &trigger.RunWork{Branch: own}},
			}})
			require.NoError(t, err)
			pr := troubled(pullCard)
			pr.Feedback.Branch = c.branch
			pr.Feedback.OpenedAt = pr.Feedback.OpenedAt.Add(-c.age)
			for range 2 {
				require.NoError(t, trackFeedback(t, r, pr, c.author))
			}

			events, err := r.Store.EventList(t.Context(), enginetest.Tenant, 0, 100)
			require.NoError(t, err)
			var fromRun []bool
			for i := range events {
				if slices.Contains(tracker.PullKinds(), events[i].Kind) {
					fromRun = append(fromRun, *events[i].Notice.FromRun)
				}
			}
			require.Equal(t, c.want, fromRun)
		})
	}
}
