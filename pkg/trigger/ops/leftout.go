package ops

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// launchCheck finds the effects that would not be launched if their event came now, because their
// subscription or their card has changed.
type launchCheck struct {
	dl       *DeadLetters
	tenantID string
	// matching is BulkParams.Matching. Without it, only obsolete rows are left out.
	matching bool
	// matchers has the subscriptions that were read, by id; nil if one was deleted.
	matchers map[string]*match.Matcher
	// bots is nil until the tenant's bots were read.
	bots []trigger.Bot
	// boards give columns their names.
	boards map[string]*tracker.Board
	names  tracker.NameSource
}

// leftOutCards is how many cards are read with one query. They come with their texts.
const leftOutCards = 100

// leftOut returns those of the rows that would not launch, by id.
func (c *launchCheck) leftOut(ctx context.Context, rows []trigger.Effect) (map[string]trigger.BulkLeftOut, error) {
	out := make(map[string]trigger.BulkLeftOut)
	for ; len(rows) > 0; rows = rows[min(len(rows), leftOutCards):] {
		page := rows[:min(len(rows), leftOutCards)]
		cards, err := c.cards(ctx, page)
		if err != nil {
			return nil, err
		}
		for i := range page {
			row := &page[i]
			if !row.Job().ForBot() || row.Feed { // a feed also sends finished cards
				continue
			}
			why := trigger.BulkLeftOut{ID: row.ID, CardID: row.CardID, Card: row.Event.Card, Title: row.Title()}
			m, err := c.matcher(ctx, row.SubscriptionID)
			if err != nil {
				return nil, err
			}
			isMessage, err := c.isMessage(ctx, row, m)
			if err != nil {
				return nil, err
			}
			card := cards[row.CardID]
			if isMessage {
				card = nil
			}
			if c.obsolete(row, card, &why) {
				out[row.ID] = why
				continue
			}
			if !c.matching {
				continue
			}
			if needsSnapshots(row, m, card) {
				if row, err = c.dl.Outbox.EffectGet(ctx, c.tenantID, row.ID); err != nil {
					return nil, err
				}
			}
			if c.refuses(row, m, card, isMessage, &why) {
				out[row.ID] = why
			}
		}
	}
	return out, nil
}

// madeGood returns the failed rows that a later run has made good, by id. It reads nothing.
func (c *launchCheck) madeGood(rows []trigger.Effect) map[string]trigger.BulkLeftOut {
	out := make(map[string]trigger.BulkLeftOut)
	for i := range rows {
		row := &rows[i]
		why := trigger.BulkLeftOut{ID: row.ID, CardID: row.CardID, Card: row.Event.Card, Title: row.Title()}
		if c.obsolete(row, nil, &why) {
			out[row.ID] = why
		}
	}
	return out
}

// obsolete reports whether a failed row was made good, or its card was finished after its event, and
// says which. card may be nil.
func (c *launchCheck) obsolete(row *trigger.Effect, card *tracker.Card, why *trigger.BulkLeftOut) bool {
	switch {
	case row.State != trigger.StateFailed:
	case !row.NeedsRetry():
		why.Outcome = trigger.OutcomeSuperseded
		why.Why = wording.MadeGood
	case card != nil && finishedAfter(c.boards[card.BoardID], card, row.Event.At):
		why.Outcome = trigger.OutcomeNoLongerMatches
		why.Why = wording.Finished
	}
	return why.Outcome != ""
}

// finishedAfter reports whether a card has entered its terminal column, or has got a terminal label, after a time.
func finishedAfter(on *tracker.Board, card *tracker.Card, at time.Time) bool {
	if on.IsTerminal(card.ColumnID) {
		return card.ColumnBy.At.After(at)
	}
	return slices.ContainsFunc(on.TerminalLabels(card.Labels), func(label string) bool {
		return card.Labeling(label, card.Snapshot().LabelRev(label)).At.After(at)
	})
}

// needsSnapshots reports whether Matcher.StillHolds reads the snapshots of the row's event, which a
// listed row lacks.
func needsSnapshots(row *trigger.Effect, m *match.Matcher, card *tracker.Card) bool {
	if m == nil || card == nil {
		return false
	}
	return row.ConsumeMarked || exprtext.ReadsAny(m.Subscription().When, "event.before") ||
		slices.ContainsFunc(card.Labelings, func(l tracker.Labeling) bool { return l.UsedBy != "" })
}

// cards returns the cards of the rows, by id.
func (c *launchCheck) cards(ctx context.Context, rows []trigger.Effect) (map[string]*tracker.Card, error) {
	var ids []string
	byID := make(map[string]*tracker.Card)
	for i := range rows {
		if id := rows[i].CardID; id != "" {
			if _, seen := byID[id]; !seen {
				ids, byID[id] = append(ids, id), nil
			}
		}
	}
	if len(ids) == 0 {
		return byID, nil
	}
	cards, err := c.dl.Board.Cards.CardsGet(ctx, c.tenantID, ids)
	for _, card := range cards {
		if !card.Deleted {
			byID[card.ID] = card
		}
	}
	return byID, err
}

// isMessage reports whether no change of its card ends a row. m is nil if the row's subscription was deleted.
func (c *launchCheck) isMessage(ctx context.Context, row *trigger.Effect, m *match.Matcher) (_ bool, err error) {
	if m == nil || row.Timer != "" || len(row.Consume) > 0 {
		return false, nil
	}
	if c.bots == nil {
		if c.bots, err = c.dl.Store.Bots().List(ctx, c.tenantID); err != nil {
			return false, err
		}
	}
	sub := m.Subscription()
	i := slices.IndexFunc(c.bots, func(bot trigger.Bot) bool { return bot.ID == sub.BotID })
	return i >= 0 && sub.SendsMessages(&c.bots[i]) && sub.LeavePolicy() == trigger.LeaveKeep, nil
}

func (c *launchCheck) matcher(ctx context.Context, id string) (*match.Matcher, error) {
	if m, ok := c.matchers[id]; ok {
		return m, nil
	}
	sub, err := c.dl.Store.Subscriptions().Get(ctx, c.tenantID, id)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	var m *match.Matcher
	if err == nil {
		m = c.dl.matchers.Of(sub).WithBoards(c.boards)
	}
	c.matchers[id] = m
	return m, nil
}

// refuses reports whether the row would not launch, and says why. m is nil if the subscription was
// deleted, and card if there is none.
func (c *launchCheck) refuses(row *trigger.Effect, m *match.Matcher, card *tracker.Card, isMessage bool, why *trigger.BulkLeftOut) bool {
	var sub *trigger.Subscription
	if m != nil {
		sub = m.Subscription()
	}
	// Without its trigger, a failed launch is held by the decision, so that a release can send it (W37).
	becomesHeld := row.State == trigger.StateFailed && (sub == nil || sub.Disabled)
	if fate := row.Fate(sub); !becomesHeld && (fate.State == trigger.StateDone || fate.State == trigger.StateHeld) {
		why.Outcome, why.Reason = fate.Outcome, fate.Reason
		return true
	}
	switch {
	case isMessage || row.CardID == "" || row.Event.Kind == tracker.KindDeleted:
		return false
	case card == nil:
		why.Outcome = trigger.OutcomeCardGone
		return true
	case row.LaunchAnyway || row.Event.Fires != "" || m == nil:
		return false
	}
	holds, now, err := m.StillHolds(row, card)
	if holds || err != nil { // the launch will show the error
		return false
	}
	why.Outcome = trigger.OutcomeNoLongerMatches
	e := row.Event
	e.Before, e.After = nil, now
	e.Earlier = nil
	e.Body = card.BodyForEvent()
	e.Names = c.names
	v := m.WithFiles(card).VerdictOn(c.boards, &e)
	if i := slices.IndexFunc(v.Unmet(), match.Condition.OfCard); i >= 0 {
		why.Why = v.Unmet()[i].Short
	}
	return true
}
