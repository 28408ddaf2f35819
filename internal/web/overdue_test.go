package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEditor_AsksBeforeASaveMakesTimersDue(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	activeAt := time.Now().AddDate(0, 0, -200).Format(time.RFC3339)
	token := s.token(t, trigger.RoleEditor)
	for _, key := range []string{"a", "b"} {
		card := `{"key":"` + key + `","version":1,"import":{"board":"plan","column":"ready","active_at":"` + activeAt + `"}}`
		s.do(t, token, http.MethodPost, "/card-changes", card, nil)
	}
	isSaved := func(name string) bool {
		return s.Send(t, token, http.MethodGet, "/v1/tenants/acme/subscriptions/"+name, "", "").Status == http.StatusOK
	}
	for name, e := range map[string]*editorPage{
		"nudge": v.edit(t, "new").set("name", "nudge", "event", "idle", "idle", "30d", "bot", "implementer"),
		"stale": v.openTemplate(t, "stale"),
	} {
		require.False(t, e.save(), name)
		e.page.shows(t, "Nothing is saved yet. 2 cards have already waited long enough", "Save anyway")
		require.False(t, isSaved(name))
		require.True(t, e.save(), name)
		require.True(t, isSaved(name))
	}
	require.True(t, v.edit(t, "new").set("name", "later", "event", "idle", "idle", "300d", "bot", "implementer").save())
}
