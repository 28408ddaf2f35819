//go:build unix

package providers_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestForgesPublish(t *testing.T) {
	for _, f := range providers.Forges() {
		t.Run(f.Info().Name, func(t *testing.T) {
			kinds := map[string]forgetest.Kind{"github": forgetest.GitHub, "gitea": forgetest.Gitea, "forgejo": forgetest.Gitea}
			require.Contains(t, kinds, f.Info().Name, "each forge needs a stand-in")
			server := forgetest.Start(t, kinds[f.Info().Name])
			server.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if f.Info().Name == "forgejo" && strings.HasSuffix(r.URL.Path, "/version") {
					fmt.Fprint(w, `{"version": "11.0.3+gitea-1.22.0"}`)
					return
				}
				next.ServeHTTP(w, r)
			})
			repo := server.Repo(t, "octo/hello")
			repo.Push(t, "work", "touch a")
			providertest.Publishing(t, providertest.Repository{
				Provider: f.Info().Name, Server: server.URL, Name: repo.Name, Token: forgetest.Token, ReaderToken: forgetest.ReaderToken,
				Merge: func(number int64) { repo.Squash(t, int(number)) },
			})
			require.Equal(t, []string{"mona", "mona"}, repo.Pulls()[0].Reviewers)
		})
	}
}

func TestInfoIsComplete(t *testing.T) {
	t.Parallel()
	for _, p := range providers.All {
		info := p.Info()
		require.Equal(t, tracker.ProviderTitle(info.Name), info.Title)
		_, isTracker := p.(provider.Tracker)
		_, isForge := p.(provider.Forge)
		require.Equal(t, isTracker || isForge, len(info.TokenEnvs) > 0, info.Name)
		require.Equal(t, isForge, info.Forge.Dir != "", info.Name)
	}
}

func TestDiscover(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status        int
		body, product string
	}{
		{http.StatusOK, `{"version": "11.0.3+gitea-1.22.0"}`, "Forgejo"},
		{http.StatusForbidden, `{"message": "Only signed in user is allowed to call APIs."}`, "Gitea"},
		{http.StatusUnauthorized, `{"message": "Must authenticate to access this API.", "documentation_url": "https://docs.github.com/rest"}`, "GitHub"},
		{http.StatusForbidden, `Forbidden`, ""},
		{http.StatusOK, `<html>Sign in</html>`, ""},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, c.body, c.status) }))
		f, err := providers.Discover(t.Context(), server.URL)
		server.Close()
		require.NoError(t, err)
		if c.product == "" {
			require.Nil(t, f, c.body)
		} else {
			require.Equal(t, c.product, f.Info().Title)
		}
	}
}

func TestTokenGoesOnlyToItsForge(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "gh"), []byte("#!/bin/sh\necho \"${GITHUB_TOKEN:-login at $4}\"\n"), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, name := range []string{provider.TokenEnv, "GH_TOKEN", "GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN", "GITEA_TOKEN", "FORGEJO_TOKEN"} {
		t.Setenv(name, "")
	}
	t.Setenv("GITHUB_TOKEN", "of github.com")
	enterprise := forgetest.Start(t, forgetest.GitHub).URL
	for server, want := range map[string]string{
		"https://ssh.github.com":                "of github.com", // it is known without a request
		enterprise:                              "login at " + address.Host(enterprise),
		forgetest.Start(t, forgetest.Gitea).URL: "",
	} {
		f, err := providers.Discover(t.Context(), server)
		require.NoError(t, err)
		f.Token().Find(t.Context())
		require.Equal(t, want, f.Token().Value(), server)
	}

	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
	defer other.Close()
	redirects := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer redirects.Close()
	f := providers.Publisher("gitea", redirects.URL)
	f.Token().Set("secret", "a test")
	_, err := f.Get(t.Context(), "octo/hello", 1)
	require.ErrorContains(t, err, "307")
}

func TestFindPassesForksAndPages(t *testing.T) {
	t.Parallel()
	for _, kind := range []forgetest.Kind{forgetest.Gitea, forgetest.GitHub} {
		server := forgetest.Start(t, kind)
		repo := server.Repo(t, "octo/hello")
		want := repo.Open(repo, "fix")
		for n := range 50 {
			repo.Open(repo, fmt.Sprint("other-", n))
		}
		repo.Open(repo.Fork(t, "eve/hello"), "fix")
		f, err := providers.Discover(t.Context(), server.URL)
		require.NoError(t, err)
		f.Token().Set(forgetest.Token, "a test")
		pull, err := f.Find(t.Context(), "octo/hello", provider.Head{Repository: "octo/hello", Branch: "fix"})
		require.NoError(t, err)
		require.Equal(t, want.URL, pull.URL)
	}
}

func TestDiscoverAny(t *testing.T) {
	t.Parallel()
	gitea := forgetest.Start(t, forgetest.Gitea)
	other := forgetest.Start(t, forgetest.Other)
	down := forgetest.Start(t, forgetest.Other)
	down.Intercept(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusBadGateway) })

	for _, servers := range [][]string{nil, {other.URL}} {
		f, err := providers.Discover(t.Context(), servers...)
		require.NoError(t, err)
		require.Nil(t, f)
	}
	_, err := providers.Discover(t.Context(), down.URL, other.URL)
	require.ErrorContains(t, err, "with 502")
	f, err := providers.Discover(t.Context(), down.URL, other.URL, gitea.URL, forgetest.Start(t, forgetest.GitHub).URL)
	require.NoError(t, err)
	require.Equal(t, gitea.URL, f.Server())

	gitea.Intercept(func(http.ResponseWriter, *http.Request, http.Handler) { t.Error("a known host needs no request") })
	f, err = providers.Discover(t.Context(), gitea.URL, "https://github.com")
	require.NoError(t, err)
	require.Equal(t, "github", f.Info().Name)
}

func TestSignIn_RejectsAWritersTokenThatMayOnlyRead(t *testing.T) {
	server := forgetest.Start(t, forgetest.Gitea)
	server.Repo(t, "octo/hello")
	f, err := providers.Discover(t.Context(), server.URL)
	require.NoError(t, err)
	t.Setenv(provider.TokenEnv, forgetest.ReadScopeToken)
	_, err = f.SignIn(t.Context(), "octo/hello")
	require.ErrorContains(t, err, "Create one with the scopes write:repository")
}

func TestPermissions_FollowTheTokensSource(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ token, source, want, unwanted string }{
		{"gho_a", "`gh auth token`", "gh auth refresh -s project -h git.example.com", "Contents"},
		{"ghp_a", provider.TokenEnv, "repo and project", "gh auth"},
		{"github_pat_a", provider.TokenEnv, "Contents: write, Issues: write, Pull requests: write", "scope"},
		{"", "`gh auth token`", "classic token needs .* fine-grained token needs", "gh auth"},
	} {
		f := providers.Publisher("github", "https://git.example.com")
		f.Token().Set(c.token, c.source)
		require.Regexp(t, c.want, f.Advice(true).Permissions)
		require.NotContains(t, f.Advice(true).Permissions, c.unwanted)
		require.NotRegexp(t, "(?i)project", f.Advice(false).Permissions)
	}
}
