package api

import (
	"encoding/json"
	"net/http"
	"os"
	"strconv"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// docs/openapi.yaml is up to date.
func TestOpenAPIIsCommitted(t *testing.T) {
	t.Parallel()
	want, err := New(Params{}).OpenAPIYAML()
	require.NoError(t, err)
	have, err := os.ReadFile("../../docs/openapi.yaml")
	require.NoError(t, err)
	require.Equal(t, string(want), string(have), "run `make docs`")
}

func TestOpenAPIIsServed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	served := b.get(t, "", "/openapi.yaml")
	require.Equal(t, http.StatusOK, served.Status)
	require.Equal(t, "application/yaml", served.Header.Get("Content-Type"))
	var doc map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(served.Body), &doc))
	require.Equal(t, "3.1.0", doc["openapi"])
	for path, item := range wholeDocument().Paths {
		for _, op := range operationsOf(item) {
			require.NotEmpty(t, op.Summary, path)
			require.NotEmpty(t, op.Tags, path)
			require.Contains(t, op.Responses["default"].Content, "application/problem+json", path)
			require.NotEmpty(t, op.Extensions["x-roles"], path)
		}
	}
}

// Responses match the schemas in the document.
func TestAnswersAreOfTheDocument(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	schemas := wholeDocument().Components.Schemas
	checked := 0
	for id, w := range b.walk(t) {
		got := b.write(t, admin, w.call)
		answer := w.op.Responses[strconv.Itoa(got.Status)]
		if answer == nil || answer.Content["application/json"] == nil {
			continue // a problem: another call of the walk took away what this one names
		}
		var body any
		require.NoError(t, json.Unmarshal([]byte(got.Body), &body), id)
		found := &huma.ValidateResult{}
		huma.Validate(schemas, answer.Content["application/json"].Schema, huma.NewPathBuffer(nil, 0), huma.ModeReadFromServer, body, found)
		require.Empty(t, found.Errors, "%s: %s", id, got.Body)
		checked++
	}
	require.Greater(t, checked, 40)
}

func TestOnlyRequestsHaveNumbersAsNames(t *testing.T) {
	t.Parallel()
	schemas := published().Components.Schemas.Map()
	for _, field := range []struct{ entry, name string }{{"Person", "name"}, {"Label", "name"}, {"Label", "group"}} {
		require.Equal(t, huma.TypeString, schemas["Board"+field.entry].Properties[field.name].Type, field)
		require.Len(t, schemas["Declared"+field.entry].Properties[field.name].OneOf, 2, field)
	}
}

func TestOnlyResponsesRequireAStatus(t *testing.T) {
	t.Parallel()
	doc := published()
	for _, kind := range []string{"boards", "bots", "hooks", "projections", "subscriptions"} {
		create := doc.Paths["/v1/tenants/{tenant}/"+kind].Post
		request := resolve(doc.Components.Schemas, create.RequestBody.Content["application/json"].Schema)
		response := resolve(doc.Components.Schemas, create.Responses["201"].Content["application/json"].Schema)
		require.NotContains(t, request.Required, "status", kind)
		require.Contains(t, request.Properties, "status", "a response can be sent back")
		require.Contains(t, response.Required, "status", kind)
	}
}
