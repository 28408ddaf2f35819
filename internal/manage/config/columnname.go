package config

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkColumnName rejects card.column_name in a bot's templates. Only a trigger can require its feature, and so keep
// an older replica from failing the launch.
func checkColumnName(b *trigger.BotSpec) error {
	const want = "can't read card.column_name: give it to one of the trigger's args, and read that"
	reads := func(source string) bool { return exprtext.ReadsAny(source, "card.column_name") }
	switch {
	case slices.ContainsFunc(exprtext.All(b.URL), reads):
		return tracker.Fieldf("url", want)
	case slices.ContainsFunc(exprtext.All(string(b.Body)), reads):
		return tracker.Fieldf("body", want)
	}
	return nil
}
