package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tracker's issue may have escape sequences, which the form sends back although nobody can see them.
func TestTheEditFormSavesABodyWithEscapeSequences(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "One", "todo")
	got := v.post(t, card+"/edit", "title", "Two", "body", "\x1b[31mFAIL\x1b[0m in main.go")
	require.Equal(t, card, got.Path)
	got.shows(t, "Two", "FAIL in main.go")
}
