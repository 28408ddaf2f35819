package ops

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// foreseeURL sets the row's failure if it may not use the bot, or can't fill in the bot's URL. bot may be nil.
func (f *forecast) foreseeURL(r *fired, bot *trigger.Bot) {
	if err := cmp.Or(memberFault(r.sub, bot), urlFault(r.Matcher, bot, r.row, f.card)); err != nil {
		r.fail(err)
	}
}

// foreseeURLs marks the verdicts for whose launches the bot's URL can't be filled in. bot may be nil.
func (x *Explainer) foreseeURLs(ctx context.Context, m *match.Matcher, bot *trigger.Bot, verdicts []DryRunVerdict) error {
	if !fillsURL(m.Subscription(), bot) {
		return nil
	}
	for i := range verdicts {
		v := &verdicts[i]
		if v.event == nil || v.LoopCut {
			continue
		}
		var card *tracker.Card
		if v.event.After != nil {
			stored, err := tracker.CardGet(ctx, x.store, bot.TenantID, v.CardID)
			if ignoreNotFound(err) != nil {
				return err
			}
			if err != nil { // the values of a deleted card are unknown
				continue
			}
			card = withChange(stored, &v.event.BoardEvent)
		}
		if err := urlFault(m, bot, &trigger.Effect{Event: *v.event}, card); err != nil {
			v.Failure = err.Error()
			v.Summary += " But the launch would fail: " + v.Failure + "."
		}
	}
	return nil
}

// fillsURL reports whether single cards or events may supply a part of the bot's URL.
func fillsURL(s *trigger.Subscription, bot *trigger.Bot) bool {
	return bot != nil && bot.HasOwnRequestLine() && s.Launches() && s.Type() != ruletype.Digest
}

// urlFault returns an error if the bot's URL can't be filled in for a row. bot and card may be nil.
func urlFault(m *match.Matcher, bot *trigger.Bot, row *trigger.Effect, card *tracker.Card) error {
	if !fillsURL(m.Subscription(), bot) {
		return nil
	}
	event := new(*row.EventFor(m.Subscription(), card))
	event.PagesURL = "/" // it only matters that card.url is not empty
	if card != nil && event.After != nil {
		card = card.Clone()
		card.Title = event.After.Title
	}
	args, err := m.LaunchArgs(event, card)
	if err != nil {
		return err
	}
	launch := &match.Launch{Event: event, Card: card, Args: args, Key: cmp.Or(row.IdempotencyKey(), "key"), ReportURL: trigger.ReportPath}
	_, err = match.BudgetedBot(&trigger.Bot{BotSpec: trigger.BotSpec{Kind: bot.Kind, URL: bot.URL}}).URLValues(launch, nil)
	return err
}

// memberFault returns an error if the trigger may not launch its bot, which may be nil.
func memberFault(s *trigger.Subscription, bot *trigger.Bot) error {
	if bot == nil || s.Do != nil {
		return nil
	}
	return member.CheckBot(s.ByMember, bot)
}
