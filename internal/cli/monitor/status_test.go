package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/pkg/trigger"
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
		require.NoError(t, c.troubles(&out, []ops.Trouble{trouble}))
	}
	require.Equal(t, `✗ the connection github can't sync with its tracker: GitHub no longer accepts the token
    triggerd connections check github
✗ 1 change not written back by the connection github: GitHub answered 403
    triggerd launches show 7/github
    triggerd connections check github
    triggerd launches retry --all --state failed --cause c1
`, out.String())
}

func TestStatusPrintsEachCauseOnce(t *testing.T) {
	t.Parallel()
	failures := func(bot string, status, n int) (list []ops.Trouble) {
		for i := range n {
			list = append(list, ops.Trouble{
				Kind: ops.TroubleFailed, Tenant: "acme", Bot: bot, Reason: trigger.ReasonPermanent, Status: status, Count: 1,
				Effect: "7/work", CauseID: fmt.Sprint(bot, status, "-", i), Cause: fmt.Sprint("no card ", i), SharedCauseID: fmt.Sprint("c", status),
			})
		}
		return list
	}
	var out strings.Builder
	all := slices.Concat(failures("a", 422, 70), failures("b", 422, 4), failures("b", 400, 1))
	first := time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)
	causes := []ops.FailureCause{{ID: "c422", Count: 74, First: first}, {ID: "c400", Count: 1, Corrected: 1, First: first}}
	require.NoError(t, (&StatusCmd{Tenant: "acme", failures: ops.Failures{Causes: causes}}).troubles(&out, all))
	require.Equal(t, `✗ 74 launches of a, b failed (first 2020-01-02): 70 different errors, such as: no card 0
    triggerd launches show 7/work
    triggerd launches retry --all --state failed --cause c422
✗ 1 launch of b failed (2020-01-02): no card 0
    Send corrected: triggerd launches rerun --all --state failed --corrected --cause c400
    triggerd launches show 7/work
    triggerd launches retry --all --state failed --cause c400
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
	require.Equal(t, []string{"triggers resume sweep"}, advise(paused, ""))
	paused.Count = 65
	require.Equal(t, []string{"triggers log sweep", "triggers resume sweep", "triggers resume sweep --discard"}, advise(paused, ""))
	paused.Unprotected = true
	require.Contains(t, advise(paused, "")[0], "triggers edit sweep --no-label")
}

func TestStatusFillsEachPlaceholderOfItsCommands(t *testing.T) {
	t.Parallel()
	for _, kind := range problemkind.Table {
		commands := advise(&ops.Trouble{Kind: ops.TroubleKind(kind.Code), Tenant: "acme", Bot: "billing"}, "--cause c1")
		require.GreaterOrEqual(t, len(commands), len(kind.Commands), kind.Code)
		for _, command := range commands {
			require.NotContains(t, command, "{", kind.Code)
		}
	}
}
