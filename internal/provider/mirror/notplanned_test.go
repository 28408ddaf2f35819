package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Each issue begins closed, with the status label of the column dropped. A move to done would fire a deployment.
func TestRevivingAnAbandonedIssueDoesNotCompleteIt(t *testing.T) {
	t.Parallel()
	m := Mapping{
		BoardID: "work", OpenColumn: "todo", ClosedColumn: "done", NotPlannedColumn: "dropped", StatusIsLabel: true,
		Project: &trigger.HookFollow{Statuses: []trigger.HookStatus{
			{ID: "dropped", Column: "dropped"}, {ID: "ready", Column: "ready"}, {ID: "done", Column: "done"},
		}},
	}
	relabel := func(status string) provider.Action {
		return provider.Action{Kind: provider.Moved, From: "dropped", Value: provider.Named{ID: status}}
	}
	reopen := provider.Action{Kind: provider.Reopened}
	deleteLabel := provider.Action{} // the issue's history doesn't show it
	finish := provider.Action{Kind: provider.Closed}
	for name, c := range map[string]struct {
		// column is the card's. It is todo after an undo that is not written back yet.
		column string
		polls  [][]provider.Action
		moves  []string
	}{
		"unlabeled, and reopened later":  {"dropped", [][]provider.Action{{relabel("")}, {reopen}}, []string{"todo"}},
		"relabeled, and reopened later":  {"dropped", [][]provider.Action{{relabel("ready")}, {reopen}}, []string{"ready"}},
		"relabeled and reopened at once": {"dropped", [][]provider.Action{{relabel("ready"), reopen}}, []string{"ready"}},
		"labeled as done":                {"dropped", [][]provider.Action{{relabel("done")}}, []string{"done"}},
		"closed again without the label": {"dropped", [][]provider.Action{{reopen, relabel(""), finish}}, []string{"done"}},
		"unlabeled, and closed again":    {"dropped", [][]provider.Action{{relabel("")}, {reopen, finish}}, []string{"done"}},
		"unlabeled during an undo":       {"todo", [][]provider.Action{{relabel(""), reopen}}, nil},
		"the label is deleted":           {"dropped", [][]provider.Action{{deleteLabel}}, nil},
		"reopened during an undo":        {"todo", [][]provider.Action{{reopen}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			issue := labeledIssue(t, maintainer, "text", time.Minute).Issue
			issue.Closed = true
			issue.Status.ID = "dropped"
			read := func() *Change {
				now, err := NewSnapshot(issue)
				require.NoError(t, err)
				now.Asked = issue.UpdatedAt.Add(10 * time.Second)
				return now
			}
			card, _ := mergeAll(t, m, nil, []*Change{read()})
			require.Equal(t, "dropped", card.ColumnID)
			card.ColumnID = c.column

			var moves []string
			for _, actions := range c.polls {
				found := &Found{Since: issue.UpdatedAt}
				for _, a := range actions {
					issue.UpdatedAt = issue.UpdatedAt.Add(time.Minute)
					if a.Kind == deleteLabel.Kind {
						issue.Status.ID = ""
						continue
					}
					a.By = maintainer
					a.At = issue.UpdatedAt
					a.Seq = a.At.Unix()
					found.History = append(found.History, a)
					if a.Kind == provider.Moved {
						issue.Status.ID = a.Value.ID
					} else {
						issue.Closed = a.Kind == provider.Closed
					}
				}
				found.Now = read()
				for _, d := range Missed(m, card, found) {
					was := card.ColumnID
					if card, _ = mergeAll(t, m, card, []*Change{d}); card.ColumnID != was {
						moves = append(moves, card.ColumnID)
					}
				}
			}
			require.Equal(t, c.moves, moves)
		})
	}
}
