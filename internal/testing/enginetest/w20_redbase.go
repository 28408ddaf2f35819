package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A base stays red for longer than retry_for. Only a fetch that names the wait, or a person, ends it early.
func (b *Bundle) TestW20_ARedBaseCostsNothing(t *testing.T) {
	n := b.newNight(t)
	due := func() bool { return !n.row().NotBefore.After(b.Now()) }
	meet := func(commit string) {
		n.begin("p")
		row := n.report(trigger.Report{State: trigger.RunDeferred, RedBase: commit, Text: "main fails too"})
		require.True(t, row.AwaitsBase())
		require.Zero(t, row.Retries)
		require.Empty(t, row.Slot)
		require.False(t, due())
	}
	resume := func(bot *trigger.Bot, commit string) {
		waits := []trigger.BaseWait{{CardID: "c1", RedBase: commit}}
		_, err := n.worker.Fetch(t.Context(), bot, engine.Fetch{ID: "restarted", Instance: "laptop", Busy: true, Resume: waits})
		require.NoError(t, err)
	}
	retry := func(id string) error {
		_, err := trigger.Decide(t.Context(), b.Real, trigger.Decision{TenantID: Tenant, EffectID: n.id, ID: id, Action: trigger.ActionReplay, By: "mona", At: b.Now()})
		return err
	}
	for range 3 {
		meet("aaaa")
		b.Pass(13 * time.Hour)
	}
	meet("aaaa")
	resume(&trigger.Bot{TenantID: Tenant, ID: "other"}, "aaaa")
	require.False(t, due(), "another bot has asked")
	resume(n.bot, "aaaa")
	meet("bbbb")
	resume(n.bot, "aaaa")
	require.False(t, due(), "that fetch was delayed")
	since := n.row().Since()
	require.NoError(t, retry("first"))
	require.Equal(t, since, n.row().Since(), "people's moves since the start still win")

	n.begin("p")
	row := n.report(trigger.Report{State: trigger.RunDeferred, Text: "usage limit", Until: b.Now().Add(23 * time.Hour)})
	require.True(t, row.Deferred())
	require.Zero(t, row.Run.Deferral.FailsAt, "all of retry_for is left")
	resume(n.bot, "bbbb")
	require.Error(t, retry("second"))
	require.False(t, due(), "any other deferral keeps its time")
}
