package waiting

import (
	"context"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// nextPollMax is how long after an event the next poll is worth a wait.
	nextPollMax = time.Minute
	// pollTime is about how long a poll takes.
	pollTime = 500 * time.Millisecond
	// applyTime is how long a slow poll takes from its request to an event.
	applyTime = 5 * time.Second
)

// UntilNextPoll returns how long to wait for the poll after the one that has found an event's change. The result is
// 0 if no poll has found the change, or if the next poll has ended or is too far away.
func (w *Waits) UntilNextPoll(ctx context.Context, e *trigger.Event) (time.Duration, error) {
	hookID, viaHook := strings.CutPrefix(e.Actor.Via, "hook:")
	now, deadline := w.Store.Now(), e.At.Add(nextPollMax)
	isIssue := e.After != nil && e.After.External != nil
	if !viaHook || !isIssue || now.After(deadline) {
		return 0, nil
	}
	state, err := trigger.HookStateOf(ctx, w.Store, e.TenantID, trigger.HookFollowID(hookID))
	if err != nil || state.Follow == nil {
		return 0, err
	}
	follow := state.Follow
	polled := follow.MissedAt.After(e.At.Add(-applyTime))
	polledAgain := latePoll{follow: follow}.readAt(e.After.External.Repo).After(e.At.Add(pollTime))
	if !polled || polledAgain || follow.NextAt.After(deadline) {
		return 0, nil
	}
	return max(follow.NextAt.Sub(now), 0) + pollTime, nil
}
