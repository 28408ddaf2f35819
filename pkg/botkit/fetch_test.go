package botkit

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// serverRejecting returns the client of a server that does not know some fields of a fetch. It gives a launch
// of octo/docs to any other.
func serverRejecting(t *testing.T, unknown ...string) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var fields map[string]json.RawMessage
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&fields))
		for _, name := range unknown {
			if fields[name] != nil {
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(http.StatusUnprocessableEntity)
				fmt.Fprintf(w, `{"errors": [{"field": "body.%s", "message": "unknown field"}]}`, name)
				return
			}
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"launches": [{"key": "k", "body": {"card": {"external": {"provider": "github", "repo": "Octo/Docs"}}}}]}`)
	}))
	t.Cleanup(server.Close)
	api, err := client.New(client.Params{URL: server.URL})
	require.NoError(t, err)
	return api
}

func TestW19_AMisroutedLaunchIsNotStarted(t *testing.T) {
	t.Parallel()
	api := serverRejecting(t)
	var failure error
	p := &Puller{Tenant: "acme", Bot: "me", Repositories: []string{"octo/app"}, Failed: func(_ *Run, err error) { failure = err }}
	got, err := p.fetch(t.Context(), api, &process{}, "id", false)
	require.NoError(t, err)
	require.Empty(t, got.Launches)
	require.ErrorContains(t, failure, "octo/docs")

	p.Repositories = []string{"https://github.com/OCTO/docs.git"}
	got, err = p.fetch(t.Context(), api, &process{}, "id", false)
	require.NoError(t, err)
	require.Len(t, got.Launches, 1)
}

func TestStrandedFitsAFetch(t *testing.T) {
	t.Parallel()
	long := trigger.Stranded{CardID: "c1", Dir: "/src/a\nb", Reason: "git:\n" + strings.Repeat("no ", 500)}
	list := (&Puller{Stranded: func() []trigger.Stranded { return slices.Repeat([]trigger.Stranded{long}, 30) }}).stranded()
	require.Len(t, list, strandedMax)
	require.Equal(t, "/src/a b", list[0].Dir)
	require.NotContains(t, list[0].Reason, "\n")
	require.LessOrEqual(t, len(list[0].Reason), strandedReasonBytes)
}
