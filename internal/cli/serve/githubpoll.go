package serve

import (
	"os"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/provider/poll"
)

// gitHubPoll returns how often to poll for hooks that get no webhooks. It returns 0 if --github-every was
// given, as a flag or a variable: that interval then applies to all hooks, even if it equals the default.
func gitHubPoll(parsed *kong.Context) time.Duration {
	if wasGiven(parsed, "github-every") {
		return 0
	}
	return poll.FastDefault
}

// wasGiven reports whether a flag was typed, or one of its variables is set.
func wasGiven(parsed *kong.Context, name string) bool {
	for _, flag := range parsed.Flags() {
		if flag.Name != name {
			continue
		}
		typed := slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag == flag })
		if typed || slices.ContainsFunc(flag.Envs, func(name string) bool { return os.Getenv(name) != "" }) {
			return true
		}
	}
	return false
}
