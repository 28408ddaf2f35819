package ops

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/service/writestate"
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
	// pull is nil for an issue.
	pull *writestate.Pull
}

// noteMove records an evaluated action's move, if it can change the state of the card's issue.
func (t *changeCount) noteMove(card *tracker.Card, action *trigger.CardAction) {
	board := t.boards[card.BoardID]
	if card.External == nil || board == nil || action.Move == "" {
		return
	}
	to, err := board.FindColumn("move", action.Move)
	if from := board.Column(card.ColumnID); err == nil && from != nil && from.ID != to.ID {
		pull := writestate.PullOf(card.Snapshot(), t.m.Subscription().On.Cards.NamesPulls())
		t.moves = append(t.moves, issueMove{card.External, board.ID, from, to, card.Upstream.Facts["state"].Value != "", pull})
	}
}

func (m issueMove) noun() string {
	if m.pull != nil {
		return "pull request"
	}
	return "issue"
}

// countedAs returns a clause such as "closes 2 issues" for each noun that has a count.
func countedAs(verb string, counts map[string]int) (parts []string) {
	for _, noun := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, verb+" "+wording.Plural(counts[noun], noun))
	}
	return parts
}

// stateChanges says how many issues and pull requests the counted moves close, and how many they reopen.
func (x *Explainer) stateChanges(ctx context.Context, t *changeCount) ([]string, error) {
	if len(t.moves) == 0 {
		return nil, nil
	}
	hooks, err := x.store.Hooks().List(ctx, t.m.Subscription().TenantID)
	hooks = slices.DeleteFunc(hooks, func(h trigger.Hook) bool { return !h.HasToken() || h.Writes.Moves == trigger.Off })
	closed := make(map[string]int)
	reopened := make(map[string]int)
	for _, m := range t.moves {
		switch i := slices.IndexFunc(hooks, func(h trigger.Hook) bool { return h.BoardID == m.boardID && h.Serves(m.issue) }); {
		case i < 0:
		case !m.closed && writestate.Closes(&hooks[i], m.pull, m.to):
			closed[m.noun()]++
		case m.closed && writestate.Reopens(&hooks[i], m.pull, m.from, m.to):
			reopened[m.noun()]++
		}
	}
	return slices.Concat(countedAs("closes", closed), countedAs("reopens", reopened)), err
}
