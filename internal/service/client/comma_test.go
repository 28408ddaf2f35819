package client

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/urlpath"
)

// The client falls back to %2F only for a server that does not read commas.
func TestOlderServersGetSlashes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status  int
		current bool
		want    []string
	}{
		"older server, card":   {http.StatusNotFound, false, []string{"/v1/2,ship", "/v1/2%2Fship"}},
		"older server, effect": {http.StatusUnprocessableEntity, false, []string{"/v1/2,ship", "/v1/2%2Fship"}},
		"older server, denied": {http.StatusForbidden, false, []string{"/v1/2,ship"}},
		"current server":       {http.StatusNotFound, true, []string{"/v1/2,ship"}},
	} {
		var paths []string
		client, err := New(Params{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			paths = append(paths, r.URL.EscapedPath())
			if c.current {
				w.Header().Set(urlpath.CommaHeader, "1")
			}
			if r.URL.Path != "/v1/2/ship" {
				problem(w, c.status, `{}`)
			}
		})})
		require.NoError(t, err)
		err = client.Post(t.Context(), Path("2/ship"), nil, nil)
		require.Equal(t, c.want, paths, name)
		require.Equal(t, len(c.want) == 1, err != nil, name)
	}
}
