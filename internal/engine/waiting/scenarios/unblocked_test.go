package scenarios_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW6_ALaunchThatWasBlockedNeedsTheCurrentCard(t *testing.T) {
	t.Parallel()
	runWaitCases(t, map[string]func(*waitWorld){"put on hold meanwhile": func(w *waitWorld) {
		w.save(func(s *trigger.Subscription) {
			enginetest.AwaitingBlockers(s)
			s.If.LabelsNone = []string{"hold"}
		})
		w.create("x", "b2", "open")
		w.create("a", "b1", "ready", "x")
		w.are("a blocked")
		w.do("a", tracker.Edit{AddLabels: []string{"hold"}})
		w.move("x", "done")
		w.are("a pending")
		w.work()
		w.are("a no_longer_matches")
	}})
}
