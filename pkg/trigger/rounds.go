package trigger

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// RoundsMax is the maximum of SubscriptionSpec.Rounds.
const RoundsMax = 100

// ReasonRounds rows follow as many launches as their subscription's Rounds, without a person's comment, review or
// release in between (W23, rounds).
const ReasonRounds Reason = "rounds"

// The outcomes of rows that start no round.
const (
	// OutcomeOutdated: the failed checks or the conflict are those of a commit that was replaced, or the checks have
	// passed since.
	OutcomeOutdated Outcome = "outdated"
	// OutcomePullEnded: the pull request was merged or closed.
	OutcomePullEnded Outcome = "pull_request_ended"
	// OutcomeReceived: another run of the bot has received what the event reports.
	OutcomeReceived Outcome = "already_received"
)

// CauseFor returns the chain of causes that the subscription's row for an event continues. With Rounds, a
// report from outside or another subscription's run may follow its own launch for the card, and the chain does
// not grow by that.
func (s *Subscription) CauseFor(e *Event) tracker.Cause {
	if s.Rounds == 0 || !e.Cause.Has(s.ID, e.CardID) {
		return e.Cause
	}
	own := tracker.CauseLink{SubscriptionID: s.ID, CardID: e.CardID}
	fromOutside := e.Notice != nil || e.Source == SourceExternal
	byOtherRun := e.FollowsRun() && e.Cause.Chain[len(e.Cause.Chain)-1] != own
	if !fromOutside && !byOtherRun {
		return e.Cause
	}
	cause := tracker.Cause{Chain: slices.DeleteFunc(slices.Clone(e.Cause.Chain), func(l tracker.CauseLink) bool { return l == own })}
	if depth := e.Cause.Steps() - 1; depth < len(cause.Chain) {
		cause.Depth = depth
	}
	return cause
}

// SkipRoundStep ends an unsent row that needs no round.
func SkipRoundStep(outcome Outcome, at time.Time) Step {
	return Step{From: []State{StatePending, StateHeld}, Set: map[string]any{
		"state": StateDone, "outcome": outcome, "reason": Reason(""), "updated_at": at, "done_at": at,
		"announce_at": time.Time{}, "slot": "", "doubt_until": time.Time{},
	}}
}

// ReceiveStep stores which feedback a claimed row's request body has. The body may be empty if a plan has it.
func ReceiveStep(received []string, body string) Step {
	return Step{From: []State{StateClaimed}, Set: map[string]any{"received": received, "rendered": body}}
}
