//go:build unix

package forge

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

func TestDiscoverAny(t *testing.T) {
	t.Parallel()
	gitea := forgetest.Start(t, forgetest.Gitea)
	other := forgetest.Start(t, forgetest.Other)
	down := forgetest.Start(t, forgetest.Other)
	down.Intercept(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusBadGateway) })

	for _, servers := range [][]string{nil, {other.URL}} {
		f, err := DiscoverAny(t.Context(), servers...)
		require.NoError(t, err)
		require.Nil(t, f)
	}
	_, err := DiscoverAny(t.Context(), down.URL, other.URL)
	require.ErrorContains(t, err, "with 502")
	f, err := DiscoverAny(t.Context(), down.URL, other.URL, gitea.URL, forgetest.Start(t, forgetest.GitHub).URL)
	require.NoError(t, err)
	require.Equal(t, gitea.URL, f.Server)

	gitea.Intercept(func(http.ResponseWriter, *http.Request, http.Handler) { t.Error("a known host needs no request") })
	f, err = DiscoverAny(t.Context(), gitea.URL, "https://github.com")
	require.NoError(t, err)
	require.True(t, f.IsGitHub())
}
