//go:build unix

package botkit

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW14_OnlyEndedProcessesAreNamed(t *testing.T) { // not parallel: another test's child process would share the locks for a moment
	dir := t.TempDir()
	live := register(t.Context(), dir)
	defer live.close()
	stopped := register(t.Context(), dir)
	require.Empty(t, stopped.ended)
	stopped.close()
	killed := &process{id: strings.Repeat("K", 26), dir: dir}
	file, err := killed.lock()
	require.NoError(t, err)
	require.NoError(t, file.Close())

	next := register(t.Context(), dir)
	defer next.close()
	next.fetched()
	require.ElementsMatch(t, []trigger.EndedProcess{{ID: stopped.id, ShutDown: true}, {ID: killed.id}}, next.ended)
	next.firstFetch = time.Now().Add(-2 * endedFor)
	next.fetched()
	require.Empty(t, next.ended)
	require.NoFileExists(t, killed.path(killed.id))
	require.FileExists(t, live.path(live.id))
}

func TestW20_HowAnUnattendedRunEnds(t *testing.T) {
	t.Parallel()
	const soon, never = signalLag / 2, time.Hour
	killed := errors.New("git: signal: terminated")
	for name, c := range map[string]struct {
		err      error
		signalIn time.Duration
		want     trigger.RunState
		shutDown bool
	}{
		"a child dies first":        {killed, soon, trigger.RunDeferred, true},
		"that looks like an outage": {&DeferredError{}, soon, trigger.RunDeferred, true},
		"a limit with a time":       {&DeferredError{Until: time.Now()}, soon, trigger.RunDeferred, false},
		"a red base":                {&DeferredError{RedBase: "abc123"}, soon, trigger.RunDeferred, false},
		"a failure":                 {killed, never, trigger.RunFailed, false},
		"a missing program":         {ErrBroken, never, trigger.RunDeferred, false},
		"a success":                 {nil, 0, trigger.RunSucceeded, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.signalIn)
			defer cancel()
			run, err := newRun("k", []byte("{}"), time.Minute, 0, "")
			require.NoError(t, err)
			run.makeUnattended(ctx.Done())
			err = run.unattendedEnd(ctx, newSlots(&Puller{Unattended: true}), c.err)
			end, _ := run.endReport(err, context.Cause(ctx))
			require.Equal(t, c.want, end.State, name)
			require.Equal(t, c.shutDown, end.ShutDown, name)
		})
	}
}

func TestW20_ARedBasePausesNoRunner(t *testing.T) {
	t.Parallel()
	slots := newSlots(&Puller{Unattended: true})
	red := &DeferredError{RedBase: "abc123", Until: time.Now().Add(time.Hour)}
	require.Equal(t, red, slots.record(red))
	(&Run{deferred: slots.extend}).noteDeferral(red) // the response to a repeated report
	_, left := slots.paused()
	require.Negative(t, left)
}

func TestAPauseEndsSoonAfterItsOutage(t *testing.T) {
	t.Parallel()
	for outage, late := range map[time.Duration]time.Duration{15 * time.Second: 15 * time.Second, 2 * time.Minute: 35 * time.Second, 20 * time.Hour: 5 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			slots := newSlots(&Puller{Unattended: true})
			over := time.Now().Add(outage)
			for time.Now().Before(over) {
				require.Error(t, slots.record(&DeferredError{}))
				_, left := slots.paused()
				require.GreaterOrEqual(t, left, probePause)
				<-time.After(left)
			}
			require.LessOrEqual(t, time.Since(over), late)
		})
	}
}
