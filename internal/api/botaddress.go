package api

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// addressTimeout limits how long one call resolves the names of bots' hosts.
const addressTimeout = time.Second

// addressWarnings returns a warning if this server may not call a bot.
func (a *API) addressWarnings(ctx context.Context, bot *trigger.Bot) []match.Warning {
	if a.CheckAddress == nil || !mayEditBot(ctx, bot) {
		return nil
	}
	switch err := a.CheckAddress(ctx, &bot.BotSpec); {
	case err == nil:
		return nil
	case bot.OfMembers():
		return []match.Warning{{Field: "url", Message: err.Error()}}
	default:
		return []match.Warning{{Field: "url", Message: "this server may not call the bot, because " + err.Error()}}
	}
}

func (a *API) warnOfAddress(ctx context.Context, bot *trigger.Bot, body *Bot) {
	ctx, cancel := context.WithTimeout(ctx, addressTimeout)
	defer cancel()
	body.Warnings = slices.Concat(body.Warnings, a.addressWarnings(ctx, bot))
}

// warnOfAddresses adds the warnings of the bots that a file creates or changes.
func (a *API) warnOfAddresses(ctx context.Context, changes []apply.Change) {
	ctx, cancel := context.WithTimeout(ctx, addressTimeout)
	defer cancel()
	for i := range changes {
		c := &changes[i]
		if bot, ok := c.After.(*trigger.Bot); ok && bot != nil && c.Action != apply.Unchanged {
			c.Warnings = append(c.Warnings, a.addressWarnings(ctx, bot)...)
		}
	}
}
