package api

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// completeEffects returns rows as the API shows them, with what they don't store.
func (a *API) completeEffects(ctx context.Context, tenantID string, rows []*trigger.Effect) ([]Effect, error) {
	if err := ops.NameWaits(ctx, a.Store, tenantID, rows...); err != nil {
		return nil, err
	}
	effects := make([]Effect, len(rows))
	for i, row := range rows {
		if row.WaitsFor != nil && hidesAdvice(ctx, row.WaitsFor.Code) {
			row.WaitsFor.Next = ""
		}
		effects[i] = newEffect(row)
	}
	if err := a.markOverBudget(ctx, rows, effects); err != nil {
		return nil, err
	}
	if err := a.markCorrected(ctx, rows, effects); err != nil {
		return nil, err
	}
	return effects, a.noteUnfollowed(ctx, tenantID, effects)
}

// markOverBudget sets OverBudget in the new launches whose WaitsFor names another cause, such as a pause.
func (a *API) markOverBudget(ctx context.Context, rows []*trigger.Effect, effects []Effect) error {
	reached := make(map[string]bool) // by bot
	for i, row := range rows {
		isNew := row.State == trigger.StatePending && row.Attempts == 0 && !row.Begun()
		if !isNew || row.Job() != trigger.JobLaunch || effects[i].OverBudget {
			continue
		}
		if _, known := reached[row.BotID]; !known {
			bot, err := a.Store.Bots().Get(ctx, row.TenantID, row.BotID)
			if errors.Is(err, tracker.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			used, err := bot.BudgetUsed(ctx, a.Store, a.Store.Now())
			if err != nil {
				return err
			}
			reached[row.BotID] = bot.DailyBudget.ReachedBy(used)
		}
		effects[i].OverBudget = reached[row.BotID]
	}
	return nil
}

// noteUnfollowed adds a note to the work of each run whose pull request no connection follows. It is
// not stored, so that it ends when that changes.
func (a *API) noteUnfollowed(ctx context.Context, tenantID string, effects []Effect) error {
	var published []*Effect
	var cardIDs []string
	for i := range effects {
		if e := &effects[i]; e.CardID != "" && e.Run != nil && e.Run.Work != nil {
			if _, url := tracker.ParsePullURL(e.Run.URL); url != "" {
				published = append(published, e)
				cardIDs = append(cardIDs, e.CardID)
			}
		}
	}
	if len(published) == 0 {
		return nil
	}
	hooks, err := a.Store.Hooks().List(ctx, tenantID)
	if err != nil {
		return err
	}
	cards, err := board.ReadCards(ctx, a.Store, tenantID, cardIDs)
	if err != nil {
		return err
	}
	for _, e := range published {
		i := slices.IndexFunc(cards, func(c *tracker.Card) bool { return c.ID == e.CardID })
		if i < 0 {
			continue
		}
		if note := unfollowedNote(hooks, cards[i], e.Run.URL); note != "" {
			run, work := *e.Run, *e.Run.Work
			work.Notes = append(slices.Clip(work.Notes), note)
			run.Work = &work
			e.Run = &run
		}
	}
	return nil
}

// unfollowedNote says that no connection follows a pull request, and what to do; "" if one does.
func unfollowedNote(hooks []trigger.Hook, card *tracker.Card, reported string) string {
	repository, url := tracker.ParsePullURL(reported)
	if link := card.Link(url); link != nil && link.State != "" { // a tracker such as Linear relays it
		return ""
	}
	next := "Connect " + repository + " with `triggerd connect`."
	for i := range hooks {
		switch h := &hooks[i]; {
		case !h.IsOn(url) || !h.Owns(repository):
		case h.LinkPullRequests:
			return ""
		default:
			next = "Run `triggerd connections edit " + h.Name() + " --link-pull-requests`."
		}
	}
	return "No connection follows the pull request, so its merge fires no trigger. " + next
}
