package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Who enables a subscription learns of launches that stay held.
func TestEnableNamesWhatStaysHeld(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "triggers", "edit", "greet", "--label", "bug", "--tenant", "acme")
	o.ok(t, "triggers", "disable", "greet", "--tenant", "acme")
	require.Empty(t, o.run(t, "triggers", "enable", "greet", "--tenant", "acme").err)
	o.ok(t, "triggers", "disable", "greet", "--tenant", "acme")
	id := o.rows(t, 1, 1, trigger.StateHeld)[0]
	_, err := o.store.Database().Collection("trigger_effects").UpdateOne(t.Context(), bson.M{"_id": id}, bson.M{"$set": bson.M{"reason": trigger.ReasonDisabled}})
	require.NoError(t, err)
	r := o.run(t, "triggers", "enable", "greet", "--tenant", "acme")
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.err, "triggerd launches release --all --state held --trigger greet")
	o.ok(t, "tenants", "create", "other")
	require.Contains(t, o.run(t, "triggers", "enable", "greet", "--tenant", "acme").err, "--trigger greet --tenant acme`")
	require.Contains(t, o.ok(t, "launches", "cancel", "--all", "--state", "pending", "--tenant", "acme"), "No launch of acme")
}
