package web

import "github.com/triggerd/triggerd/pkg/trigger"

// leaveWords says what a trigger does if its card is taken back.
var leaveWords = map[trigger.OnLeave]string{
	trigger.LeaveKeep:   "Continue anyway",
	trigger.LeaveCancel: "Cancel a waiting launch",
	trigger.LeaveStop:   "Cancel a waiting launch, and stop a run",
}

// LeaveWords says what the trigger does if its card is taken back.
func (b *builder) LeaveWords() string { return leaveWords[b.Spec.LeavePolicy()] }

// LeaveMenu returns the choices for on_leave.
func (b *builder) LeaveMenu() []option {
	out := []option{{Text: "Automatic"}}
	for _, o := range []trigger.OnLeave{trigger.LeaveKeep, trigger.LeaveCancel, trigger.LeaveStop} {
		if o != trigger.LeaveStop || b.Spec.Launches() {
			out = append(out, option{Value: string(o), Text: leaveWords[o]})
		}
	}
	return out
}

// onLeave ends a trigger's sentence if it sets on_leave.
func (t teller) onLeave() phrase {
	switch t.s.OnLeave {
	case trigger.LeaveCancel:
		return phrase{"; cancel it if the card leaves first"}
	case trigger.LeaveStop:
		return phrase{"; stop it if the card is taken back"}
	}
	return nil
}
