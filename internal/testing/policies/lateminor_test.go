package policies

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The review's look-up finds the new base before its webhook arrives, so only the history says who chose it.
func TestW17_OldMinorActivityClearsNoLaterWarning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	expectRightPulls(t, scene{policy: pullPolicy, tracker: github, feed: webhooks, stories: []story{{
		{by: writer, does: opens},
		{after: 65 * time.Second, by: mona, does: reviews, mishap: reversed},
		{after: 1100 * time.Millisecond, by: writer, does: retargets, late: 10 * time.Second},
		{after: 1100 * time.Millisecond, by: mona, does: approves, late: 10 * time.Second},
	}}})
}

// The webhooks overtake each other and change nothing, so the read before closing is the first to find the assignment.
func TestW33_OldMinorActivityPostponesNoClosing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	_, faults := playVirtual(t, scene{
		policy: families, tracker: github, feed: webhooks,
		stories: []story{{
			{by: outsider, does: opens},
			{after: 9 * time.Second, by: writer, does: "+@writer", late: 10 * time.Second},
			{after: 3 * time.Second, by: writer, does: "-@writer"},
		}},
		epilogue: func(s *stage, players []*player) {
			time.Sleep(30 * time.Second)
			require.Equal(s.t, 1, s.playMistake(players, `"if":{"columns":["todo"]},"idle":"1m","do":{"move":"dropped"}`))
			require.False(s.t, slices.ContainsFunc(s.Events(s.t), func(e trigger.Event) bool { return e.IsMinor() }))
		},
	})
	require.Empty(t, faults)
}

// The webhooks overtake each other and change nothing, but the label has answered the warning.
func TestW33_ChangesThatCancelOutAnswerAWarning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	histories, faults := playVirtual(t, scene{policy: templates, tracker: github, feed: webhooks, stories: []story{{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+stale"},
		{after: 20 * time.Second, by: mona, does: "+confirmed", late: 10 * time.Second},
		{after: 3 * time.Second, by: mona, does: "-confirmed"},
	}}})
	require.Empty(t, faults)
	require.Len(t, histories[0].firingsOf("stale-clear"), 1, "%s", histories[0])
}

// Only the read before the closing finds the label that came and went. It answers nothing, because it is not the author's.
func TestW33_LateMinorActivityCountsFromItsOwnTime(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: webhooks, stories: []story{{
		{by: outsider, does: opens},
		{after: later, by: mona, does: "+waiting"},
		{after: 20 * time.Second, by: mona, does: "+confirmed", late: 10 * time.Second},
		{after: 3 * time.Second, by: mona, does: "-confirmed"},
	}}})
}
