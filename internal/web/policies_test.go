package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRolesOfAPolicysButton(t *testing.T) {
	t.Parallel()
	const list, at = "/w/acme/triggers", "/w/acme/policies/tidy/"
	s := setup(t)
	editor, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/apply",
		`{"file":"{policy: tidy, triggers: [{name: a, if: {labels_all: [x]}, do: {comment: Hi}}, {name: b, if: {labels_all: [x]}, do: {lock: true}}]}"}`, nil)
	viewer.get(t, list).shows(t, "Policy tidy", "Can lock")
	require.NotContains(t, viewer.get(t, list).Body, "Pause policy")
	viewer.post(t, at+"pause")
	require.NotContains(t, editor.get(t, list).Body, "Resume policy")

	editor.post(t, at+"pause").shows(t, "Paused 2 triggers of tidy")
	editor.post(t, list+"/b/pause")
	viewer.post(t, at+"resume")
	editor.get(t, list+"?text=lock").shows(t, "2 triggers, managed by a file", "Resume policy")
	editor.post(t, at+"resume").shows(t, "Resumed 1 trigger of tidy", "Still paused separately: b")
}
