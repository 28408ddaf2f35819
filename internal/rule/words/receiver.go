package words

import (
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Receiver is a bot as members know it: a Slack channel, a webhook, or an action of their application.
type Receiver struct {
	// Name stands in a list or a menu: "Slack", "team news", "Webhook 2" or "Archive the card".
	Name string

	// mention stands in a sentence, and deed says that a trigger launches the bot.
	mention, deed Phrase
}

// Mention returns what a sentence calls the bot: "the webhook “zapier”", or "Slack channel 2".
func (r Receiver) Mention() string { return r.mention.String() }

// Does says what a trigger does with the bot: "notify Slack".
func (r Receiver) Does() string {
	if len(r.deed) == 1 && r.deed[0].Style == Name { // the title of an action
		return "run " + r.Mention()
	}
	return r.deed.String()
}

// ReceiverOf returns what members call the bot with a name or an id. bot is nil if it was deleted.
func ReceiverOf(id string, bot *trigger.Bot) Receiver {
	if bot == nil {
		return deleted(id)
	}
	isChannel := bot.KindOf() == trigger.BotSlack
	name := bot.Name()
	if bot.OfMembers() {
		name = display.Unprefixed(name)
	}
	name = strings.ReplaceAll(name, "-", " ")
	switch {
	case bot.Title != "" && bot.OfMembers() && isChannel:
		return namedChannel(display.Clean(bot.Title))
	case bot.Title != "" && bot.OfMembers():
		return namedWebhook(display.Clean(bot.Title))
	case bot.Title != "":
		return action(bot.Title)
	case isChannel && (bot.OfMembers() || bot.ForMembers):
		return channel(name)
	case isChannel:
		return channel("slack")
	case bot.OfMembers():
		return webhook(name)
	case bot.ForMembers:
		return action(wording.Capital(name))
	}
	return Receiver{"The application", plain("the application"), plain("notify the application")}
}

// deleted has only the bot's name to go by. To its members, a Slack channel is a webhook's address too.
func deleted(id string) Receiver {
	if strings.HasPrefix(tracker.NameOf(id), display.MemberPrefix) {
		const text = "a deleted webhook"
		return Receiver{text, plain(text), plain("call " + text)}
	}
	const text = "a removed action"
	return Receiver{text, plain(text), plain("run " + text)}
}

func namedChannel(name string) Receiver {
	return Receiver{name, plain("the Slack channel “" + name + "”"), say("notify {} on Slack", strong(name))}
}

func namedWebhook(name string) Receiver {
	return Receiver{name, plain("the webhook “" + name + "”"), say("call the webhook {}", strong(name))}
}

func action(title string) Receiver {
	return Receiver{title, plain("“" + title + "”"), strong(title)}
}

func channel(name string) Receiver {
	number, isGenerated := numberAfter("slack", name)
	switch {
	case !isGenerated:
		return namedChannel(name)
	case number == "":
		name = "Slack"
	default:
		name = "Slack channel" + number
	}
	return Receiver{name, strong(name), say("notify {}", strong(name))}
}

func webhook(name string) Receiver {
	number, isGenerated := numberAfter("webhook", name)
	switch {
	case !isGenerated:
		return namedWebhook(name)
	case number == "":
		return Receiver{"Webhook", plain("the webhook"), say("call the {}", strong("webhook"))}
	}
	return Receiver{"Webhook" + number, plain(name), say("call {}", strong(name))}
}

// numberAfter reports whether a name is one that the editor generates: a word, which a number may follow.
// The number has its leading space.
func numberAfter(word, name string) (number string, isGenerated bool) {
	number, hasWord := strings.CutPrefix(name, word)
	_, err := strconv.Atoi(strings.TrimPrefix(number, " "))
	return number, hasWord && (number == "" || err == nil)
}
