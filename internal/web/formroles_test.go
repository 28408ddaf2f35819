package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFormsRequireAnEditorAndTheSameOrigin(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.work(t)
	blocked, blocker := s.newCard(t, "todo", "Blocked"), s.newCard(t, "todo", "Blocker")
	asking := s.asking(t, 100, func(*trigger.Run) {})
	editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	stored := func() []any {
		row, err := s.Mem.EffectGet(t.Context(), "acme", asking)
		require.NoError(t, err)
		boards, err := s.Mem.Boards().List(t.Context(), "acme")
		require.NoError(t, err)
		cards, err := s.Mem.CardsGet(t.Context(), "acme", []string{blocked.ID})
		require.NoError(t, err)
		return []any{row.Question(), boards, cards[0].BlockedBy}
	}
	for path, form := range map[string][]string{
		"/runs/100,greet/answer":             {"text:100/greet", "yes"},
		"/cards/" + blocked.ID + "/blockers": {"add", blocker.ID},
		"/boards/work/columns":               {"add", "Later"},
	} {
		before := stored()
		viewer.post(t, "/w/acme"+path, form...)
		editorPage.post(t, "/w/other"+path, form...)
		foreign := editorPage.form(t, "/w/acme"+path, form...)
		foreign.Header.Set("Origin", "http://other.example")
		require.Equal(t, http.StatusForbidden, editorPage.do(t, foreign).Status, path)
		require.Equal(t, before, stored(), path)
		editorPage.post(t, "/w/acme"+path, form...)
		require.NotEqual(t, before, stored(), path)
	}
}
