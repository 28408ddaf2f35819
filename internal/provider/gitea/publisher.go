package gitea

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/forgeapi"
)

// sharedScopes are those of a token that a connection and a runner share.
const sharedScopes = "write:issue, write:repository, read:organization and read:user"

var _ provider.Forge = Gitea

// publisher implements provider.Publisher.
type publisher struct{ *forgeapi.Client }

// Publisher implements provider.Forge.
func (p Provider) Publisher(server string) provider.Publisher { return p.publisher(server) }

func (p Provider) publisher(server string) publisher {
	return publisher{forgeapi.New(forgeapi.Params{
		Info: p.Info(), Server: server, API: server + "/api/v1", Token: &provider.Token{Envs: p.Info().TokenEnvs},
		TokenAdvice: "Create one with the scopes write:repository, read:issue and read:user at " + tokensPage(server) +
			", run `export " + provider.TokenEnv + "=TOKEN`, and restart the runner",
		FindQuery: func(string) string { return fmt.Sprint("limit=", pageMax) }, // it can't search by branch
		Branch:    branchOf,
	})}
}

func tokensPage(server string) string { return server + "/user/settings/applications" }

// branchOf returns the branch of a pull request. Only the label has its name once it is deleted, or if the
// server stopped during its first push.
func branchOf(ref, label string) string {
	if strings.HasPrefix(ref, "refs/pull/") {
		return label
	}
	return ref
}

// probe recognizes Gitea and Forgejo by their version.
func probe(ctx context.Context, server string) (string, error) {
	var about struct{ Version string }
	rejected, err := Gitea.publisher(server).Probe(ctx, "/version", &about)
	requiresSignIn := rejected.Status == http.StatusForbidden && rejected.Message != "" && rejected.Documentation == ""
	switch {
	case strings.Contains(about.Version, "+gitea-"):
		return string(Forgejo), nil
	case about.Version != "", requiresSignIn:
		return string(Gitea), nil
	}
	return "", err
}

// SignIn also checks the token's scope, because a repository shows only the account's permissions. Any POST needs
// the scope, and this one changes nothing.
func (p publisher) SignIn(ctx context.Context, repository string) (provider.Account, error) {
	account, err := p.Client.SignIn(ctx, repository)
	if err != nil {
		return account, err
	}
	err = p.Send(ctx, http.MethodPost, "/repos/"+repository+"/markdown", []byte("{}"), new(json.RawMessage))
	if forgeapi.HasStatus(err, http.StatusForbidden) {
		return provider.Account{}, err
	}
	return account, nil
}

// Advice implements provider.Publisher.
func (p publisher) Advice(bool) provider.Advice {
	return provider.Advice{
		Create:      "Create an access token with the scopes " + sharedScopes + " at " + tokensPage(p.Server()),
		Permissions: "the token needs the scopes " + sharedScopes + ".",
		Nameless:    "the token may not read its name, which on " + p.Info().Title + " takes the scope read:user",
	}
}
