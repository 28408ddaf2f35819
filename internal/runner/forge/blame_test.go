//go:build unix

package forge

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

	"github.com/triggerd/triggerd/internal/runner/cause"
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
	f := New(gitHub, server.URL)
	earliest := time.Now().Add(time.Hour)
	for range 2 {
		_, err := f.Open(t.Context(), OpenParams{Repository: "octo/hello"})
		require.ErrorContains(t, err, "rate limit")
		require.NotContains(t, err.Error(), "token")
		require.False(t, cause.RetryAt(err).Before(earliest))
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
	f := New(gitHub, server.URL)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "gh"), []byte("#!/bin/sh\necho $STORED\n"), 0o700))
	t.Setenv("PATH", dir)
	for _, name := range append([]string{TokenEnv}, f.tokenEnvs...) {
		t.Setenv(name, "")
	}
	t.Setenv("STORED", "old")
	f.FindToken(t.Context())
	_, err := f.Get(t.Context(), "octo/hello", 1)
	require.Equal(t, cause.Login, cause.Of(err))
	t.Setenv("STORED", "new")
	_, err = f.Get(t.Context(), "octo/hello", 1)
	require.NoError(t, err)
}
