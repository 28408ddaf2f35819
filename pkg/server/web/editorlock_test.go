package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEditor_LocksAndUnlocks(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	require.True(t, v.edit(t, "new").set("name", "lock", "event", "enters", "on.to", "review", "bot", noBot+"lock", "do.lock", "locked as spam").save())
	require.True(t, v.edit(t, "lock").save())
	require.Equal(t, &trigger.CardAction{Lock: new(true), LockReason: "spam"}, s.savedTrigger(t, "lock").Do)
	require.True(t, v.edit(t, "lock").set("do.lock", "unlocked").save())
	require.Equal(t, &trigger.CardAction{Lock: new(false)}, s.savedTrigger(t, "lock").Do)
}
