package apply

import (
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ParseWithGoBots is Parse for a program that runs the engine with a trigger.Launcher of its own. A bot without a kind
// and a URL is then Go code, and needs no secret. A file from Parse may only keep such a bot, if its tenant has it already.
func ParseWithGoBots(name string, data []byte) (*File, error) {
	return parseInto(&File{name: name, hasGoBots: true}, data)
}

// excuses reports whether an error only says that a new Go bot has no URL. The bot is nil for another kind of resource.
func (f *File) excuses(bot *trigger.BotSpec, err error) bool {
	return f.hasGoBots && bot != nil && botcheck.IsMissingURL(bot, err)
}
