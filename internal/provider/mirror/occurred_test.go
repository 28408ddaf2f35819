package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// What a poll finds a day later has the times of the issue's history, by which the storm guard counts.
func TestEventsHaveTheTrackersTime(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	labeledAt := openedAt.Add(time.Hour)
	editedAt := openedAt.Add(2 * time.Hour)
	label := provider.Named{ID: "1", Name: "agent"}
	now := openedAt.AddDate(0, 0, 1)
	snapshot := func(title string, at time.Time) *Change {
		d, err := NewSnapshot(provider.Issue{
			External: tracker.External{Provider: "gitea", ID: "1", Repo: "octo/hello", Number: 1},
			Title:    title, Labels: []provider.Named{label}, CreatedAt: openedAt, UpdatedAt: at,
		})
		require.NoError(t, err)
		d.Asked = now
		return d
	}
	var card *tracker.Card
	occurred := make(map[tracker.Kind]time.Time)
	apply := func(changes ...*Change) {
		for _, d := range changes {
			next, event, err := Merge(m, d)(card.Clone(), now)
			require.NoError(t, err)
			card = next
			card.UpdatedAt = now
			if event != nil {
				occurred[event.Kind] = event.OccurredAt
			}
		}
	}
	history := []provider.Action{{Kind: provider.Labeled, Value: label, At: labeledAt, By: maintainer}}
	apply(Missed(m, nil, &Found{Now: snapshot("One", labeledAt.Add(time.Minute)), Since: openedAt, History: history})...)
	apply(Missed(m, card, &Found{Now: snapshot("Two", editedAt), Since: editedAt})...)

	now = now.Add(time.Hour)
	deleted := snapshot("Two", editedAt) // it has only the time of the edit
	deleted.Action = provider.Deleted
	apply(deleted)
	require.Equal(t, map[tracker.Kind]time.Time{
		tracker.KindCreated: openedAt, tracker.KindLabeled: labeledAt, tracker.KindEdited: editedAt, tracker.KindDeleted: {},
	}, occurred)
}
