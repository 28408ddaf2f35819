package wording

import (
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// PullFields describes a pull request: "fix into main, +10 -2, draft". It is empty if the fields are unknown.
func PullFields(p tracker.PullFields) string {
	if !p.Known() {
		return ""
	}
	text := fmt.Sprintf("%s into %s, +%d -%d", p.Head, p.Base, p.Additions, p.Deletions)
	switch {
	case p.Merged:
		return text + ", merged"
	case p.Draft:
		return text + ", draft"
	}
	return text
}

// PullChange names what a tracker.KindPlanningChanged with a notice reports: a change of a pull request, or minor activity.
func PullChange(n *tracker.Notice) string {
	switch {
	case n.Result == tracker.MinorActivity:
		return "activity (" + n.Name + ")"
	case n.Review != "":
		return "a review"
	case n.Commit != "":
		return "a new commit"
	case n.Result == tracker.PullUpdated:
		return "a new draft state or base"
	case n.Result == string(tracker.PullMerged):
		return "a merge"
	}
	return "a new size or branch name"
}
