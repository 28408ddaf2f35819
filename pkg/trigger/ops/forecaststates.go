package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issueMove is the move of an issue's card that a forecast has counted.
type issueMove struct {
	issue    *tracker.External
	boardID  string
	from, to *tracker.Column
	closed   bool
}

// noteMove records an evaluated action's move, if it can change the state of the card's issue.
func (t *changeCount) noteMove(card *tracker.Card, action *trigger.CardAction) {
	board := t.boards[card.BoardID]
	isIssue := card.External != nil && !card.External.PullRequest
	if !isIssue || board == nil || action.Move == "" {
		return
	}
	to, err := board.FindColumn("move", action.Move)
	if from := board.Column(card.ColumnID); err == nil && from != nil && from.ID != to.ID {
		t.moves = append(t.moves, issueMove{card.External, board.ID, from, to, card.Upstream.Facts["state"].Value != ""})
	}
}

// closes and reopens report what a connection makes of the move. With a status for each column, as on Linear, any
// terminal column closes the issue. On a GitHub project, another status leaves a completed issue closed.
func (m issueMove) closes(hook *trigger.Hook) bool {
	byStatus := m.issue.Key != "" && m.to.Terminal
	return !m.closed && (byStatus || m.to.ID == hook.Columns.Closed || m.to.ID == hook.Columns.NotPlanned)
}

func (m issueMove) reopens(hook *trigger.Hook) bool {
	toOpen := !m.to.Terminal && m.to.ID != hook.Columns.Closed
	return m.closed && toOpen && (hook.Project == "" || m.from.ID == hook.Columns.NotPlanned)
}

// stateChanges says how many issues the counted moves close, and how many they reopen.
func (x *Explainer) stateChanges(ctx context.Context, t *changeCount) (parts []string, _ error) {
	if len(t.moves) == 0 {
		return nil, nil
	}
	hooks, err := x.store.Hooks().List(ctx, t.m.Subscription().TenantID)
	hooks = slices.DeleteFunc(hooks, func(h trigger.Hook) bool { return !h.HasToken() || h.Writes.Moves == trigger.Off })
	var closed, reopened int
	for _, m := range t.moves {
		switch i := slices.IndexFunc(hooks, func(h trigger.Hook) bool { return h.BoardID == m.boardID && h.Serves(m.issue) }); {
		case i < 0:
		case m.closes(&hooks[i]):
			closed++
		case m.reopens(&hooks[i]):
			reopened++
		}
	}
	if closed > 0 {
		parts = append(parts, "closes "+wording.Plural(closed, "issue"))
	}
	if reopened > 0 {
		parts = append(parts, "reopens "+wording.Plural(reopened, "issue"))
	}
	return parts, err
}
