package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOutsidersOnTheCommandLine(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "triggers", "edit", "greet", "--tenant", "acme", "--label", "agent", "--outsiders", "ignore")
	require.Contains(t, o.ok(t, "export", "--tenant", "acme"), "outsiders: ignore")
	rejected := o.run(t, "triggers", "edit", "greet", "--tenant", "acme", "--outsiders", "deny")
	require.NotZero(t, rejected.code)
	require.Contains(t, rejected.err, "outsiders")

	ids := o.rows(t, 1, 2, trigger.StateHeld)
	held := []trigger.Effect{*o.row(t, ids[0])}
	_, err := o.store.EffectUpdateMany(t.Context(), held, trigger.SetField("reason", trigger.ReasonOutsider, trigger.StateHeld))
	require.NoError(t, err)
	const why = "an outsider fired the trigger"
	require.Contains(t, o.ok(t, "launches", "ls", "--tenant", "acme", "--reason", "outsider"), why)
	require.Contains(t, o.ok(t, "launches", "show", "1/greet", "--tenant", "acme"), why)
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, why)
	o.ok(t, "launches", "release", "1/greet", "--tenant", "acme")
	require.NotNil(t, o.row(t, ids[0]).Approval())
	o.ok(t, "launches", "release", "2/greet", "--tenant", "acme")
	require.Nil(t, o.row(t, ids[1]).Approval(), "it was only paused")
}
