package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Columns can be named as people see them. An id comes first.
func TestColumnsByName(t *testing.T) {
	t.Parallel()
	board := &tracker.Board{TenantID: "acme", ID: "plan~abc", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "Backlog"}, {ID: "ready", Name: "In Progress"}, {ID: "go", Name: "Ready"}}}}
	refs := &References{Boards: map[string]*tracker.Board{"plan": board}, Bots: map[string]*trigger.Bot{"me": {ID: "me~abc"}}}
	spec := trigger.SubscriptionSpec{BotID: "me", On: trigger.EventFilter{BoardID: "plan", From: "backlog", To: "in progress"}, If: trigger.Conditions{Columns: []string{"ready", "Ready", "other"}}}
	s := &trigger.Subscription{}
	found := Set(refs, &Subscriptions, s, &spec)
	require.Len(t, found, 1)
	require.Equal(t, "if.columns[2]", found[0].Field)
	require.Equal(t, []string{"todo", "ready"}, []string{s.On.From, s.On.To})
	require.Equal(t, []string{"ready", "go", "other"}, s.If.Columns)
	require.Equal(t, []string{"ready", "Ready", "other"}, spec.If.Columns, "the caller's list stays")

	hook := &trigger.Hook{}
	require.Empty(t, Set(refs, &Hooks, hook, &trigger.HookSpec{Provider: "github", BoardID: "plan", Columns: trigger.HookColumns{Open: "Backlog", Closed: "Ready"}}))
	require.Equal(t, trigger.HookColumns{Open: "todo", Closed: "go"}, hook.Columns)
}
