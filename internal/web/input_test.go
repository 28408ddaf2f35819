package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestInput_Forms(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	require.Contains(t, admin.post(t, "/workspaces", "id", "My Team ").Path, "/w/my-team/")
	require.Equal(t, "/w/acme/boards/web-app", admin.post(t, "/w/acme/new-board", "name", "Web App", "columns", "To do, Готово").Path)

	form := []string{"event", "is", "name", "Review it ", "if.labels_all", "bug", "if.labels_none", "Bug", "bot", servertest.BotID}
	const warning = "“But not”: never holds"
	require.Contains(t, admin.post(t, "/w/acme/triggers/new/preview", form...).Body, warning)
	got := admin.post(t, "/w/acme/triggers/new", form...)
	require.Equal(t, http.StatusOK, got.Status)
	require.Equal(t, "/w/acme/triggers/review-it", got.Path)
	require.Contains(t, got.Body, warning)

	admin.post(t, "/w/acme/triggers/new", "event", "schedule", "name", "daily", "days", "*", "time", "9:30 PM", "on.zone", "america/new york", "bot", servertest.BotID)
	sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "daily")
	require.NoError(t, err)
	require.Equal(t, trigger.EventFilter{Schedule: "30 21 * * *", Zone: "America/New_York"}, sub.On)
}
