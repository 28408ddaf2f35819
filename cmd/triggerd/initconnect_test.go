package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/server/api"
)

func TestInitAdvisesBotNetworksOnlyForADeniedAddress(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		serveFlags []string
		advised    bool
	}{
		"a denied address": {advised: true},
		"a timeout":        {serveFlags: []string{"--bot-networks", "127.0.0.0/8", "--http-timeout", "20ms"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
			t.Cleanup(silent.Close)
			sh := startReaderShell(t, c.serveFlags...)
			sh.post(t, "/v1/tenants", `{"id":"acme","name":"Acme"}`)
			server, err := client.New(client.Params{URL: sh.server, Token: sh.token})
			require.NoError(t, err)
			defer server.Close()
			r := &repository{page: silent.URL + "/octo/hello", forge: providers.Publisher("gitea", silent.URL)}
			follow := []string{r.page}
			for _, err := range []error{
				server.Post(t.Context(), tenantPath("acme", "github"), api.ConnectBody{Follow: follow, Token: githubtest.Token}, nil),
				server.Post(t.Context(), tenantPath("acme", "connect"), api.TrackerBody{Provider: "gitea", Follow: follow, Token: githubtest.Token}, nil),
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
