//go:build unix

package forge

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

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
		f, err := Discover(t.Context(), server.URL)
		server.Close()
		require.NoError(t, err)
		if c.product == "" {
			require.Nil(t, f, c.body)
		} else {
			require.Equal(t, c.product, f.Product)
		}
	}
}

func TestTokenGoesOnlyToItsForge(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "gh"), []byte("#!/bin/sh\necho \"${GITHUB_TOKEN:-login at $4}\"\n"), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, name := range []string{TokenEnv, "GH_TOKEN", "GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN", "GITEA_TOKEN", "FORGEJO_TOKEN"} {
		t.Setenv(name, "")
	}
	t.Setenv("GITHUB_TOKEN", "of github.com")
	enterprise := forgetest.Start(t, forgetest.GitHub).URL
	for server, want := range map[string]string{
		"https://ssh.github.com":                "of github.com", // it is known without a request
		enterprise:                              "login at " + hostOf(enterprise),
		forgetest.Start(t, forgetest.Gitea).URL: "",
	} {
		f, err := Discover(t.Context(), server)
		require.NoError(t, err)
		f.FindToken(t.Context())
		require.Equal(t, want, f.Token, server)
	}

	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
	defer other.Close()
	redirects := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer redirects.Close()
	_, err := (&Forge{api: redirects.URL, Token: "secret"}).Get(t.Context(), "octo/hello", 1)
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
		f, err := Discover(t.Context(), server.URL)
		require.NoError(t, err)
		f.Token = forgetest.Token
		pull, err := f.Find(t.Context(), "octo/hello", Head{Repository: "octo/hello", Branch: "fix"})
		require.NoError(t, err)
		require.Equal(t, want.URL, pull.URL)
	}
}
