//go:build unix

package bots

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/launch"
)

func TestRequireCurrentServer(t *testing.T) {
	t.Parallel()
	current := startServer(t, launch.HTTPParams{})
	c := botRunCmd{TenantFlag: call.TenantFlag{Tenant: "acme"}, Bot: "not-yet"}
	require.NoError(t, c.requireCurrentServer(t.Context(), &call.APIClient{Client: current}, "--agent"))

	released := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"errors": [{"field": "body.repositories", "message": "unknown field"}]}`)
	}))
	t.Cleanup(released.Close)
	old, err := client.New(client.Params{URL: released.URL})
	require.NoError(t, err)
	require.ErrorContains(t, c.requireCurrentServer(t.Context(), &call.APIClient{Client: old}, "--agent"), "--agent needs triggerd 0.4.0")
}
