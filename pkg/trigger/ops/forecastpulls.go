package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// pullsPage is how many cards a forecast reads at once with their paths.
const pullsPage = 100

// incompleteLines say which cards a forecast can't count yet.
func (x *Explainer) incompleteLines(ctx context.Context, t *changeCount) ([]string, error) {
	lines := t.hooks.importLines()
	if !t.m.Subscription().ReadsFiles() {
		return lines, nil
	}
	unread, err := countUnreadPulls(ctx, x.store, t.m.WithBoards(t.boards))
	if unread > 0 {
		lines = append(lines, "incomplete: the changed paths of "+wording.Plural(unread, "pull request")+
			" are not known yet. A poll reads those of open pull requests once the trigger is enabled")
	}
	return lines, err
}

// countUnreadPulls counts the pull requests that may match, and whose paths have not been read.
func countUnreadPulls(ctx context.Context, store trigger.Store, m *match.Matcher) (unread int, _ error) {
	s := m.Subscription()
	params := tracker.CardListParams{TenantID: s.TenantID, BoardID: s.On.BoardID, Limit: pullsPage}
	for {
		page, err := store.CardList(ctx, params)
		if err != nil {
			return 0, err
		}
		var ids []string
		for i := range page.Cards {
			if card := &page.Cards[i]; card.External.IsPullRequest() && m.MayHold(card) {
				ids = append(ids, card.ID)
			}
		}
		if len(ids) > 0 {
			pulls, err := store.CardsGet(ctx, s.TenantID, ids) // a list has no paths
			if err != nil {
				return 0, err
			}
			unread += len(slices.DeleteFunc(pulls, func(card *tracker.Card) bool { return card.Files != nil }))
		}
		if params.After = page.Next; params.After == nil {
			return unread, nil
		}
	}
}

// pushLines complete the forecast of a trigger for pushes, whose past events say little.
func (x *Explainer) pushLines(ctx context.Context, t *changeCount) ([]string, error) {
	if !slices.Contains(t.m.Subscription().On.Kinds, tracker.KindPushed) {
		return nil, nil
	}
	incomplete, err := x.incompleteLines(ctx, t)
	if err != nil {
		return nil, err
	}
	runAll, err := x.runAllLine(ctx, t.m, &Matching{})
	return slices.Concat(runAll, incomplete, []string{"the log has only the pushes that happened while an enabled trigger named them"}), err
}
