package api

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnExportNamesTheSchemaOfTheServersVersion(t *testing.T) {
	t.Parallel()
	b := servertest.New(t)
	for version, schema := range map[string]string{
		"v0.7.0":            "https://raw.githubusercontent.com/triggerd/triggerd/v0.7.0/docs/triggers.schema.json",
		"v0.7.0-3-g4af731e": "https://example.com/tools/triggers.schema.json",
	} {
		a := New(Params{Store: b.Store, Version: version, PublicURL: "https://example.com/tools", As: &trigger.Token{Role: trigger.RoleAdmin}})
		response := httptest.NewRecorder()
		a.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/v1/tenants/acme/export", http.NoBody))
		require.Contains(t, response.Body.String(), `"# yaml-language-server: $schema=`+schema+`\n`)
	}
}
