package github

import (
	"context"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/forgeapi"
	"github.com/triggerd/triggerd/internal/text/address"
)

const (
	fromGH    = "`gh auth token`"
	ghTimeout = 10 * time.Second
)

var _ provider.Forge = Provider{}

// publisher implements provider.Publisher.
type publisher struct{ *forgeapi.Client }

// Publisher implements provider.Forge.
func (Provider) Publisher(server string) provider.Publisher { return newPublisher(server) }

func newPublisher(server string) publisher {
	if isDotCom(server) {
		server = address.DotCom
	}
	host := address.Host(server)
	api := server + "/api/v3"
	token := &provider.Token{Envs: EnterpriseTokenEnvs, Tool: fromGH, Ask: func(ctx context.Context) string { return askGH(ctx, host) }}
	token.ToolEnvs = []string{"GH_CONFIG_DIR"}
	if isHosted(server) {
		api = "https://api." + host
		token.Envs = TokenEnvs
	}
	return publisher{forgeapi.New(forgeapi.Params{
		Info: Provider{}.Info(), Server: server, API: api, Token: token, Apps: true, SignsImages: true,
		TokenAdvice: "Run `gh auth login --hostname " + host + "`, or `export " + provider.TokenEnv +
			"=TOKEN` with a token that may write contents and pull requests, and restart the runner",
		FindQuery: func(label string) string { return "head=" + url.QueryEscape(label) },
		Branch:    func(ref, _ string) string { return ref },
	})}
}

func isDotCom(server string) bool { return strings.HasSuffix("."+address.Host(server), ".github.com") }

// isHosted reports whether GitHub itself runs a server.
func isHosted(server string) bool {
	return isDotCom(server) || strings.HasSuffix(address.Host(server), ".ghe.com")
}

// probe recognizes an Enterprise Server by its description, or in private mode by its error.
func probe(ctx context.Context, server string) (string, error) {
	var about struct {
		Passwords *bool `json:"verifiable_password_authentication"`
	}
	rejected, err := newPublisher(server).Probe(ctx, "/meta", &about)
	if about.Passwords != nil || rejected.Documentation != "" {
		return Name, nil
	}
	return "", err
}

// askGH returns the token of GitHub's own tool; "" if it has none.
func askGH(ctx context.Context, host string) string {
	ctx, cancel := context.WithTimeout(ctx, ghTimeout)
	defer cancel()
	gh := exec.CommandContext(ctx, "gh", "auth", "token", "--hostname", host) //nolint:gosec // the host of the user's remote
	gh.Env = append(os.Environ(), "GH_TOKEN=", "GITHUB_TOKEN=")               // they are for github.com alone
	out, err := gh.Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// Advice implements provider.Publisher.
func (p publisher) Advice(project bool) provider.Advice {
	return provider.Advice{
		Create:      "Run `gh auth login`, or create a token with the scope repo at " + p.Server() + "/settings/tokens",
		Permissions: p.permissions(project),
		Nameless:    "the token may not read its name",
	}
}

// permissions says what a token needs, in the terms of its source.
func (p publisher) permissions(project bool) string {
	scopes := []string{"repo"}
	fine := "Contents: write, Issues: write, Pull requests: write, Actions: read, Commit statuses: read, Metadata: read"
	if project {
		scopes = append(scopes, "project")
		fine += ", Projects of the organization: write"
	}
	classic := "the scope " + strings.Join(scopes, " and ") + ", and workflow if the agent may change workflows."
	fine = "fine-grained token needs " + fine + ", and Workflows: write if the agent may change workflows. " +
		"Its account must own the repository, or be a member of its organization."
	switch {
	case p.Token().Source() == fromGH:
		return "the token of gh needs " + classic + " Add a scope with `gh auth refresh -s " + scopes[len(scopes)-1] + " -h " + address.Host(p.Server()) + "`."
	case strings.HasPrefix(p.Token().Value(), "github_pat_"):
		return "this " + fine
	case strings.HasPrefix(p.Token().Value(), "ghp_"):
		return "this classic token needs " + classic
	}
	return "a classic token needs " + classic + " A " + fine
}
