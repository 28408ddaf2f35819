package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT13_ThePageSaysWhyALinkOpensNothing(t *testing.T) {
	t.Parallel()
	s := forNorthwind(setup(t))
	ada := s.visit(t)
	ada.enter(t, "ada")
	editor := s.token(t, trigger.RoleEditor)
	s.do(t, editor, http.MethodPost, "/board-changes", `{"board":"salaries","version":1,"people":[{"id":"ann"}]}`, nil)

	for _, path := range []string{"/w/acme/triggers", "/sign-in/invitation?code=" + s.memberLink(t, "ada")} {
		got := ada.get(t, path)
		assert.Equal(t, http.StatusForbidden, got.Status)
		assert.Contains(t, got.Body, "You need access to all boards")
		assert.NotContains(t, got.Body, "salaries")
	}

	host := s.as(t, trigger.RoleEditor)
	host.post(t, "/w/acme/members", "person", "bo")
	tokens, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	invitation := tokens[len(tokens)-1]
	assert.Equal(t, "bo", invitation.Name)
	assert.True(t, invitation.AllBoards, "an editor's invitation opens all boards")
}
