// Package gitea translates between triggerd and Gitea or Forgejo, which share their API. Their projects
// have no API, so exclusive labels such as status/Ready stand for the columns.
//
// webhook.go and translate.go turn webhooks into reports. client.go is the server's client, with read.go, write.go
// and pulls.go. publisher.go has what the runner and `triggerd init` need: detection, publishing and advice on tokens.
package gitea

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Provider is a provider.Tracker. Its value is its name.
type Provider string

// The providers. They differ only in their names.
const (
	Gitea   Provider = "gitea"
	Forgejo Provider = "forgejo"
)

var _ provider.Tracker = Gitea

// Info implements provider.Provider.
func (p Provider) Info() provider.Info {
	info := provider.Info{
		Name: string(p), Title: "Gitea", Capabilities: trackercap.Of(string(p)), TokenEnvs: []string{"GITEA_TOKEN", "FORGEJO_TOKEN"},
		Pulls: true, SilentDue: true, Outsiders: provider.OutsiderRights{ChooseColumn: true},
		Planning: []string{provider.Milestone},
		Forge:    provider.ForgeInfo{Probe: probe, Dir: "." + string(p) + "/", SubPaths: true},
	}
	if p == Forgejo {
		info.Title = "Forgejo"
		info.Forge.Probe = nil // Gitea's finds both
		slices.Reverse(info.TokenEnvs)
	}
	return info
}

// Guide implements provider.Guided.
func (Provider) Guide() provider.Guide {
	return provider.Guide{
		Follow:  "The URLs of repositories",
		Example: "https://git.example.com/octo/hello",
		Token:   "an access token with the scopes write:issue, write:repository and read:organization",
		Webhook: "the type Gitea, the method POST, the content type application/json, all issue and pull request events, and Status",
		WithoutToken: "Webhooks don't say which label has changed, so the first change of an existing issue's labels only creates its card. " +
			"In a private repository, everybody who may read it can start bots",
	}
}

// Envelope implements provider.Provider.
func (Provider) Envelope(_ *trigger.Hook, header http.Header) provider.Envelope {
	return provider.Envelope{Event: header.Get(headerName(header, "Event")), ID: header.Get(headerName(header, "Delivery"))}
}

// Verifier implements provider.Provider.
func (Provider) Verifier(hook *trigger.Hook, secret []byte, header http.Header, _ time.Time) provider.Verifier {
	return provider.HMAC(hook, secret, header, headerName(header, "Signature"), "")
}

// headerName returns Forgejo's name of a header if the request has it, and otherwise Gitea's.
func headerName(header http.Header, suffix string) string {
	if name := "X-Forgejo-" + suffix; header.Get(name) != "" {
		return name
	}
	return "X-Gitea-" + suffix
}

// Check implements provider.Translator. A repository may be given by its URL, which also sets the server.
func (Provider) Check(spec *trigger.HookSpec) (found []tracker.FieldError) {
	fault := func(field, want string) { found = append(found, tracker.FieldError{Field: field, Want: want}) }
	spec.Server = strings.TrimRight(strings.TrimSpace(spec.Server), "/")
	var names []string
	for i, text := range spec.Repositories {
		field := fmt.Sprintf("repositories[%d]", i)
		server, name := parseRepository(spec.Server, text)
		spec.Server = cmp.Or(spec.Server, server)
		switch {
		case name == "":
			fault(field, "must be one repository, such as octo/hello or https://git.example.com/octo/hello")
		case server != "" && address.Site(server) != address.Site(spec.Server):
			fault(field, "is on another server than the connection: connect it separately")
		case !tracker.ContainsFold(names, name):
			names = append(names, name)
		}
	}
	if len(found) > 0 {
		return found
	}
	spec.Repositories = names
	if !address.IsServer(spec.Server) || address.IsOn(address.DotCom, spec.Server) {
		fault("server", "must be the URL of the "+spec.Title()+" server, such as https://git.example.com or https://example.com/git")
	}
	spec.StatusLabels = strings.TrimRight(strings.TrimSpace(spec.StatusLabels), "/*")
	return found
}

// parseRepository reads octo/hello, the URL of a repository's page, or a clone URL. The name is empty if
// the text is none of these. known is the connection's server, if it has one yet.
func parseRepository(known, text string) (server, name string) {
	text = strings.TrimSpace(text)
	if tracker.IsRepo(text) {
		return "", text
	}
	a, err := address.ParseOn(known, text)
	if err != nil || a.Server == "" || !tracker.IsRepo(a.Repository()) {
		return "", ""
	}
	return a.Server, a.Repository()
}
