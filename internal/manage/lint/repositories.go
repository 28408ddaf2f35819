package lint

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/reposcope"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// repositoriesMaxBytes limits the names in a warning.
const repositoriesMaxBytes = 200

// UnfollowedRepositories returns a sentence if `when` holds only in repositories that no connection of the
// subscription's board follows; otherwise "".
func (r *Tenant) UnfollowedRepositories(s *trigger.Subscription) string {
	scope := reposcope.Of(s.When)
	names := scope.Names()
	if len(names) == 0 {
		return ""
	}
	trackers, known := r.TrackersOf(s.On.BoardID)
	if !known || slices.ContainsFunc(trackers, func(t BoardTracker) bool { return t.followsAny(scope) }) {
		return ""
	}
	return "no connection of " + scopeOf(s) + " follows " + tracker.Clip(strings.Join(names, " or "), repositoriesMaxBytes) +
		": connect the repository, or correct its name in the trigger if it was renamed or transferred"
}

func (r *Tenant) warnOfRepositories(w *warnings, s *trigger.Subscription) {
	if text := r.UnfollowedRepositories(s); text != "" {
		w.add("when", "%s", text)
	}
}

func (t BoardTracker) followsAny(scope reposcope.Scope) bool {
	if owner := t.ProjectOwner(); owner != "" && scope.Includes(owner+"/*") {
		return true
	}
	followsAll := t.Follows("")
	return followsAll || slices.ContainsFunc(t.Repositories, scope.Includes)
}
