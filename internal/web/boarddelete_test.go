package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDeletingThePracticeBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.work(t)
	other := s.newCard(t, "todo", "On another board")
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/start")
	const path = "/w/acme/boards/practice/delete"
	page := v.get(t, path)
	require.Regexp(t, `(?s)deletes 1 card,.*1 trigger: say-hello\.`, page.Body)
	require.NotContains(t, page.Body, "data-stream", "a live page would read itself again during the deletion")
	require.Equal(t, http.StatusForbidden, s.as(t, trigger.RoleViewer).submit(t, page, "shown").Status)

	v.post(t, "/w/acme/boards/practice/new-card", "column", "done", "title", "Added meanwhile")
	page = v.submit(t, page, "shown")
	require.Regexp(t, `(?s)Nothing was done.*deletes 2 cards,.*say-hello`, page.Body)
	require.Contains(t, v.submit(t, page, "shown").Body, "The board practice was deleted.")
	_, err := s.Mem.Boards().Get(t.Context(), "acme", "practice")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	triggers, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.NotEmpty(t, triggers)
	for i := range triggers {
		require.NotEqual(t, "say-hello", triggers[i].Name())
	}
	require.Equal(t, http.StatusOK, v.get(t, "/w/acme/cards/"+other.ID).Status)
	require.Contains(t, v.post(t, "/w/acme/start").Body, "Say hello", "it can be created again")
}

func TestABoardInUseIsNotEmptied(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	v.post(t, "/w/acme/start")
	const path = "/w/acme/boards/practice/delete"
	page := v.get(t, path)
	for _, c := range []struct{ list, body, want string }{
		{"/hooks", `{"name":"x","provider":"github","board":"practice","columns":{"open":"backlog","closed":"done"}}`, "Disconnect it first"},
		{"/projections", `{"name":"x","from":"practice","to":"issues","columns":{"done":"done"}}`, "triggerd projections delete x"},
	} {
		s.do(t, token, "POST", c.list, c.body, nil)
		got := v.submit(t, page, "shown").Body
		require.Contains(t, got, c.want)
		require.NotContains(t, got, "Delete practice</button>")
		require.Contains(t, v.get(t, "/w/acme/boards/practice").Body, "Say hello")
		s.do(t, token, "DELETE", c.list+"/x", "", nil)
	}
}
