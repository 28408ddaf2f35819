package rows

import (
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CanCompletePlanning reports whether an attempt can learn the planning fields that a snapshot lacks: from the card
// if an older replica has left them out, or else from the tracker.
func CanCompletePlanning(hooks []trigger.Hook, s *tracker.Snapshot) bool {
	return !s.PlanningUnknown || editplan.HookFor(hooks, s, (*trigger.Hook).HasToken) != nil
}
