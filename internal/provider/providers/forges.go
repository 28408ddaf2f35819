package providers

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
)

// probeTimeout limits the detection of one server.
const probeTimeout = 10 * time.Second

// Forges returns the providers that host repositories.
func Forges() (forges []provider.Forge) {
	for _, p := range All {
		if f, ok := p.(provider.Forge); ok {
			forges = append(forges, f)
		}
	}
	return forges
}

// ForgeTitles lists the forges for a message, with a conjunction before the last.
func ForgeTitles(conjunction string) string {
	var titles []string
	for _, f := range Forges() {
		titles = append(titles, f.Info().Title)
	}
	last := len(titles) - 1
	return strings.Join(titles[:last], ", ") + " " + conjunction + " " + titles[last]
}

// ForgeDirs returns the ForgeInfo.Dir of each forge.
func ForgeDirs() (dirs []string) {
	for _, f := range Forges() {
		dirs = append(dirs, f.Info().Forge.Dir)
	}
	return dirs
}

// DefaultServer returns the server of a repository that is named without one.
func DefaultServer() string {
	var host string
	for _, f := range Forges() {
		about := f.Info().Forge
		host = cmp.Or(host, os.Getenv(about.HostEnv), about.DefaultHost)
	}
	return "https://" + host
}

// Publisher returns the publisher of the forge with a name; nil if no forge has it. An address that shows its
// forge overrides the name.
func Publisher(name, server string) provider.Publisher {
	var named provider.Publisher
	for _, f := range Forges() {
		switch info := f.Info(); {
		case info.Forge.Hosted != nil && info.Forge.Hosted(server):
			return f.Publisher(server)
		case strings.EqualFold(info.Name, name):
			named = f.Publisher(server)
		}
	}
	return named
}

// Discover returns the first forge at some addresses, but prefers one that is known by its host, which takes no
// request. If there is none, it returns nil, and the errors of the addresses that could not be reached. It sends no token.
func Discover(ctx context.Context, servers ...string) (provider.Publisher, error) {
	for _, server := range servers {
		if hosted := Publisher("", server); hosted != nil {
			return hosted, nil
		}
	}
	var failures []error
	for _, server := range servers {
		name, err := probe(ctx, server)
		if name != "" {
			return Publisher(name, server), nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

func probe(ctx context.Context, server string) (name string, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, f := range slices.Backward(Forges()) { // the list begins with the one that is rarely self-hosted
		if ask := f.Info().Forge.Probe; ask != nil {
			if name, err = ask(ctx, server); name != "" || err != nil {
				break
			}
		}
	}
	return name, err
}
