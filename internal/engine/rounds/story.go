package rounds

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// storyLaunchesMax is how many of a card's launches contribute to its story.
const storyLaunchesMax = 30

// AddStory adds what the card's runs have done to the body of a launch. A bot that may not read the card
// learns only its branch and pull request from other bots' runs.
func AddStory(ctx context.Context, outbox trigger.EffectOutbox, body *trigger.LaunchBody, row *trigger.Effect, bot *trigger.Bot, card *tracker.Card, comments []tracker.Comment) error {
	launches, err := launchesWithRuns(ctx, outbox, row, card)
	if err != nil {
		return rows.Lookup(err)
	}
	body.Card.Branch, body.Card.PullRequest = latestWork(launches)
	if !bot.Allows(trigger.RightRead) {
		launches = slices.DeleteFunc(launches, func(l trigger.Effect) bool { return l.BotID != bot.ID })
	}
	body.Event.Story = trigger.NewStory(row, card, comments, launches)
	return nil
}

// launchesWithRuns returns the row and the card's latest other rows that have had a run, by when their state
// last changed. It reads no texts of the remaining rows, which outsiders can add.
func launchesWithRuns(ctx context.Context, outbox trigger.EffectOutbox, row *trigger.Effect, card *tracker.Card) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{card.ID}, Newest: true, Limit: rows.RecentMax}
	recent, err := outbox.EffectList(ctx, q.Select(trigger.ViewStatus))
	var ids []string
	for i := range recent {
		if recent[i].Run != nil && recent[i].ID != row.ID && len(ids) < storyLaunchesMax {
			ids = append(ids, recent[i].ID)
		}
	}
	var launches []trigger.Effect
	if len(ids) > 0 {
		launches, err = outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, IDs: ids}.Select(trigger.ViewWhole))
	}
	launches = slices.DeleteFunc(append(launches, *row), func(l trigger.Effect) bool { return l.Run == nil || rows.CardRecreated(&l, card) })
	slices.SortStableFunc(launches, func(a, b trigger.Effect) int { return a.AskedAt().Compare(b.AskedAt()) })
	return launches, err
}

// latestWork returns the latest branch and pull request that the launches have reported. A branch without
// work, such as a reviewer's, does not replace one that has some.
func latestWork(launches []trigger.Effect) (branch, pullRequest string) {
	var hasWork bool
	for i := range launches {
		run := launches[i].Run
		var reported string
		for _, step := range append(slices.Clone(run.Steps), trigger.RunStep{URL: run.URL}) {
			if _, url := tracker.ParsePullURL(step.URL); url != "" {
				reported = url
				pullRequest = url
			}
		}
		if run.Work == nil || run.Work.Branch == "" {
			continue
		}
		if works := run.Work.Commits > 0 || reported != ""; works || !hasWork {
			branch = run.Work.Branch
			hasWork = works
		}
	}
	return branch, pullRequest
}
