package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnknownRoutes(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	for _, path := range []string{
		"/", "/v1", "/v1/tenants/", "/v1/tenants/acme/hook", "/v1/tenants/acme/s3cret", "/v2/tenants/acme/effects",
		"/v1/tenants/acme/effects/acme/000000000001%7Csub-1", // not percent-encoded
		"/docs/", "/openapi", "/openapi-3.0.json", "/schemas", "/schemas/Effect.json", "/debug/pprof/",
	} {
		for _, token := range []string{"", admin} {
			a := b.get(t, token, path)
			require.Equal(t, http.StatusNotFound, a.Status, path)
			require.NotEmpty(t, a.problem(t).Detail, path)
		}
	}
	for _, path := range []string{"/v1/tenants/acme/effects", "/v1/pause"} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, b.URL+path, http.NoBody)
		require.NoError(t, err)
		a := b.do(t, req)
		require.Equal(t, http.StatusMethodNotAllowed, a.Status, path)
		require.NotEmpty(t, a.Header.Get("Allow"))
		a.problem(t)
	}
}
