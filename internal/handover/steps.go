package handover

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// holdStep holds a row that is in a state. The lease of a claimed one must have ended.
func holdStep(from trigger.State, reason trigger.Reason, at time.Time) trigger.Step {
	set := map[string]any{"state": trigger.StateHeld, "reason": reason, "updated_at": at}
	switch from {
	case trigger.StateWaiting:
		set["announce_at"] = time.Time{}
	case trigger.StateClaimed:
		set["maybe_sent"] = true
	case trigger.StateDone:
		set["outcome"] = trigger.Outcome("")
		set["done_at"] = time.Time{}
	}
	return trigger.Step{From: []trigger.State{from}, Set: set}
}

// endStep ends a held row as a worker ends that of a disabled trigger.
func endStep(at time.Time) trigger.Step {
	return trigger.Step{From: []trigger.State{trigger.StateHeld}, Set: map[string]any{
		"state": trigger.StateDone, "outcome": trigger.OutcomeSubscriptionDisabled, "reason": trigger.Reason(""), "updated_at": at, "done_at": at,
	}}
}
