package ops

import (
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// foreseeURL sets the row's failure if the bot's URL can't be filled in for it. bot may be nil.
func (f *forecast) foreseeURL(r *fired, bot *trigger.Bot) {
	if bot == nil || !bot.HasOwnRequestLine() || !r.sub.Launches() {
		return
	}
	event := new(*r.row.EventFor(r.sub, f.card))
	event.PagesURL = "/" // it only matters that card.url is not empty
	card := f.card.Clone()
	card.Title = event.After.Title
	args, err := r.LaunchArgs(event, card)
	if err == nil {
		launch := &match.Launch{Event: event, Card: card, Args: args, Key: r.row.IdempotencyKey(), ReportURL: trigger.ReportPath}
		_, err = match.StoredBot(&trigger.BotSpec{URL: bot.URL}).URLValues(launch, nil)
	}
	if err != nil {
		r.fail(err)
	}
}
