package bots

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/launch"
)

func TestInitAdvisesBotNetworksOnlyForADeniedAddress(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		outgoing launch.HTTPParams
		advised  bool
	}{
		"a denied address": {advised: true},
		"a timeout":        {outgoing: launch.HTTPParams{Networks: launch.Loopback, Timeout: 20 * time.Millisecond}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
			t.Cleanup(silent.Close)
			server := startServer(t, c.outgoing)
			r := &repository{page: silent.URL + "/octo/hello", forge: providers.Publisher("gitea", silent.URL)}
			follow := []string{r.page}
			for _, err := range []error{
				server.Post(t.Context(), call.TenantPath("acme", "github"), api.ConnectBody{Follow: follow, Token: githubtest.Token}, nil),
				server.Post(t.Context(), call.TenantPath("acme", "connect"), api.TrackerBody{Provider: "gitea", Follow: follow, Token: githubtest.Token}, nil),
			} {
				err = unreachable(t.Context(), r, err)
				if c.advised {
					require.ErrorContains(t, err, "triggerd serve --bot-networks 127.0.0.1/32")
					continue
				}
				require.ErrorContains(t, err, "within 20ms")
				require.NotContains(t, err.Error(), "--bot-networks")
			}
		})
	}
}
