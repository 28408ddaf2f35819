package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sentTo counts the last seven days' launches of a bot that reports no runs, and so has no other statistics.
type sentTo struct {
	Bot              string
	Accepted, Failed int
}

// sentToBots returns nothing for a live update, like workStats.
func (c *call) sentToBots() (sent []sentTo, err error) {
	if c.isFetch() {
		return nil, nil
	}
	bots, err := c.bots()
	if bots = slices.DeleteFunc(bots, func(b api.Bot) bool { return b.KnowsRuns() }); len(bots) == 0 {
		return nil, err
	}
	var health api.BotsHealth
	if _, err := c.api.Get(c.Context(), c.path("bot-health"), nil, &health); err != nil {
		return nil, err
	}
	for _, b := range bots {
		if i := slices.IndexFunc(health.Items, func(h ops.BotHealth) bool { return h.Bot == b.Name }); i >= 0 {
			sum := total(health.Items[i].Days)
			sent = append(sent, sentTo{b.Name, sum.Launches - sum.Failed, sum.Failed})
		}
	}
	return sent, nil
}
