package manycards

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestAChangedServerWarnsOfNewCards(t *testing.T) {
	virtual(t, func(t *testing.T) {
		const warning = "get new cards"
		s, repo := gitea(t, 1)
		w := newWorld(t, boardmem.New(), s)
		apply := func(server string) string {
			file := "connections:\n  - {name: tracker, board: team, columns: {open: todo, closed: done}, token: {env: TOKEN}, secret: {env: SECRET}, " +
				strings.Replace(s.connection, repo.URL, server, 1) + "}"
			return w.call(http.MethodPost, "apply", api.ApplyBody{File: file, Secrets: []api.ApplySecret{{Env: "SECRET", Text: secret}, {Env: "TOKEN", Text: s.token}}})
		}
		require.NotContains(t, apply(repo.URL), warning)
		require.Contains(t, apply(repo.URL+"/moved"), warning)

		body := strings.Replace(w.call(http.MethodGet, "hooks/tracker", nil), `/moved"`, `", "secret": "`+secret+`", "token": "`+s.token+`"`, 1)
		require.Contains(t, w.http.Send(t, w.admin, http.MethodPut, "/v1/tenants/acme/hooks/tracker", "*", body).Body, warning)
	})
}
