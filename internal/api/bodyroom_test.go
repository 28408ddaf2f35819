package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// padded returns a body that is too large to leave its types to huma.
func padded(body string) []byte { return []byte(body + strings.Repeat(" ", cheapBodyBytes)) }

func TestTheCheckOfJSONEndsEarly(t *testing.T) {
	t.Parallel()
	doc := New(Params{}).document()
	list := "[" + strings.Repeat(`{"a":1},`, 20_000) + "1]"
	var keys strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&keys, `"K%d":"",`, i)
	}
	const changes, triggers = "/v1/tenants/{tenant}/card-changes", "/v1/tenants/{tenant}/subscriptions"
	for name, c := range map[string]struct {
		path, body, field string
		values            int
	}{
		"a list for a text":        {changes, `{"body":` + list + `}`, "body.body", 2},
		"further in":               {changes, `{"create":{"title":` + list + `}}`, "body.create.title", 3},
		"a list for an id":         {changes, `{"key":` + list + `}`, "body.key", 2},
		"objects for ids":          {changes, `{"assign":` + list + `}`, "body.assign[0]", 3},
		"an object for a list":     {changes, `{"assign":{"a":` + list + `}}`, "body.assign", 2},
		"a list for an object":     {changes, `{"import":` + list + `}`, "body.import", 2},
		"a list for a number":      {changes, `{"version":` + list + `}`, "body.version", 2},
		"a text for a truth value": {changes, `{"delete":"yes","body":` + list + `}`, "body.delete", 2},
		"a list for the body":      {changes, list, "body", 1},
		"an unknown field":         {changes, `{"other":` + list + `}`, "body.other", valuesAfterError + 2},
		"many unknown fields":      {changes, `{` + keys.String() + `"key":""}`, "body", valuesAfterError + 2},
		"a long list":              {changes, `{"assign":[` + strings.Repeat(`1,`, 20_000) + `1]}`, "body.assign", itemsMaxDefault + 2},
		"a large map":              {triggers, `{"args":{` + keys.String() + `"k":""}}`, "body.args", propertiesMaxDefault + 2},
	} {
		values, errs := checkJSON([]byte(c.body), doc.Components.Schemas, doc.Paths[c.path].Post.RequestBody.Content["application/json"].Schema)
		require.NotEmpty(t, errs, name)
		require.NotContains(t, errs, errJSON, name)
		var field *tracker.FieldError
		require.ErrorAs(t, errs[0], &field, name)
		require.Equal(t, c.field, field.Field, name)
		require.LessOrEqual(t, values, c.values, name)
	}

	for path, body := range map[string]string{
		changes: `{"key":17,"version":1,"title":null,"assign":["a",7],"create":null}`,
	} {
		_, errs := checkJSON(padded(body), doc.Components.Schemas, doc.Paths[path].Post.RequestBody.Content["application/json"].Schema)
		require.Empty(t, errs, body)
	}
}

// The check must reject a type only if huma would, and with the same words.
func TestTypeFaultsAreThoseOfHuma(t *testing.T) {
	t.Parallel()
	schemas := huma.NewMapRegistry("#/components/schemas/", huma.DefaultSchemaNamer)
	all := []*huma.Schema{{}, {OneOf: []*huma.Schema{{Type: huma.TypeString}, {Type: huma.TypeInteger}}}}
	for _, of := range []reflect.Type{
		reflect.TypeFor[bool](), reflect.TypeFor[int](), reflect.TypeFor[float64](), reflect.TypeFor[string](), reflect.TypeFor[[]string](), reflect.TypeFor[map[string]string](),
	} {
		all = append(all, schemas.Schema(of, false, ""))
	}
	for _, schema := range all {
		for _, text := range []string{`true`, `1`, `"a"`, `[]`, `{}`} {
			var value any
			require.NoError(t, json.Unmarshal([]byte(text), &value))
			var result huma.ValidateResult
			huma.Validate(schemas, schema, huma.NewPathBuffer([]byte("body"), len("body")), huma.ModeWriteToServer, value, &result)
			_, errs := checkJSON(padded(text), schemas, schema)
			require.Equal(t, fieldErrors(result.Errors), fieldErrors(errs), "%s for %s", text, schema.Type)
		}
	}
}

func TestT6_LargeBodiesShareTheirMemory(t *testing.T) {
	t.Parallel()
	text := `{"text":"` + strings.Repeat("x", largeBodiesBytes/3) + `"}`
	for name, c := range map[string]struct {
		body      string
		announced bool
	}{
		"a long text":      {text, true},
		"without a length": {text, false},
		"many values":      {`{"data":[` + strings.Repeat("1,", decodedBytes/valueBytes/3) + `1]}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				running, finish := make(chan string, 10), make(chan struct{})
				mux := http.NewServeMux()
				api := humago.New(mux, huma.DefaultConfig("", ""))
				api.UseMiddleware((&API{}).validate(api))
				huma.Post(api, "/{tenant}", func(_ context.Context, in *struct {
					Tenant string `path:"tenant"`
					Body   struct {
						Text string          `json:"text,omitempty"`
						Data json.RawMessage `json:"data,omitempty" format:"verbatim"`
					}
				},
				) (*struct{}, error) {
					running <- in.Tenant
					<-finish
					return nil, nil
				}, func(o *huma.Operation) { o.MaxBodyBytes = largeBodiesBytes / 2 })
				post := func(tenant, body string) chan int {
					status := make(chan int, 1)
					req := httptest.NewRequest(http.MethodPost, "/"+tenant, strings.NewReader(body))
					if c.announced {
						req.Header.Set("Content-Length", strconv.Itoa(len(body)))
					}
					go func() {
						w := httptest.NewRecorder()
						mux.ServeHTTP(w, req)
						status <- w.Code
					}()
					synctest.Wait()
					return status
				}
				defer close(finish)

				post("a", c.body)
				rejected := post("a", c.body)
				require.Len(t, running, 1, "a tenant has half")
				post("b", c.body)
				post("a", `{"text":"small"}`)
				require.Len(t, running, 3)

				time.Sleep(roomWait)
				require.Equal(t, http.StatusServiceUnavailable, <-rejected)
				post("a", c.body)
				for range 3 {
					finish <- struct{}{}
				}
				synctest.Wait()
				require.Len(t, running, 4, "a call that has waited")
			})
		})
	}
}
