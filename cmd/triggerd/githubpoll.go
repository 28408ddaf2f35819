package main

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
	for _, flag := range parsed.Flags() {
		if flag.Name != "github-every" {
			continue
		}
		typed := slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag == flag })
		if typed || slices.ContainsFunc(flag.Envs, func(name string) bool { return os.Getenv(name) != "" }) {
			return 0
		}
	}
	return poll.FastDefault
}
