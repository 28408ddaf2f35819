package rows

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CanCompletePlanning reports whether an attempt can learn the planning fields that a snapshot lacks: from the card
// if an older replica has left them out, or else from the tracker.
func CanCompletePlanning(hooks []trigger.Hook, s *tracker.Snapshot) bool {
	asks := func(h trigger.Hook) bool { return h.BoardID == s.BoardID && h.HasToken() && h.Hosts(s.External) }
	return !s.PlanningUnknown || slices.ContainsFunc(hooks, asks)
}
