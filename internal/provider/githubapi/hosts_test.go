package githubapi_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addresses records where requests would go, and sends none.
type addresses []string

func (a *addresses) RoundTrip(r *http.Request) (*http.Response, error) {
	*a = append(*a, r.URL.String())
	return nil, &trigger.LaunchError{Message: "not sent"}
}

func TestEachKindOfServerHasItsAPIHost(t *testing.T) {
	t.Parallel()
	for server, want := range map[string]addresses{
		"":                           {"https://api.github.com/repos/o/r", "https://api.github.com/graphql"},
		"https://octo.ghe.com":       {"https://api.octo.ghe.com/repos/o/r", "https://api.octo.ghe.com/graphql"},
		"https://github.example.com": {"https://github.example.com/api/v3/repos/o/r", "https://github.example.com/api/graphql"},
	} {
		var got addresses
		c := githubapi.New(&got, server, "token")
		_, _ = c.Repository(t.Context(), "o/r")
		_, _ = c.Viewer(t.Context())
		require.Equal(t, want, got)
	}
}
