package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestInput_TimesOfDay(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"09:00": "0 9", "9": "0 9", "9am": "0 9", "9:30 PM": "30 21", " 9.15 ": "15 9", "12 a.m.": "0 0", "12pm": "0 12", "9:30\u202fAM": "30 9", "21": "0 21",
	} {
		got, ok := scheduleOf("*", text)
		require.True(t, ok, text)
		require.Equal(t, want+" * * *", got, text)
	}
	for _, text := range []string{"", "24", "13pm", "9:5", "9.5", "930", "9:60"} {
		_, ok := scheduleOf("*", text)
		require.False(t, ok, text)
	}
}

func TestInput_ScheduleWords(t *testing.T) {
	t.Parallel()
	for schedule, want := range map[string]string{
		"*/45 * * * *": "Every hour at minutes 0, 45 UTC",
		"5 */9 * * *":  "Every day at 00:05, 09:05 and 18:05 UTC",
		"*/20 * * * *": "Every 20 minutes",
		"0 9 * * 7":    "Every Sunday at 09:00 UTC",
	} {
		require.Equal(t, want, scheduleWords(schedule, "").text())
	}
}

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
