package enginetest

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The bot ignores a second request with the same key, so that must not count as having a later review.
func TestW23_NoRoundIsLostOrDoubledByACrash(t *testing.T) {
	b := Embedded(t)
	for n, died := 0, true; died; n++ {
		s := b.another(t).pullStory(t, 3)
		s.checksFail()
		s.conflicts()
		first := s.claim(trigger.LaneBot("bot1"))
		first.Limit = 1
		claimed, err := s.Real.EffectClaim(t.Context(), first)
		require.NoError(t, err)
		seen := 0
		s.SetCut(DieAt(t, n, &seen))
		s.evaluate(&claimed[0]) // it is never settled
		s.SetCut(nil)
		died = seen > n

		s.review(tracker.VerdictChangesRequested, "During the outage.")
		s.Pass(2 * time.Minute)
		row, err := s.Real.EffectReclaim(t.Context(), s.claim(claimed[0].Lane))
		require.NoError(t, err)
		s.settle(row, s.evaluate(row))
		for slices.Contains(s.states(), "running") {
			s.ends(trigger.Report{State: trigger.RunSucceeded})
			s.attempt()
			s.attempt()
		}
		require.Equal(t, map[string]int{"checks": 1, "conflict": 1, "review": 1}, firstReceipts(t, s.Launches.All()), "crash at step %d: %v", n, s.states())
	}
}

// firstReceipts counts the runs that were started by, or were the first to have, each sort of feedback.
func firstReceipts(t *testing.T, requests []trigger.LaunchRequest) map[string]int {
	t.Helper()
	counts, keys := make(map[string]int), make(map[string]bool)
	for _, r := range requests {
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(r.Body), &body))
		f := body.Event.Feedback[0]
		for i, has := range []bool{len(f.Reviews) > 0, len(f.FailedChecks) > 0, f.Conflicts} {
			if sort := []string{"review", "checks", "conflict"}[i]; has && !keys[r.Key] && (counts[sort] == 0 || body.Event.Kind == roundKinds[i]) {
				counts[sort]++
			}
		}
		keys[r.Key] = true
	}
	return counts
}

func TestRoundsNeedALaunchForACard(t *testing.T) {
	t.Parallel()
	on := trigger.EventFilter{Kinds: roundKinds}
	for want, spec := range map[string]trigger.SubscriptionSpec{
		"must be 1 to 100": {On: on, BotID: "bot", Rounds: -1},
		"with do":          {On: on, Do: &trigger.CardAction{Comment: "red"}, Rounds: 1},
		"mode promote":     {On: on, BotID: "bot", Mode: trigger.ModePromote, Rounds: 1},
		"on.schedule":      {On: trigger.EventFilter{Schedule: "0 9 * * *"}, BotID: "bot", Rounds: 1},
	} {
		var fault *tracker.FieldError
		require.ErrorAs(t, match.Validate(&trigger.Subscription{ID: "revise", SubscriptionSpec: spec}), &fault)
		require.Equal(t, "rounds", fault.Field)
		require.Contains(t, fault.Want, want)
	}
}
