package pages_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
)

func TestPauseAPolicyWithTwoClicks(t *testing.T) {
	t.Parallel()
	const file = `policy: housekeeping
triggers:
  - {name: ask, title: "Ask <b>first</b>", on: {board: support}, idle: 30d, do: {add_labels: [stale]}}
  - {name: close, on: {board: support}, if: {labels_all: [stale]}, idle: 7d, do: {move: solved}}
  - {name: lock, on: {board: support}, if: {columns: [solved]}, for: 30d, do: {lock: true}}
`
	s := startSupport(t)
	s.create(t, "subscriptions", `{"name": "announce", "on": {"kinds": ["card.created"]}, "bot": "chat"}`)
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("tenants", "home", "apply"), map[string]string{"file": file}, nil))

	p := s.open(t, "/w/home")
	p.Click("nav a", "Triggers")
	p.Click("button", "Pause policy")
	p.See(".policy .state", "Paused")
	p.Count(3, ".rows .state.held")
	p.See("#policy-housekeeping + table tbody tr:first-child", "Can close")
	p.Count(2, ".can")
	p.See(".named", "Ask <b>first</b>")
	p.See("h2", "Other triggers")
	p.CheckAccessibleInEachLook()

	p.Click("button", "Resume policy")
	p.See("button", "Pause policy")
	p.Count(0, ".rows .state.held")
}
