package engine

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A row's Repository is a hint, by which a fetch skips the launches of other repositories. The tail
// sets it. It is missing in rows of older versions, and outdated after a trigger's edit or an issue's
// transfer. So each attempt checks it before the launch is handed out (W19, routing), and idle
// instances have it updated, for the rows that none of them would claim.

const (
	// rerouteEvery is the shortest time between two updates of a bot's rows.
	rerouteEvery = 5 * time.Second
	// rerouteRest is how many times longer than an update the pause after it is, up to rerouteRestMax. An
	// update may be slow only because the database was.
	rerouteRest    = 100
	rerouteRestMax = 2 * time.Minute
	// rerouteTimeout limits an update.
	rerouteTimeout = time.Minute
	// rerouteLanesMax is for how many bots the time of the next update is kept.
	rerouteLanesMax = 10_000
)

// repository returns the repository of the launch as it would be sent: with its stored body, or with a new one.
func (c *candidate) repository() string {
	stored := c.Row.Rendered
	if c.Row.ConsumeMarked && c.Row.Plan != nil {
		stored = c.Row.Plan.Body
	} else if len(WantedLabels(c.Row)) > 0 {
		stored = ""
	}
	var body trigger.LaunchBody
	if json.Unmarshal([]byte(stored), &body) != nil {
		return c.Matcher.Repository(withCurrentCard(c.Row.Event, c.Row, c.Card), c.Card)
	}
	var issue *tracker.External
	if body.Card != nil {
		issue = body.Card.External
	}
	return trigger.RepositoryOf(issue, body.Args[trigger.ArgRepository])
}

// checkRepository stores the row's actual repository. If the instance that fetches may not have the
// launch, it returns the evaluation that hands the row back, and otherwise nil.
func (c *candidate) checkRepository(ctx context.Context) *Evaluation {
	row, routing := c.Row, c.v.routing
	if routing.Candidates() == nil {
		return nil
	}
	wait := fetchPoll // if the store has ignored the routing, it will offer the row again
	if repository := c.repository(); repository != row.Repository {
		if err := c.v.Store.EffectUpdate(ctx, row.Fence(), trigger.RepositoryStep(repository)); err != nil {
			return &Evaluation{Err: rows.Lookup(err)}
		}
		row.Repository = repository
		wait = time.Millisecond
	}
	if routing.Selects(row) {
		return nil
	}
	return &Evaluation{Wait: wait}
}

// rerouteSoon updates the repositories of a bot's pending rows in the background, unless that was done lately.
func (w *EffectWorker) rerouteSoon(run *workerRun, bot *trigger.Bot) {
	lane := rows.Lane{TenantID: bot.TenantID, Name: trigger.LaneBot(bot.ID)}
	began, due := time.Now(), false
	w.rerouteAt.Update(lane, rerouteLanesMax, func(at time.Time) time.Time {
		if due = !began.Before(at); due {
			return began.Add(rerouteTimeout)
		}
		return at
	})
	if !due {
		return
	}
	w.background(func() {
		ctx, cancel := context.WithTimeout(run.loop, rerouteTimeout)
		defer cancel()
		if err := w.reroute(ctx, bot); err != nil && run.loop.Err() == nil {
			w.Logger.Warn().Err(err).Str("tenant", bot.TenantID).Str("bot", bot.ID).Msg("worker: the repositories of pending launches could not be updated; will retry")
		}
		rest := min(max(rerouteEvery, rerouteRest*time.Since(began)), rerouteRestMax)
		w.rerouteAt.Put(lane, time.Now().Add(rest), rerouteLanesMax)
	})
}

func (w *EffectWorker) reroute(ctx context.Context, bot *trigger.Bot) error {
	q := trigger.EffectQuery{
		TenantID: bot.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending, BotID: bot.ID}, Limit: rows.PageSize,
	}.Select(trigger.ViewWhole)
	for page, err := range rowscan.Pages(ctx, w.Outbox, q, nil) {
		if err != nil || len(page) == 0 {
			return err
		}
		page = slices.DeleteFunc(page, func(row trigger.Effect) bool { return !row.Job().ForBot() || row.Damaged != "" })
		v := w.Evaluator.forClaim(page)
		var changed rows.Groups[string]
		for i := range page {
			repository, err := v.repositoryOfListed(ctx, &page[i])
			if err != nil {
				return err
			}
			if repository != page[i].Repository {
				changed.Add(repository, &page[i])
			}
		}
		for repository, group := range changed.All() {
			if _, err := rows.UpdateAsRead(ctx, w.Outbox, group, trigger.RepositoryStep(repository)); err != nil {
				return err
			}
		}
	}
	return nil
}

// repositoryOfListed returns the repository of a row from a list. It returns "" if the card or the
// trigger is gone, so that any instance's attempt ends the row.
func (v *Evaluator) repositoryOfListed(ctx context.Context, row *trigger.Effect) (string, error) {
	sub, err := rows.Subscription(ctx, v.Config.Subscriptions(), row)
	if err != nil || sub == nil {
		return "", err
	}
	c := &candidate{v: v, Candidate: rows.Candidate{Row: row, Sub: sub, Matcher: v.matcher(sub)}}
	if gone, err := c.checkCard(ctx); gone != nil || err != nil {
		return "", err
	}
	if repository := c.repository(); repository == row.Repository || row.ClaimedAt.IsZero() {
		return repository, nil
	}
	if c.Row, err = v.Store.EffectGet(ctx, row.TenantID, row.ID); err != nil { // lists have no bodies
		return "", err
	}
	return c.repository(), nil
}
