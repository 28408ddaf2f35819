package inbound

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// An issue that gets a protecting label after that was renamed never had the old name, so its card loses no label, and
// guardLabels notices nothing. The only sign is a name that the latest comparison has not seen.

// checkNewLabels pauses the triggers whose protecting label has vanished, if an issue may have it by a new name.
func (c *Cards) checkNewLabels(ctx context.Context, hook *trigger.Hook, issue *provider.Issue) error {
	if len(issue.Labels) == 0 {
		return nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookComparisonID(hook.ID))
	if err != nil || state.Comparison == nil {
		return err
	}
	var unseen []string
	for _, label := range issue.Labels {
		if name := mirror.Clean(label.Name); !slices.Contains(state.Comparison.Labels, tracker.Fold(name)) {
			unseen = append(unseen, name)
		}
	}
	if len(unseen) == 0 {
		return nil
	}
	subs, err := c.Store.Subscriptions().List(ctx, hook.TenantID)
	if err != nil {
		return err
	}
	for label, exposed := range exposedByRenaming(subs, hook.BoardID, unseen) {
		vanished, err := c.hasJustVanished(ctx, hook, state.Comparison, &issue.External, label.name)
		if err != nil {
			return err
		}
		if !vanished {
			continue
		}
		if err := c.pauseAll(ctx, hook, exposed, label); err != nil {
			return err
		}
		if err := c.compareSoon(ctx, hook, label.name); err != nil {
			return err
		}
	}
	return nil
}

// exposedByRenaming returns the triggers that each label protects from, if one of some names can be its new name.
// A name that a trigger has in its conditions, such as that of its warning, can't.
func exposedByRenaming(subs []trigger.Subscription, boardID string, names []string) map[lostLabel][]trigger.Subscription {
	exposed := make(map[lostLabel][]trigger.Subscription)
	for i := range subs {
		s := &subs[i]
		named := slices.Concat(s.If.LabelsAll, s.If.LabelsAny, s.If.LabelsNone)
		if !slices.ContainsFunc(names, func(name string) bool { return !tracker.ContainsFold(named, name) }) {
			continue
		}
		for _, name := range s.If.LabelsNone {
			if label := (lostLabel{boardID: boardID, name: name}); label.protects(s) {
				exposed[label] = append(exposed[label], *s)
			}
		}
	}
	return exposed
}

// hasJustVanished reports whether an issue's repository has lost a label, and that has paused no trigger yet.
func (c *Cards) hasJustVanished(ctx context.Context, hook *trigger.Hook, last *trigger.HookComparison, issue *tracker.External, name string) (bool, error) {
	if slices.Contains(last.Vanished, tracker.Fold(name)) {
		return false, nil
	}
	// The comparison does not record which of several repositories has a label.
	onlyRepository := hook.Project == "" && len(hook.Repositories) == 1 && strings.EqualFold(hook.Repositories[0], issue.Repo)
	if !onlyRepository || !slices.Contains(last.Labels, tracker.Fold(name)) {
		if used, err := c.isLabelUsed(ctx, hook, issue.Repo, name); !used {
			return false, err
		}
	}
	return c.isLabelDeleted(ctx, hook, issue, name)
}

// isLabelUsed reports whether a card has a label from its open issue in a repository.
func (c *Cards) isLabelUsed(ctx context.Context, hook *trigger.Hook, repo, name string) (bool, error) {
	q := tracker.CardListParams{TenantID: hook.TenantID, BoardID: hook.BoardID, Label: name, Limit: tracker.CardScanMax}
	fromOpenIssue := func(card *tracker.Card) bool {
		return mirror.IsOpen(card) && tracker.ContainsFold(mirror.LabelNames(card), name)
	}
	for {
		page, err := c.Store.CardList(ctx, q)
		if err != nil {
			return false, err
		}
		var ids []string
		for i := range page.Cards {
			if issue := page.Cards[i].External; issue != nil && hook.Hosts(issue) && strings.EqualFold(issue.Repo, repo) {
				ids = append(ids, page.Cards[i].ID)
			}
		}
		cards, err := board.ReadCards(ctx, bytelimit.BareCards(c.Store), hook.TenantID, ids)
		if err != nil {
			return false, err
		}
		if used := slices.ContainsFunc(cards, fromOpenIssue); used || page.Next == nil {
			return used, nil
		}
		q.After = page.Next
	}
}
