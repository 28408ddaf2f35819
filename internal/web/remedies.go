package web

import (
	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// remedy returns the link to the page on which a person can end a launch's wait; nil if there is none.
func (c *call) remedy(code string, e *api.Effect) *fix {
	link := func(text string, path ...string) *fix {
		if path[len(path)-1] == "" {
			return nil
		}
		return &fix{Text: text, To: c.to(path...), Link: true}
	}
	remedy := waitcause.Of(code).Remedy
	if c.isMember() && (remedy == waitcause.AtOverview || remedy == waitcause.AtConnections) {
		return nil
	}
	if c.isMember() && remedy == waitcause.AtBotSettings { // the bot's page knows whose it is
		remedy = waitcause.AtBot
	}
	switch remedy {
	case waitcause.AtOverview:
		return link("Open the overview", "overview")
	case waitcause.AtBot:
		return link("Open "+c.called().BotMention(e.Bot), "bots", e.Bot)
	case waitcause.AtBotSettings:
		return link("Edit "+c.called().BotMention(e.Bot), "bots", e.Bot, "edit")
	case waitcause.AtTrigger:
		return link("Open the trigger", "triggers", e.Subscription)
	case waitcause.AtCard:
		return link("Open the card", "cards", e.CardID)
	case waitcause.AtEarlierLaunch:
		return link("Open the earlier "+c.launchNoun(), "runs", trigger.ShortID(e.Behind))
	case waitcause.AtConnections:
		return link("Connect a tracker", "connect")
	}
	return nil
}

// AwaitsRetry reports whether resuming the bot would close its circuit breaker, or retry its launches early.
func (b *botRow) AwaitsRetry() bool {
	return b.Health.NextTry != nil && b.Health.State != ops.BotPaused
}

// launchNoun returns what the visitor calls a launch.
func (c *call) launchNoun() string {
	if c.isMember() {
		return "request"
	}
	return "launch"
}
