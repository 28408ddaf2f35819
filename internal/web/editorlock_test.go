package web

import (
	"net/http"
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

func TestEditor_DescribesARuleThatLocksFinishedCards(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	const rule = `{"name":"lock","on":{"board":"plan"},"when":"card.finished","idle":"30d","do":{"lock":true,"lock_reason":"resolved"}}`
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/subscriptions", rule, nil)
	e := v.edit(t, "lock")
	require.NotContains(t, e.page.Body, "can only be edited in YAML")
	require.NotContains(t, e.page.Body, "any open column")
	require.NotContains(t, e.yaml(), "bot:")
	require.Contains(t, v.edit(t, "new").set("event", "idle").page.Body, "any open column")
}
