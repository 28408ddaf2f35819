package follow

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An issue has one card, on the board of the hook that first followed it. If that hook is gone, or has
// another board now, the next hook that follows the issue takes the card to its own board.

// otherHook returns the tenant's first other hook with a property; nil if there is none.
func (t *turn) otherHook(ctx context.Context, is func(h *trigger.Hook) bool) (*trigger.Hook, error) {
	if t.tenantHooks == nil {
		all, err := t.Store.Hooks().List(ctx, t.Hook.TenantID)
		if err != nil {
			return nil, &poll.StoreError{Err: err}
		}
		t.tenantHooks = all
	}
	for i := range t.tenantHooks {
		if h := &t.tenantHooks[i]; h.ID != t.Hook.ID && is(h) {
			return h, nil
		}
	}
	return nil, nil //nolint:nilnil // as documented
}

// bring moves the cards of issues to the hook's board, unless another hook keeps them on its own. cards has
// them by id, and then as they are on that board.
func (t *turn) bring(ctx context.Context, found []*githubsync.Found, cards map[string]*tracker.Card) error {
	var ids []string
	for _, f := range found {
		id, r := f.CardID(t.Hook.TenantID), t.repository(f.Repository.ID)
		card := cards[id]
		if live(card) == nil || card.External == nil || card.BoardID == t.Hook.BoardID || r == nil || !r.listed && t.items[r.ID][f.Number()] == nil || slices.Contains(ids, id) {
			continue
		}
		keeps := func(h *trigger.Hook) bool { return h.BoardID == card.BoardID && h.Serves(card.External) }
		other, err := t.otherHook(ctx, keeps)
		if err != nil {
			return err
		}
		if other == nil {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	changed, err := t.Board.ChangeMany(ctx, t.Hook.TenantID, ids, githubsync.Bring(githubsync.NewMapping(t.Hook, t.HookFollow)))
	if err != nil {
		return &poll.StoreError{Err: err}
	}
	for _, c := range changed {
		if c.Err != nil {
			return &poll.StoreError{Err: c.Err}
		}
		cards[c.CardID] = c.Card
	}
	return nil
}

// countElsewhere counts an issue on the project whose card another hook keeps on its board.
func (t *turn) countElsewhere(card *tracker.Card) {
	if card.BoardID != t.Hook.BoardID {
		if t.elsewhere == nil {
			t.elsewhere = make(map[string]int)
		}
		t.elsewhere[card.BoardID]++
	}
}

// noteElsewhere records as a problem that issues on the project have their cards on other boards.
func (t *turn) noteElsewhere(ctx context.Context) error {
	for _, board := range slices.Sorted(maps.Keys(t.elsewhere)) {
		other, err := t.otherHook(ctx, func(h *trigger.Hook) bool { return h.BoardID == board })
		if err != nil {
			return err
		}
		if other == nil {
			continue // the cards come when the items are read again
		}
		text := fmt.Sprintf("%d issues of the project are", t.elsewhere[board])
		if t.elsewhere[board] == 1 {
			text = "1 issue of the project is"
		}
		text += fmt.Sprintf(" on the board %s, because the connection %s follows ", tracker.NameOf(board), other.Name())
		if other.Project == t.Hook.Project {
			text += "the same project: delete one of the two connections"
		} else {
			text += fmt.Sprintf("the repository. To have the project there, run triggerd github connect %s --board %s, and delete the connection %s",
				t.Hook.Project, tracker.NameOf(board), t.Hook.Name())
		}
		t.Problems = append(t.Problems, text)
	}
	return nil
}
