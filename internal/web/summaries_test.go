package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestUnmarked(t *testing.T) {
	t.Parallel()
	for summary, want := range map[string]string{
		"## Summary Fixed `a.go`. ### Tests **All** pass": "Summary Fixed a.go. Tests All pass",
		"Run this? ```sh rm **/a **/b ``` Or not?":        "Run this? rm **/a **/b Or not?",
		"Is `2**3**4` in C# right, as in #7?":             "Is 2**3**4 in C# right, as in #7?",
	} {
		require.Equal(t, want, wording.Unmarked(summary))
	}
}

func TestSummariesHaveNoMarkup(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.asking(t, 1, func(r *trigger.Run) { r.Text = "Drop **the table** `users`?" })
	s.published(t, 2, func(e *trigger.Effect) { e.Run.Text = "## Summary It is **gone**" })
	v := s.as(t, trigger.RoleViewer)
	runs := v.get(t, "/w/acme/runs").Body
	require.Contains(t, runs, ">Drop the table users?<")
	require.Contains(t, runs, ">Summary It is gone<")
	require.Contains(t, v.get(t, "/w/acme/attention/notifications").Body, "asks: Drop the table users?")
}
