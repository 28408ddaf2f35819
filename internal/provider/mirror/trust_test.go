package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	openedAt   = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	maintainer = provider.Person{ID: "1", Login: "mona"}
	stranger   = provider.Person{ID: "2", Login: "eve", Presumed: tracker.Outsider}
	agentLabel = provider.Named{ID: "1", Name: "agent"}
)

// labeledIssue returns the snapshot of an issue that has the label agent, and was last changed at an age.
func labeledIssue(t *testing.T, author provider.Person, body string, age time.Duration) *Change {
	t.Helper()
	d, err := NewSnapshot(provider.Issue{
		External: tracker.External{Provider: "gitea", ID: "1", Repo: "octo/hello", Number: 1}, Title: "One", Body: body,
		Labels: []provider.Named{agentLabel}, Author: author, CreatedAt: openedAt, UpdatedAt: openedAt.Add(age),
	})
	require.NoError(t, err)
	return d
}

// mergeAll applies changes as a board does, and returns the card and the events.
func mergeAll(t *testing.T, m Mapping, card *tracker.Card, changes []*Change) (_ *tracker.Card, events []*tracker.BoardEvent) {
	t.Helper()
	for _, d := range changes {
		next, event, err := Merge(m, d)(card.Clone(), openedAt.Add(time.Hour))
		require.NoError(t, err)
		if next != nil {
			card = next
			card.Rev++
		}
		if event != nil {
			event.CardRev = card.Rev
			events = append(events, event)
		}
	}
	return card, events
}

// Gitea's history lists no edits of the body, and a new card has no earlier body to compare.
func TestW15_AnIssueIsLabeledAndEditedBeforeItsFirstPoll(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done", Project: &trigger.HookFollow{}}
	const labeled = 5 * time.Second
	for lastChange, edited := range map[time.Duration]bool{labeled: false, labeled + time.Second: true} {
		now := labeledIssue(t, stranger, "text", lastChange)
		now.Asked = openedAt.Add(time.Minute)
		history := []provider.Action{{Kind: provider.Labeled, Value: agentLabel, By: maintainer, At: openedAt.Add(labeled), Seq: 1}}
		card, events := mergeAll(t, m, nil, Missed(m, nil, &Found{Now: now, Since: openedAt, History: history}))
		require.Equal(t, tracker.KindLabeled, events[1].Kind)
		require.Equal(t, edited, card.AuthorEdit.Follows(events[1]))
	}
}

// The webhook of a customer's second change overtakes that of the first.
func TestW15_WhatAnOutsidersWebhookRevealsIsTheirs(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done", Project: &trigger.HookFollow{}, Outsiders: provider.OutsiderRights{ChangeOthers: true}}
	opened := labeledIssue(t, maintainer, "text", 0)
	opened.Issue.Labels = []provider.Named{}
	card, _ := mergeAll(t, m, nil, Delivered("1", opened, []provider.Action{{Kind: provider.Opened, By: maintainer}}, false))
	require.Zero(t, card.TextAuthor())

	second := labeledIssue(t, maintainer, "another text", 10*time.Minute)
	second.Issue.Assignees = []provider.Named{{ID: "3", Name: "robo"}}
	card, events := mergeAll(t, m, card, Delivered("3", second, []provider.Action{{Kind: provider.Assigned, Value: second.Issue.Assignees[0], By: stranger}}, true))
	require.Equal(t, "eve", card.TextAuthor().Login)
	require.Len(t, events, 2)
	for _, e := range events {
		require.Equal(t, "eve", e.Account.Login, e.Kind)
	}
}
