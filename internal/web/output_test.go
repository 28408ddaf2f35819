package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRunPageShowsTheOutput(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	id := s.effect(t, 1, trigger.StateRunning, func(e *trigger.Effect) {
		e.Run = &trigger.Run{State: trigger.RunGoing, Progress: []trigger.RunLine{{At: e.UpdatedAt, Text: "step 1"}, {At: e.UpdatedAt, Text: "step 2"}}}
	})
	require.NoError(t, s.Mem.RunOutputPut(t.Context(), &trigger.RunOutput{TenantID: "acme", EffectID: id, Text: "FAIL <b>login</b>\n  got 500\n"}))
	got := s.as(t, trigger.RoleViewer).get(t, "/w/acme/runs/1,greet")
	require.Contains(t, got.Body, "<code>FAIL &lt;b&gt;login&lt;/b&gt;\n  got 500\n</code>")
	require.Regexp(t, `(?s)step 1.*step 2`, got.Body, "in order of time")
}
