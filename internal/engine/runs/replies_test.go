package runs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Each comment on a card reads its rows, and anybody may add a row with a long comment.
func TestRowsForReplies_LeavesOutRowsWithoutARun(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	stored := []trigger.Effect{
		{State: trigger.StateHeld, Reason: trigger.ReasonOutsider},
		{State: trigger.StateRunning},
		{State: trigger.StateDone, Outcome: trigger.OutcomeOutsiderIgnored},
		{State: trigger.StatePending, Generation: 1, Run: &trigger.Run{Replies: []trigger.Reply{{ID: "answer"}}}},
	}
	for i := range stored {
		row := &stored[i]
		row.TenantID = partialrows.Tenant
		row.ID = trigger.EffectID(trigger.EventID(row.TenantID, int64(i+1)), "fix")
		row.CardID = "card"
		row.Event.Comment = &tracker.CommentText{Text: strings.Repeat("x", tracker.CommentTextMaxBytes)}
	}
	_, err := store.EffectMaterialize(t.Context(), partialrows.Tenant, stored)
	require.NoError(t, err)

	e := &trigger.Event{TenantID: partialrows.Tenant, BoardEvent: tracker.BoardEvent{CardID: "card"}}
	found, err := New(Params{Store: store}).rowsForReplies(t.Context(), e)
	require.NoError(t, err)
	var ids []string
	for i := range found {
		ids = append(ids, found[i].ID)
	}
	require.Equal(t, []string{stored[3].ID, stored[1].ID}, ids)
	require.NotNil(t, found[0].Reply("answer"))
}
