package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A look-up creates the card of an issue whose history lacks its move. Its webhooks arrive afterwards.
func TestLateWebhooksDoNotRepeatAMove(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "backlog", ClosedColumn: "done", Project: &trigger.HookFollow{
		Statuses: []trigger.HookStatus{{ID: "b", Column: "backlog"}, {ID: "r", Column: "ready"}},
	}}
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	asked := created.Add(time.Minute)
	label := provider.Named{ID: "1", Name: "agent"}
	snapshot := func(status string, age time.Duration) *Change {
		d, err := NewSnapshot(provider.Issue{
			External: tracker.External{Provider: "gitea", ID: "1", Repo: "octo/hello", Number: 1}, Title: "One", Labels: []provider.Named{label},
			Status: provider.Status{Named: provider.Named{ID: status}}, CreatedAt: created, UpdatedAt: created.Add(age),
		})
		require.NoError(t, err)
		return d
	}
	var card *tracker.Card
	var entered []string
	apply := func(changes []*Change) {
		for _, d := range changes {
			next, event, err := Merge(m, d)(card.Clone(), asked)
			require.NoError(t, err)
			if next != nil {
				card = next
			}
			if event != nil && event.ToColumn != "" {
				entered = append(entered, event.ToColumn)
			}
		}
	}

	now := snapshot("r", 20*time.Second)
	now.Asked = asked
	apply(Missed(m, nil, &Found{Now: now, Since: created}))
	apply(Delivered("labeled", snapshot("b", 10*time.Second), []provider.Action{{Kind: provider.Labeled, Value: label}}, true))
	apply(Delivered("moved", snapshot("r", 20*time.Second), []provider.Action{{Kind: provider.Moved, Value: provider.Named{ID: "r"}, From: "b"}}, true))
	require.Equal(t, []string{"ready"}, entered)
}

func TestAPollReportsALabelBeforeTheCloseThatFollowsIt(t *testing.T) {
	t.Parallel()
	at := openedAt.Add(time.Minute)
	statuses := &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "t", Column: "todo"}, {ID: "d", Column: "done"}}}
	for name, c := range map[string]struct {
		project *trigger.HookFollow
		history []provider.Action
	}{
		"in one second":   {history: []provider.Action{{Kind: provider.Labeled, Value: agentLabel, At: at}, {Kind: provider.Closed, At: at}}},
		"without entries": {project: statuses},
	} {
		m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done", Project: c.project}
		opened := labeledIssue(t, maintainer, "text", 0)
		opened.Issue.Labels = nil
		opened.Status.ID = "t"
		card, _ := mergeAll(t, m, nil, []*Change{opened})
		now := labeledIssue(t, maintainer, "text", time.Minute)
		now.Issue.Closed = true
		now.Status.ID = "d"
		now.Asked = openedAt.Add(time.Hour)

		_, events := mergeAll(t, m, card, Missed(m, card, &Found{Now: now, Since: openedAt, History: c.history}))

		require.Len(t, events, 2, name)
		require.Equal(t, tracker.KindLabeled, events[0].Kind, name)
		require.Equal(t, "done", events[1].ToColumn, name)
	}
}

// The addition of the removed label is still on its way, so only the revealed label changes the card.
func TestAnActionWithoutEffectHidesNoRevealedChange(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	opened := labeledIssue(t, maintainer, "text", 0)
	opened.Issue.Labels = nil
	card, _ := mergeAll(t, m, nil, []*Change{opened})
	removal := provider.Action{Kind: provider.Unlabeled, Value: provider.Named{ID: "99", Name: "approved"}, By: maintainer}

	_, events := mergeAll(t, m, card, []*Change{Single("id", labeledIssue(t, maintainer, "text", time.Minute), []provider.Action{removal})})

	require.Len(t, events, 1)
	require.Contains(t, events[0].Contains, tracker.KindLabeled)
}
