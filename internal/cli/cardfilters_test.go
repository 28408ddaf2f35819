package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCardsLsTakesFiltersAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	i := serveFile(t, filepath.Join(t.TempDir(), "triggerd.db"))
	defer i.stop(t)
	i.out.await(t, "trg_")
	i.useToken(t, find(t, i.out.String(), `(trg_\S+)`))
	for _, call := range []string{
		"tenants create acme", "boards create team --column todo", "boards create other --column todo",
		"cards create Wanted --board team --assignee @ana", "cards create Elsewhere --board other --assignee bo",
	} {
		i.ok(t, strings.Fields(call)...)
	}
	for _, filter := range []string{"--assignee @ana", "--assignee Ana", "--assignee https://github.com/ana", "--board Team", "--board TEAM --column Todo"} {
		out := i.ok(t, strings.Fields("cards ls "+filter)...).out
		require.Contains(t, out, "Wanted", filter)
		require.NotContains(t, out, "Elsewhere", filter)
	}
	require.Contains(t, i.ok(t, "cards", "ls", "--search", "ana want").out, "Wanted")
	require.NotContains(t, i.ok(t, "cards", "ls", "--search", "bo want").out, "Wanted")
	require.NotContains(t, i.ok(t, "cards", "ls", "--text", "ana").out, "Wanted")
}

func TestCardsLsSearchesTitlesOnAnOlderServer(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "Wanted")
	s.ok(t, "cards", "create", "Other")
	target, err := url.Parse(s.url)
	require.NoError(t, err)
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("search") {
			r.URL.Path = "/v1/tenants/acme/boards" // which rejects the parameter as unknown
		}
		httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
	}))
	defer older.Close()
	s.flags[1] = older.URL
	s.expect(t, "cards ls --search want", 0, "^CARD.*\nwork-1 .*\n$")
}
