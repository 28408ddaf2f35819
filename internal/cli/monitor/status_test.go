package monitor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// What concerns GitHub leads to the check of its hook.
func TestStatusOfHooks(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	c := &StatusCmd{Tenant: "acme"}
	for _, trouble := range []ops.Trouble{
		{Kind: ops.TroubleHook, Tenant: "acme", Hook: "github", Cause: "GitHub no longer accepts the token"},
		{Kind: ops.TroubleFailed, Tenant: "acme", Hook: "github", Count: 1, CauseID: "c1", Effect: "7/github", Status: 403, Cause: "GitHub answered 403"},
	} {
		require.NoError(t, c.trouble(&out, &trouble))
	}
	require.Equal(t, `✗ the connection github can't sync with its tracker: GitHub no longer accepts the token
    triggerd connections check github
✗ 1 change not written back by the connection github: GitHub answered 403
    triggerd launches show 7/github
    triggerd connections check github
    triggerd launches retry --all --state failed --cause c1
`, out.String())
}

func TestFlagFor(t *testing.T) {
	t.Parallel()
	require.Equal(t, "--map FROM=TO", flagFor("columns.todo"))
	require.Equal(t, "--open NAME", flagFor("columns.open"))
	require.Equal(t, "--column NAME", flagFor("if.columns[1]"))
	require.Equal(t, "--to-column NAME", flagFor("to_column"))
}

// A plain resume would continue the sweep that a person has just stopped.
func TestStatusOffersToDiscardWhatAPauseHolds(t *testing.T) {
	t.Parallel()
	paused := &ops.Trouble{Kind: ops.TroubleSubscriptionPaused, Subscription: "sweep"}
	require.Equal(t, []string{"triggers resume sweep"}, advise(paused))
	paused.Count = 65
	require.Equal(t, []string{"triggers log sweep", "triggers resume sweep", "triggers resume sweep --discard"}, advise(paused))
}
