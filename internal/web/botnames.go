package web

import (
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// readNames sets a bot's `names`. The form sends an empty value beside the checkbox.
func readNames(form url.Values, bot *trigger.BotSpec) {
	if form.Has("names") && bot.KindOf() == trigger.BotHTTP {
		bot.Names = slices.Contains(form["names"], "on")
	}
}

// chooseNames sets `names` for a member, whose form has no such field. A new webhook gets names, and a webhook loses
// them along with the default body.
func chooseNames(bot *trigger.BotSpec, isNew bool) {
	hasDefaultBody := bot.KindOf() == trigger.BotHTTP && bot.Body == "" && bot.SendsBody()
	bot.Names = hasDefaultBody && (isNew || bot.Names)
}
