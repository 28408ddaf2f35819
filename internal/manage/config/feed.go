package config

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkFeed rejects a second enabled feed, and a feed whose bot can't take one.
func (r *References) checkFeed(s *trigger.Subscription) error {
	if !s.Feed || s.Disabled {
		return nil
	}
	for _, other := range r.enabledFeeds() {
		if other.Name() != s.Name() {
			return tracker.Fieldf("feed", "a tenant has at most one feed: first disable or delete the trigger %s", other.Name())
		}
	}
	if bot := r.Bots[tracker.NameOf(s.BotID)]; bot != nil {
		if field, rule := unfitForFeed(&bot.BotSpec); field != "" {
			return tracker.Fieldf("bot", "%s: choose another bot, or change the field %s of %s", rule, field, bot.Name())
		}
	}
	return nil
}

// checkFeedsBot rejects an edit after which a feed's bot could no longer take the feed.
func (r *References) checkFeedsBot(bot *trigger.Bot) error {
	field, rule := unfitForFeed(&bot.BotSpec)
	if field == "" || bot.Revision == 0 { // no trigger names a new bot
		return nil
	}
	for _, feed := range r.enabledFeeds() {
		if feed.BotID == bot.ID {
			return tracker.Fieldf(field, "%s: first give the feed %s another bot", rule, feed.Name())
		}
	}
	return nil
}

func (r *References) enabledFeeds() (feeds []*trigger.Subscription) {
	for _, s := range r.subscriptions() {
		if s.Feed && !s.Disabled {
			feeds = append(feeds, s)
		}
	}
	return feeds
}

// unfitForFeed returns the field of a bot that would omit a card's state, or hold a launch; "" if there is none.
func unfitForFeed(bot *trigger.BotSpec) (field, rule string) {
	switch {
	case bot.KindOf() != trigger.BotHTTP:
		return "kind", "a feed needs an HTTP or Go bot"
	case bot.Body != "":
		return "body", "a feed's bot needs the default body, which has the card's state"
	case bot.Reports:
		return "reports", "a feed's bot has no runs to report"
	case bot.Unsafe():
		return "replay", "a feed's bot must accept a repeated launch"
	}
	return "", ""
}
