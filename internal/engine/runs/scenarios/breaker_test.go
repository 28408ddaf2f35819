package scenarios_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A run counts once, also if the response to its launch reports the failure.
func TestRuns_AFailureInTheResponseCountsOnce(t *testing.T) {
	fails := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{State: trigger.RunFailed, Text: "usage limit"}, nil
	}
	enginetest.Virtual(t, fails, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.SilentAfterAMinute)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		for i := range 10 {
			pauses, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
			require.NoError(t, err)
			require.Empty(t, pauses, "after %d failed runs", i)
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
			enginetest.Pass(time.Second)
		}
		pauses, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
		require.NoError(t, err)
		require.Len(t, pauses, 1)
		require.Equal(t, "its runs keep failing: usage limit", pauses[0].Note)
	})
}

// slowResume is a store that takes a second to delete a pause.
type slowResume struct{ trigger.Store }

func (s slowResume) Pauses() trigger.Table[trigger.Pause] { return slowDeletes{s.Store.Pauses()} }

type slowDeletes struct{ trigger.Table[trigger.Pause] }

func (s slowDeletes) Delete(ctx context.Context, tenantID, id string, revision int64) error {
	time.Sleep(time.Second)
	return s.Table.Delete(ctx, tenantID, id, revision)
}

// A worker that is woken while the pause still exists would defer the lane until the pause's end.
func TestRuns_ASuccessResumesTheLaunchesAtOnce(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.Runs.Config = slowResume{r.Store}
		require.NoError(t, r.Tail.Start(context.WithoutCancel(t.Context())))
		t.Cleanup(r.Tail.Stop)
		require.NoError(t, r.Worker.Start(context.WithoutCancel(t.Context())))
		t.Cleanup(r.Worker.Stop)
		for i := range 12 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
			enginetest.Pass(10 * time.Millisecond)
		}
		for i := range 10 {
			enginetest.Pass(time.Second)
			r.Report(t, &r.Rows(t, enginetest.Tenant)[i], trigger.RunFailed, "usage limit")
		}
		enginetest.Pass(7 * time.Second) // the next run starts after 5 s, and pauses the bot for 10 s
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[10].State)
		r.Report(t, &r.Rows(t, enginetest.Tenant)[10], trigger.RunSucceeded, "")
		enginetest.Pass(time.Second)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[11].State)
	})
}
