package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBuilderTakesCustomKinds(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	require.True(t, v.edit(t, "new").set("name", "red", "event", "custom", "on.kinds", "ci.failed", "bot", noBot+stepCreate, "do.create.title", "${event.data.job} failed", "do.create.board", "plan").save())
	require.Equal(t, trigger.EventFilter{Kinds: []tracker.Kind{"ci.failed"}}, s.savedTrigger(t, "red").On, "a board would exclude events without a card")

	page := v.get(t, "/w/acme/triggers/red")
	require.NotContains(t, page.Body, "can only be edited in YAML")
	require.Contains(t, v.submit(t, page, "base", "on.kinds", "card.failed").Body, "is reserved")
	require.Contains(t, v.submit(t, page, "base", "on.kinds", " ").Body, "Name the event")
	v.submit(t, page, "base", "on.kinds", "build.red, alert.firing ")
	require.Equal(t, []tracker.Kind{"build.red", "alert.firing"}, s.savedTrigger(t, "red").On.Kinds)
	require.Contains(t, v.get(t, "/w/acme/triggers").Body, "the event <code>build.red</code> or <code>alert.firing</code> arrives")
}
