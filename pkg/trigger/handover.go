package trigger

import "time"

// HandoverHoldStep holds a row while a policy drops or renames its subscription. The lease of a claimed row
// must have ended.
func HandoverHoldStep(from State, reason Reason, at time.Time) Step {
	set := map[string]any{"state": StateHeld, "reason": reason, "updated_at": at}
	switch from {
	case StateWaiting:
		set["announce_at"] = time.Time{}
	case StateClaimed:
		set["maybe_sent"] = true
	case StateDone:
		set["outcome"] = Outcome("")
		set["done_at"] = time.Time{}
	}
	return Step{From: []State{from}, Set: set}
}

// HandoverEndStep ends a held row as a worker ends that of a disabled subscription.
func HandoverEndStep(at time.Time) Step {
	return Step{From: []State{StateHeld}, Set: map[string]any{
		"state": StateDone, "outcome": OutcomeSubscriptionDisabled, "reason": Reason(""), "updated_at": at, "done_at": at,
	}}
}
