package lint

import (
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfLoops warns of actions whose change may fire their own subscription, directly or through the
// actions of others.
func (r *Tenant) warnOfLoops(w *warnings, s *trigger.Subscription) {
	if r.SkipsLoops {
		return
	}
	cut := "That is cut as a loop, so the trigger does not act or launch a second time"
	if s.ByMember {
		cut = "That would be a loop, so the trigger does not run a second time"
	}
	for path, a := range s.Actions() {
		switch last := r.Chains.Loop(r.planner(), chain.Action{CardAction: a, Of: s}, r.others(s)); {
		case last == nil:
		case last == s:
			w.add(path, "may fire this trigger again. %s", cut)
		case s.Rounds == 0 || !last.Launches():
			w.add(path, "may fire this trigger again, through the trigger %s. %s", r.mention(s, last), cut)
		}
	}
}
