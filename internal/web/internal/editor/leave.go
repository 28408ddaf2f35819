package editor

import "github.com/triggerd/triggerd/pkg/trigger"

// leaveWords says what a trigger does if its card is taken back.
var leaveWords = map[trigger.OnLeave]string{
	trigger.LeaveKeep:   "Continue anyway",
	trigger.LeaveCancel: "Cancel a waiting launch",
	trigger.LeaveStop:   "Cancel a waiting launch, and stop a run",
}

var leaveWordsOfMembers = map[trigger.OnLeave]string{
	trigger.LeaveCancel: "Cancel it if it is still waiting",
	trigger.LeaveStop:   "Cancel it, or stop its run",
}

// LeaveWords says what the trigger does if its card is taken back.
func (b *Builder) LeaveWords() string {
	if s := &b.Spec; s.OnLeave == "" && s.Do != nil && s.Type().OnEdge() { // A4, while the state holds
		return "Act only if the card still matches"
	}
	return b.leaveText(b.Spec.LeavePolicy())
}

func (b *Builder) leaveText(o trigger.OnLeave) string {
	if text := leaveWordsOfMembers[o]; b.ByMember && text != "" {
		return text
	}
	return leaveWords[o]
}

// LeaveMenu returns the choices for on_leave.
func (b *Builder) LeaveMenu() []Option {
	out := []Option{{Text: "Automatic"}}
	for _, o := range []trigger.OnLeave{trigger.LeaveKeep, trigger.LeaveCancel, trigger.LeaveStop} {
		if o != trigger.LeaveStop || b.Spec.Launches() {
			out = append(out, Option{Value: string(o), Text: b.leaveText(o)})
		}
	}
	return out
}
