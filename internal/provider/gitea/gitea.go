// Package gitea translates between triggerd and Gitea or Forgejo, which share their API. Their projects
// have no API, so exclusive labels such as status/Ready stand for the columns.
package gitea

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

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

var (
	_ provider.Tracker = Gitea

	// serverForm is strict because messages suggest commands that contain the server.
	serverForm = regexp.MustCompile(`^https?://[A-Za-z0-9.:\[\]-]+$`)
	// repositoryPath matches the path of a repository, or of one of its pages.
	repositoryPath = regexp.MustCompile(`^/[^/]+/[^/]+(?:/(?:issues|pulls|labels|projects|src|settings)(?:/.*)?)?/?$`)
)

// Info implements provider.Provider.
func (p Provider) Info() provider.Info {
	return provider.Info{Name: string(p), Pulls: true, StatusIsLabel: true, Outsiders: provider.OutsiderRights{ChooseColumn: true}}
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
		server, name := parseRepository(text)
		spec.Server = cmp.Or(spec.Server, server)
		switch {
		case name == "":
			fault(field, "must be one repository, such as octo/hello or https://git.example.com/octo/hello")
		case server != "" && !spec.IsOn(server):
			fault(field, "is on another server than the connection: connect it separately")
		case !tracker.ContainsFold(names, name):
			names = append(names, name)
		}
	}
	if len(found) > 0 {
		return found
	}
	spec.Repositories = names
	if !serverForm.MatchString(spec.Server) || spec.IsOn(trigger.GitHubServer) {
		fault("server", "must be the URL of the "+spec.Title()+" server without a path, such as https://git.example.com")
	}
	spec.StatusLabels = strings.TrimRight(strings.TrimSpace(spec.StatusLabels), "/*")
	return found
}

// parseRepository reads octo/hello, the URL of a repository's page, or a clone URL. The name is empty if
// the text is none of these.
func parseRepository(text string) (server, name string) {
	text = strings.TrimSpace(text)
	if tracker.IsRepo(text) {
		return "", text
	}
	a, err := address.ParseAtRoot(text)
	if err != nil || a.Server == "" || !tracker.IsRepo(a.Repository()) {
		return "", ""
	}
	if u, err := url.Parse(text); err == nil && u.Host != "" && !repositoryPath.MatchString(u.Path) {
		return "", "" // perhaps on a server below a path, whose first part is no owner
	}
	return a.Server, a.Repository()
}
