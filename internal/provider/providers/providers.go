// Package providers lists the services that can send webhooks to a hook. All is the only such list: the server finds
// a hook's provider with Of, and the runner and `triggerd init` find a remote's forge with Discover or Publisher.
package providers

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/jira"
	"github.com/triggerd/triggerd/internal/provider/linear"
	"github.com/triggerd/triggerd/internal/provider/webhook"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// All has one line for each provider.
var All = []provider.Provider{
	github.Provider{},
	gitea.Gitea, gitea.Forgejo,
	linear.Provider{},
	jira.Provider{},
	webhook.Provider{},
}

// NameOf returns the name of a hook's provider.
func NameOf(spec *trigger.HookSpec) string { return cmp.Or(spec.Provider, github.Name) }

// Of returns the provider of a hook; nil if this version does not know it.
func Of(spec *trigger.HookSpec) provider.Provider {
	for _, p := range All {
		if p.Info().Name == NameOf(spec) {
			return p
		}
	}
	return nil
}

// Names returns the names of all providers.
func Names() (names []string) {
	for _, p := range All {
		names = append(names, p.Info().Name)
	}
	return names
}

// Connectable returns the trackers that `triggerd connect` sets up. GitHub has its own command.
func Connectable() (all []provider.Translator) {
	for _, p := range All {
		_, guided := p.(provider.Guided)
		_, hasClient := p.(provider.Tracker)
		if t, ok := p.(provider.Translator); ok && (guided || hasClient) {
			all = append(all, t)
		}
	}
	return all
}

// ConnectableNamed returns the one of them with a name, or else nil and all names.
func ConnectableNamed(name string) (_ provider.Translator, names []string) {
	for _, t := range Connectable() {
		if t.Info().Name == name {
			return t, nil
		}
		names = append(names, t.Info().Name)
	}
	return nil, names
}
