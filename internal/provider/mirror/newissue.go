package mirror

import (
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// OpenedAs returns the change that creates the card of an issue which triggerd has opened. Missed reports the
// labels, assignees and status of a new issue as later changes. The draft tells which of them it had from the start.
func (d *Change) OpenedAs(m Mapping, draft *trigger.NewIssue) *Change {
	if d.snapshot == nil {
		return d
	}
	only := func(have []provider.Named, drafted []string) []provider.Named {
		return slices.DeleteFunc(slices.Clone(have), func(n provider.Named) bool { return !tracker.ContainsFold(drafted, n.Name) })
	}
	out := *d
	out.Issue.Labels = only(d.snapshot.Issue.Labels, draft.Labels)
	out.Issue.Assignees = only(d.snapshot.Issue.Assignees, draft.Assignees)
	if s := d.snapshot.Status; s != nil && s.Inline && draft.Column != "" && m.statusColumn(s.ID) == draft.Column {
		out.Status = s
	}
	return &out
}
