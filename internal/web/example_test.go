package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnlyEditorsAddAndRemoveTheExample(t *testing.T) {
	t.Parallel()
	const path, add, remove = "/w/acme/upcoming", "Add an example", "Remove the example"
	s := setup(t)
	editor := s.as(t, trigger.RoleEditor)
	viewer := s.as(t, trigger.RoleViewer)
	require.NotContains(t, viewer.get(t, path).Body, add)
	viewer.post(t, path).shows(t, "editor", "0 cards change")
	require.NotContains(t, editor.get(t, path+"?board=issues").Body, add)
	for range 2 {
		editor.get(t, path).shows(t, add)
		editor.post(t, path, "zone", "Asia/Tokyo").shows(t, "4 cards change, 4 local cards close", "Closes 4", "days in Asia/Tokyo", remove)
		require.NotContains(t, viewer.get(t, path).Body, remove)
		require.NotContains(t, editor.get(t, path+"?days=1").Body, add)
		require.NotContains(t, editor.get(t, "/w/acme/triggers").Body, "managed by a file")
		editor.submit(t, editor.get(t, "/w/acme/boards/example/delete"), "shown")
	}

	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/boards", `{"name":"example","columns":[{"id":"todo"}]}`, nil)
	editor.post(t, path).shows(t, "The example needs names that you use for something else: board example")
}
