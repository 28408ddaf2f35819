package botcheck

import (
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// IsGoBot reports whether a bot has neither a kind nor a URL. Only the launcher of an embedding program can launch it.
func IsGoBot(s *trigger.BotSpec) bool {
	return s.KindOf() == trigger.BotHTTP && s.URL == "" && !s.Handler
}

// IsMissingURL reports whether an error of Check only says that the bot is a Go bot.
func IsMissingURL(s *trigger.BotSpec, err error) bool {
	wrong, ok := errors.AsType[*tracker.FieldError](err)
	return ok && wrong.Field == "url" && IsGoBot(s)
}

// CheckEdit is Check for the next version of a bot. A stored Go bot may remain one.
func CheckEdit(was *trigger.Bot, next *trigger.BotSpec) []error {
	found := Check(next)
	if was.Revision == 0 || !IsGoBot(&was.BotSpec) {
		return found
	}
	return slices.DeleteFunc(found, func(err error) bool { return IsMissingURL(next, err) })
}
