//go:build unix

package providers_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW26_NoRequestPrecedesRetryAfter(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	f := providers.Publisher("github", server.URL)
	earliest := time.Now().Add(time.Hour)
	for range 2 {
		_, err := f.Open(t.Context(), provider.OpenParams{Repository: "octo/hello"})
		require.ErrorContains(t, err, "rate limit")
		require.NotContains(t, err.Error(), "token")
		require.False(t, rest.RetryAt(err).Before(earliest))
	}
	require.EqualValues(t, 1, requests.Load())
}

func TestAnExpiredTokenOfGHIsRenewed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "token new" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	f := providers.Publisher("github", server.URL)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "gh"), []byte("#!/bin/sh\necho $STORED\n"), 0o700))
	t.Setenv("PATH", dir)
	for _, name := range append([]string{provider.TokenEnv}, f.Token().Envs...) {
		t.Setenv(name, "")
	}
	t.Setenv("STORED", "old")
	f.Token().Find(t.Context())
	_, err := f.Get(t.Context(), "octo/hello", 1)
	require.Equal(t, rest.Login, rest.KindOf(err))
	t.Setenv("STORED", "new")
	_, err = f.Get(t.Context(), "octo/hello", 1)
	require.NoError(t, err)
}

func TestAllClientsAgreeOnARateLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status              int
		retryAfter, message string
		wait                time.Duration
	}{
		{403, "90", "", 90 * time.Second},
		{403, "", "You have exceeded a secondary rate limit", time.Minute},
		{422, "", "was submitted too quickly", time.Minute},
		{429, "Mon, 04 May 2026 12:05:00 GMT", "", 5 * time.Minute},
		{403, "", "Resource not accessible", 0},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", "Mon, 04 May 2026 12:00:00 GMT")
			w.Header().Set("Retry-After", c.retryAfter)
			http.Error(w, fmt.Sprintf(`{"message": %q}`, c.message), c.status)
		}))
		t.Cleanup(server.Close)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		require.NoError(t, err)
		_, ofConn := provider.Conn{Hook: &trigger.Hook{}, Transport: http.DefaultTransport}.Do(request, nil)
		_, ofGitHub := githubapi.New(http.DefaultTransport, server.URL, "secret").Run(t.Context(), "octo/hello", "1")
		for _, err := range []error{ofConn, ofGitHub} {
			var failure *trigger.LaunchError
			require.ErrorAs(t, err, &failure)
			require.Equal(t, c.wait > 0, failure.Busy, c)
			require.Equal(t, c.wait, failure.RetryAfter, c)
		}
		for _, f := range providers.Forges() {
			_, err := f.Publisher(server.URL).Get(t.Context(), "octo/hello", 1)
			require.Equal(t, c.wait > 0, rest.KindOf(err) == rest.Limit, c)
		}
	}
}
