package enginetest

import (
	"slices"
	"testing"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW23_TwoTriggersTakeTurnsUntilOneIsHeld(t *testing.T) {
	const rounds = 5 // more steps than a chain may have
	after := func(condition string) func(*trigger.Subscription) {
		return func(s *trigger.Subscription) {
			s.On = trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindRunSucceeded}}
			s.When = condition
		}
	}
	limited := func(s *trigger.Subscription) {
		s.Rounds = rounds
		s.MaxPerCard = new(0)
	}
	movesCard := func(s *trigger.Subscription) {
		s.Then = trigger.Then{Started: &trigger.CardAction{Move: "doing"}, Succeeded: &trigger.CardAction{Move: "review"}}
	}
	succeed := func(w *LeaveWorld, times int) {
		for n := range times {
			w.Report(w.T, &w.Launches()[n], trigger.RunSucceeded, "")
			Pass(10 * time.Second)
		}
	}
	for name, reviews := range map[string]func(*trigger.Subscription){
		"after a run":  after(`event.effect.subscription != "review"`),
		"after a move": func(s *trigger.Subscription) { s.On = trigger.EventFilter{BoardID: "b1", To: "review"} },
	} {
		InLeaveWorld(t, name, func(t *testing.T, w *LeaveWorld) {
			w.Subscribe(t, Tenant, "review", "bot", "go", limited, reviews)
			w.Subscribe(t, Tenant, "address", "bot", "go", limited, movesCard, after(`event.effect.subscription == "review"`))
			w.Begin("", movesCard)
			succeed(w, 1+2*rounds)
			w.RequireLaunches(append(slices.Repeat([]string{"succeeded"}, 1+2*rounds), "rounds")...)
		})
	}
	InLeaveWorld(t, "its own run is still a loop", func(t *testing.T, w *LeaveWorld) {
		w.Subscribe(t, Tenant, "again", "bot", "go", limited, after(""))
		w.Begin("")
		succeed(w, 2)
		w.RequireLaunches("succeeded", "succeeded", "loop_cut")
	})
}
