package apply

import (
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ParseWithGoBots is Parse for a program that runs the engine with a trigger.Launcher of its own. A bot without a kind
// and a URL is then Go code, and needs no secret. Parse rejects such a bot, because a server can't launch it.
func ParseWithGoBots(name string, data []byte) (*File, error) {
	return parseInto(&File{name: name, hasGoBots: true}, data)
}

// isGoBot reports whether a bot is Go code. The bot is nil for another kind of resource.
func (f *File) isGoBot(bot *trigger.BotSpec) bool {
	if !f.hasGoBots || bot == nil {
		return false
	}
	return bot.Kind == "" && bot.URL == ""
}

// excuses reports whether an error only says that a Go bot has no URL.
func (f *File) excuses(bot *trigger.BotSpec, err error) bool {
	wrong, ok := errors.AsType[*tracker.FieldError](err)
	return ok && wrong.Field == "url" && f.isGoBot(bot)
}
