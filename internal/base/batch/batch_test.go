package batch_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

var errBad = errors.New("bad")

// database upper-cases its inputs. A command hangs if it has the input "hang", and fails if it has "fail".
// The input "bad" fails by itself, and "panic" panics.
type database struct {
	group batch.Group[string, string]
	takes time.Duration
	// No command ends before stalledUntil.
	stalledUntil time.Time

	mu   sync.Mutex
	sent []string // the inputs of each command
}

func (d *database) send(ctx context.Context, calls []*batch.Call[string, string]) error {
	var ins []string
	for _, c := range calls {
		ins = append(ins, c.In)
		c.Out = strings.ToUpper(c.In)
		if c.Resent {
			c.Out += " again"
		}
		switch c.In {
		case "bad":
			c.Err = errBad
		case "panic":
			panic(errBad)
		}
	}
	d.mu.Lock()
	d.sent = append(d.sent, strings.Join(ins, " "))
	d.mu.Unlock()
	takes := max(d.takes, time.Until(d.stalledUntil))
	if slices.Contains(ins, "hang") {
		takes = time.Hour
	}
	select {
	case <-time.After(takes):
	case <-ctx.Done():
		return ctx.Err()
	}
	if slices.Contains(ins, "fail") {
		return errBad
	}
	return nil
}

func (d *database) commands() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.sent)
}

// stallOfTwoCalls is what two calls add to the time limit of their command.
const stallOfTwoCalls = 6 * ms

type result struct {
	out  string
	err  error
	took time.Duration
}

// start begins a call whose tenant is its input, and returns once it is queued or sent.
func (d *database) start(ctx context.Context, in string) <-chan result {
	done := make(chan result, 1)
	go func() {
		began := time.Now()
		out, err := d.group.Do(ctx, "key", in, in, d.send)
		done <- result{out, err, time.Since(began)}
	}()
	synctest.Wait()
	return done
}

const ms = time.Millisecond

func run(t *testing.T, f func(t *testing.T, d *database)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { f(t, &database{takes: ms}) })
}

func TestLoneCallWaitsForNothing(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		for range 3 {
			require.Equal(t, result{out: "A", took: ms}, <-d.start(t.Context(), "a"))
		}
	})
}

// A call never gets the result of a command that began before it.
func TestT7_CallsShareTheNextCommand(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "a")
		again, bad, b := d.start(t.Context(), "a"), d.start(t.Context(), "bad"), d.start(t.Context(), "b")
		require.Equal(t, result{out: "A", took: 2 * ms}, <-again)
		require.Equal(t, result{out: "B", took: 2 * ms}, <-b)
		require.ErrorIs(t, (<-bad).err, errBad)
		require.Equal(t, []string{"a", "a bad b"}, d.commands())
	})
}

func TestCommandsHaveALimitedSize(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		var results []<-chan result
		for range batch.MaxCalls + 3 {
			results = append(results, d.start(t.Context(), "a"))
		}
		for _, r := range results {
			require.Equal(t, "A", (<-r).out)
		}
		require.ElementsMatch(t, []string{"a", strings.Repeat("a ", batch.MaxCalls-1) + "a", "a a"}, d.commands())
	})
}

func TestCancellationAffectsOneCall(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		early, cancelEarly := context.WithCancel(t.Context())
		late, cancelLate := context.WithCancel(t.Context())
		first := d.start(t.Context(), "first")
		a, b, c := d.start(early, "a"), d.start(late, "b"), d.start(t.Context(), "c")
		cancelEarly()
		require.Equal(t, result{err: context.Canceled}, <-a)
		<-first
		synctest.Wait()
		cancelLate()
		require.Equal(t, result{err: context.Canceled, took: ms}, <-b)
		require.Equal(t, result{out: "C", took: 2 * ms}, <-c)
		require.Equal(t, []string{"first", "b c"}, d.commands())
	})
}

func TestT6_HangingCommandIsOvertaken(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "hang")
		require.Equal(t, result{out: "A", took: batch.MaxWait + ms}, <-d.start(t.Context(), "a"))
		require.Equal(t, result{out: "B", took: ms}, <-d.start(t.Context(), "b"))
	})
}

func TestT6_FailedCommandIsResentForEachCall(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "first")
		fail, a := d.start(t.Context(), "fail"), d.start(t.Context(), "a")
		require.Equal(t, result{out: "A again", took: 3 * ms}, <-a)
		require.Equal(t, result{err: errBad, took: 3 * ms}, <-fail)
	})
}

func TestT6_TenantThatStallsACommandIsIsolated(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		besideHang := func() result {
			d.start(t.Context(), "first")
			hang, a := d.start(t.Context(), "hang"), d.start(t.Context(), "a")
			require.NoError(t, (<-hang).err) // a tenant whose call fails stays apart until it succeeds
			return <-a
		}
		stalled := result{out: "A again", took: batch.StallAfter + stallOfTwoCalls + 2*ms}
		require.Equal(t, stalled, besideHang())
		require.Equal(t, result{out: "A", took: 2 * ms}, besideHang())
		time.Sleep(batch.IsolateFor)
		require.Equal(t, stalled, besideHang())
	})
}

func TestAGroupCanWaitLongerForAStalledCommand(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.group.MinStall = func() time.Duration { return 2 * time.Second }
		d.start(t.Context(), "first")
		d.start(t.Context(), "hang")
		require.Equal(t, result{out: "A again", took: 2*time.Second + stallOfTwoCalls + 2*ms}, <-d.start(t.Context(), "a"))
	})
}

// Isolating every tenant would end the sharing just when there is a backlog.
func TestT6_StallOfTheDatabaseIsolatesNobody(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "first")
		d.stalledUntil = time.Now().Add(5 * time.Second)
		a, b := d.start(t.Context(), "a"), d.start(t.Context(), "b")
		require.Equal(t, "A again", (<-a).out)
		require.Equal(t, "B again", (<-b).out)

		before := len(d.commands())
		d.start(t.Context(), "first")
		a, b = d.start(t.Context(), "a"), d.start(t.Context(), "b")
		require.Equal(t, "AB", (<-a).out+(<-b).out)
		require.Equal(t, []string{"first", "a b"}, d.commands()[before:])
	})
}

func TestSlowDatabaseGetsNoExtraCommands(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.takes = 2 * batch.StallAfter
		for range 5 {
			<-d.start(t.Context(), "measured")
		}
		d.start(t.Context(), "first")
		a, b := d.start(t.Context(), "a"), d.start(t.Context(), "b")
		require.Equal(t, "AB", (<-a).out+(<-b).out)
		require.Equal(t, []string{"first", "a b"}, d.commands()[5:])
	})
}

func TestT6_OneSlowCommandDoesNotRaiseTheStallLimit(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		<-d.start(t.Context(), "hang")
		d.start(t.Context(), "first")
		d.start(t.Context(), "hang")
		require.Equal(t, batch.StallAfter+stallOfTwoCalls+2*ms, (<-d.start(t.Context(), "a")).took)
	})
}

func TestDelayFollowsTheLoad(t *testing.T) {
	pace := batch.Pace{PerCall: 0.5, Max: 10 * ms, Enough: 100}
	run(t, func(t *testing.T, _ *database) {
		for _, c := range []struct {
			calls       int
			took, delay time.Duration
		}{
			{1, 40 * ms, 0},
			{2, ms / 2, 0}, // too short for a timer
			{2, 4 * ms, 2 * ms},
			{2, 8 * ms, 4 * ms},
			{4, 4 * ms, 6 * ms},
			{50, 4 * ms, 10 * ms},
			{100, 4 * ms, 0},
		} {
			var load batch.Load
			for range 100 {
				load.Record(c.calls, c.took)
			}
			require.Equal(t, c.delay, load.Delay(pace).Round(ms/10), "%d calls in %s", c.calls, c.took)
			time.Sleep(time.Second)
			require.Zero(t, load.Delay(pace), "after a pause")
			load.Record(1, c.took)
			require.Zero(t, load.Delay(pace), "after a pause and a lone call")
		}
	})
}

func TestAQuickDatabaseGetsNoDelay(t *testing.T) {
	pace := batch.Pace{PerCall: 1, Quick: 5 * ms, Max: time.Second, Enough: 100}
	run(t, func(t *testing.T, _ *database) {
		for took, delay := range map[time.Duration]time.Duration{ms: 0, 5 * ms: 0, 8 * ms: 30 * ms} {
			var load batch.Load
			for range 100 {
				load.Record(11, took)
			}
			require.Equal(t, delay, load.Delay(pace).Round(ms), "commands of %s", took)
		}
	})
}

func TestSpareCallsCauseNoDelay(t *testing.T) {
	pace := batch.Pace{PerCall: 1, Spare: 6, Max: time.Second, Enough: 100}
	run(t, func(t *testing.T, _ *database) {
		for calls, delay := range map[int]time.Duration{2: 0, 7: 0, 10: 30 * ms} {
			var load batch.Load
			for range 100 {
				load.Record(calls, 10*ms)
			}
			require.Equal(t, delay, load.Delay(pace).Round(ms), "commands with %d calls", calls)
		}
	})
}

func TestFewCallsAreGatheredForLonger(t *testing.T) {
	pace := batch.Pace{PerCall: 100, Max: 30 * ms, Gather: 600 * ms, Enough: 100}
	run(t, func(t *testing.T, _ *database) {
		for calls, delay := range map[int]time.Duration{2: 100 * ms, 10: 60 * ms, 40: 30 * ms} {
			var load batch.Load
			for range 100 {
				load.Record(calls, 4*ms)
			}
			require.Equal(t, delay, load.Delay(pace).Round(ms), "%d calls", calls)
		}
	})
}

func TestADelayMayExceedMaxWait(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.group.Delay = func() time.Duration { return 2 * batch.MaxWait }
		<-d.start(t.Context(), "a")
		require.Equal(t, 2*batch.MaxWait, (<-d.start(t.Context(), "b")).took)
	})
}

func TestADelayedCommandServesTheNextCallsToo(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.group.Delay = func() time.Duration { return 5 * ms }
		a := d.start(t.Context(), "a")
		d.start(t.Context(), "b")
		time.Sleep(5*ms + ms/2)
		d.start(t.Context(), "c")
		require.Equal(t, 6*ms, (<-a).took)
		require.Equal(t, 6*ms, (<-d.start(t.Context(), "next")).took)
		require.Equal(t, []string{"a b", "c next"}, d.commands())
	})
}

func TestAPanicReachesItsOwnCaller(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "first")
		other := d.start(t.Context(), "a")
		require.PanicsWithValue(t, errBad, func() { _, _ = d.group.Do(t.Context(), "key", "b", "panic", d.send) })
		require.Equal(t, "A again", (<-other).out)
	})
}
