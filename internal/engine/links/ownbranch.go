package links

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unfinished has the states of a launch that may still report a pull request.
var unfinished = []trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateFailed}

// reportOwnBranch marks a pull request as reported if it was opened from the branch of an unfinished launch, and returns
// the current card. A review or a failed check can arrive before the run's report, and fires only once (W23, rounds).
func (l Links) reportOwnBranch(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest) (*tracker.Card, error) {
	trusted := pr.Author.Presumed != tracker.Outsider // anybody can give a fork's branch that name
	if !trusted || pr.Feedback.Branch == "" || !card.IsOtherPull(pr.URL) {
		return card, nil
	}
	q := trigger.EffectQuery{TenantID: card.TenantID, CardIDs: []string{card.ID}, States: unfinished, Newest: true, Limit: rows.RecentMax}
	launches, err := l.Store.EffectList(ctx, q.Select(trigger.ViewWhole))
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(launches, func(row trigger.Effect) bool {
		return slices.Contains(unfinished, row.State) && hasOpened(&row, pr.Feedback) // a store may ignore States
	})
	if i < 0 {
		return card, nil
	}
	changed, err := l.reportLink(ctx, &launches[i], pr.URL)
	return cmp.Or(changed.Card, card), err
}

// hasOpened reports whether a pull request has a launch's branch, and is not older than that launch.
func hasOpened(row *trigger.Effect, f *tracker.PullFeedback) bool {
	work := row.LatestRun().Work
	isOlder := f.OpenedAt.Before(row.CreatedAt.Truncate(time.Second)) // forges give whole seconds
	return work != nil && work.Branch == f.Branch && !isOlder
}
