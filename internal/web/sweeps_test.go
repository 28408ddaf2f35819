package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestASweepShowsOnOverviewAndItsBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editor := s.as(t, trigger.RoleEditor)
	viewer := s.as(t, trigger.RoleViewer)
	editor.post(t, "/w/acme/pause").shows(t, "All changes are processed") // the pause keeps the sweep from ending

	s.run(t) // a running worker would notice the pause only after some seconds
	token := s.token(t, trigger.RoleEditor)
	for _, board := range []string{"swept", "other"} {
		s.do(t, token, http.MethodPost, "/boards", `{"name": "`+board+`", "columns": [{"id": "todo"}]}`, nil)
	}
	s.do(t, token, http.MethodPost, "/cards", `{"board": "swept", "column": "todo", "title": "Old"}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name": "mark", "title": "Mark all", "on": {"board": "swept", "schedule": "0 0 29 2 *"}, "do": {"add_labels": ["old"]}}`, nil)

	started := editor.post(t, "/w/acme/triggers/mark/run-all")
	started.shows(t, "Mark all is running")
	require.NotContains(t, started.Body, "All changes are processed")
	for _, path := range []string{"/w/acme/overview", "/w/acme/boards/swept", "/w/acme/boards/swept/sweeps"} {
		require.Contains(t, editor.get(t, path).Body, "pause-mark", path)
		seen := viewer.get(t, path).Body
		require.Contains(t, seen, "is running", path)
		require.NotContains(t, seen, "pause-mark", path)
	}
	require.NotContains(t, editor.get(t, "/w/acme/boards/other").Body, "pause-mark")
	require.NotContains(t, editor.get(t, "/w/acme/boards/swept").Body, "has no triggers")
	viewer.post(t, "/w/acme/triggers/mark/pause")
	require.Contains(t, editor.get(t, "/w/acme/boards/swept").Body, "pause-mark")
	editor.post(t, "/w/acme/triggers/mark/pause")
	require.NotContains(t, editor.get(t, "/w/acme/boards/swept").Body, "is running")
}

func TestOverviewAndStatsFindAFailingTrigger(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name": "first", "if": {"labels_all": ["bug"]}, "do": {"comment": "Seen"}}`, nil)
	s.effect(t, 1, trigger.StateFailed, func(*trigger.Effect) {})
	page := s.as(t, trigger.RoleViewer).get(t, "/w/acme/overview")
	require.Regexp(t, `(?s)What the triggers did.*triggers/greet.*1 failed</a>`, page.Body)
	require.NotContains(t, page.Body, "triggers/first")

	var stats api.Page[ops.SubscriptionStats]
	s.do(t, token, http.MethodGet, "/stats/subscriptions?limit=1&name=greet", "", &stats)
	require.Len(t, stats.Items, 1, "the trigger is beyond the first page")
	require.Equal(t, 1, stats.Items[0].Failed)
}

func TestStatusAndOverviewCountTheWritesInFlight(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.effect(t, 1, trigger.StateClaimed, func(row *trigger.Effect) {
		row.Kind = trigger.KindProjection
		row.HookID = "gitea"
		row.Bulk = true
	})
	s.as(t, trigger.RoleViewer).get(t, "/w/acme/overview").shows(t, "1 change left to write")
	var report ops.HealthReport
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodGet, "/status", "", &report)
	require.Equal(t, []ops.Progress{{Tenant: "acme", Hook: "gitea", Total: 1}}, report.Progress)
}
