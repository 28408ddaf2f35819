package tracker

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestW15_WhichEventsDecide(t *testing.T) {
	t.Parallel()
	mona := Actor{Kind: ActorHuman, ID: "mona"}
	pull := &Snapshot{External: &External{URL: "https://github.com/octo/hello/pull/2"}}
	onPull := &CommentText{Text: "/fix", URL: "https://github.com/octo/hello/pull/2#issuecomment-7"}
	for name, tc := range map[string]struct {
		event   BoardEvent
		decides bool
	}{
		"a person's move":               {BoardEvent{Kind: KindMoved, Actor: mona}, true},
		"an unknown person's move":      {BoardEvent{Kind: KindMoved, Actor: Actor{Kind: ActorHuman}}, false},
		"the author's label":            {BoardEvent{Kind: KindLabeled, Actor: mona, Account: Account{Login: "mona", Presumed: Trusted}}, false},
		"a question to triggerd":        {BoardEvent{Kind: KindCommented, Actor: mona, Comment: &CommentText{Text: "`/triggerd why`"}}, false},
		"a custom event's comment":      {BoardEvent{Kind: KindCommented, Actor: Actor{Kind: ActorHuman, ID: "U1", Via: "hook:slack"}, Comment: &CommentText{Text: "/fix"}}, false},
		"a comment on the card's own":   {BoardEvent{Kind: KindCommented, Actor: mona, Comment: onPull, After: pull}, true},
		"a comment on a linked request": {BoardEvent{Kind: KindCommented, Actor: mona, Comment: onPull, After: &Snapshot{}}, false},
	} {
		require.Equal(t, tc.decides, tc.event.Decides(), name)
	}
}

func TestApproveKeepsTheValidApprovalAndABoundedList(t *testing.T) {
	t.Parallel()
	editedAt := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	card := &Card{AuthorEdit: TextEdit{Rev: 2, At: editedAt}}
	require.True(t, card.Approve(Approval{Rev: 3, At: editedAt.Add(time.Second)}))
	require.False(t, card.Approve(Approval{Rev: 4, At: editedAt.Add(-time.Second)}), "a late webhook")
	for i := range 2 * approvalsMax {
		card.Approve(Approval{For: Setting{Label: strconv.Itoa(i)}, Rev: 5})
	}
	require.Len(t, card.Approvals, approvalsMax)
	require.True(t, card.Approved())
}

func TestUnassignRemovesEverySpellingOfAPerson(t *testing.T) {
	t.Parallel()
	card := &Card{Assignees: []string{"@mona", "copilot-swe-agent[bot]", "Copilot", "lisa"}}
	_, err := Edit{Unassign: []string{"Mona", "Copilot"}}.Apply(card)
	require.NoError(t, err)
	require.Equal(t, []string{"lisa"}, card.Assignees)
}
