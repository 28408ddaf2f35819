package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAbsentRunnerIsShown(t *testing.T) {
	t.Parallel()
	for _, state := range []trigger.RunState{trigger.RunGoing, trigger.RunNeedsInput} {
		s := setup(t)
		s.Subscribe(t)
		s.asking(t, 1, func(r *trigger.Run) {
			r.State = state
			r.RunnerAt = s.Mem.Now().Add(-time.Minute)
			r.Replies = []trigger.Reply{{N: 1, By: "mona", Text: "later", Question: "May I?", Permission: trigger.PermissionDenied}}
		})
		viewer := s.as(t, trigger.RoleViewer)
		for _, path := range []string{"cards/card-1", "runs/1,greet", "attention"} {
			require.Contains(t, viewer.get(t, "/w/acme/"+path).Body, "has stopped reporting", path)
		}
		require.Contains(t, viewer.get(t, "/w/acme/runs/1,greet").Body, "The request was denied")
	}
}
