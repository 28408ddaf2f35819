package web

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sentTo counts the last seven days' launches of a bot that reports no runs, and so has no other statistics.
type sentTo struct {
	Bot              string
	Accepted, Failed int
	// CountedFrom is set if the week had too many launches to count them all.
	CountedFrom *time.Time
}

// sentToBots returns the weeks of the bots that the visitor's pages list.
func (c *call) sentToBots(weeks []ops.BotWeek) (sent []sentTo, err error) {
	if len(weeks) == 0 {
		return nil, nil
	}
	bots, err := c.bots()
	for _, week := range weeks {
		if slices.ContainsFunc(bots, func(b api.Bot) bool { return b.Name == week.Bot }) {
			sent = append(sent, sentTo{week.Bot, week.Launches - week.Failed, week.Failed, week.CountedFrom})
		}
	}
	return sent, err
}
