package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// pullsPage is how many cards a forecast reads at once with their paths.
const pullsPage = 100

// incompleteLines say which cards a forecast can't count yet.
func (x *Explainer) incompleteLines(ctx context.Context, t *changeCount) ([]string, error) {
	var gaps plan.Gaps
	t.hooks.AddGaps(&gaps, t.m.Subscription())
	err := addUnreadPulls(ctx, x.store, t.m.WithBoards(t.boards), &gaps)
	return gaps.Lines(), err
}

// addUnreadPulls counts the pull requests that may match, and lack fields that the trigger reads.
func addUnreadPulls(ctx context.Context, store trigger.Store, m *match.Matcher, gaps *plan.Gaps) error {
	s := m.Subscription()
	needs := plan.NeedsOf(s)
	if !needs.ReadsPulls() {
		return nil
	}
	params := tracker.CardListParams{TenantID: s.TenantID, BoardID: s.On.BoardID, Limit: pullsPage}
	for {
		page, err := store.CardList(ctx, params)
		if err != nil {
			return err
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
				return err
			}
			for _, card := range pulls {
				if reason := needs.Lacking(card); reason != "" {
					gaps.Add(reason, "", 1)
				}
			}
		}
		if params.After = page.Next; params.After == nil {
			return nil
		}
	}
}

// unloggedLines name the trigger's events that the log has only while a trigger asks for them.
func unloggedLines(s *trigger.Subscription) (lines []string) {
	has := func(kinds ...tracker.Kind) bool {
		return slices.ContainsFunc(s.On.Kinds, func(k tracker.Kind) bool { return slices.Contains(kinds, k) })
	}
	add := func(events string) {
		lines = append(lines, "incomplete: the log has only the "+events+" that happened while an enabled trigger named them")
	}
	if has(tracker.KindPushed) {
		add("pushes")
	}
	if has(tracker.KindPullLinked) {
		add("links to pull requests")
	}
	if s.On.Cards.NamesPulls() && has(tracker.KindApproved, tracker.KindChangesRequested, tracker.KindReviewed, tracker.KindPullClosed, tracker.KindMerged) {
		add("reviews, closings and merges of pull requests")
	}
	return lines
}
