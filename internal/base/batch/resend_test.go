package batch_test

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// crowded is a database on which a command takes the longer the more others are in flight.
type crowded struct {
	group batch.Group[string, string]

	mu             sync.Mutex
	stalled        bool // a shared command hangs
	inFlight, peak int
	commands       int
}

func (d *crowded) add(n int) (inFlight int, stalled bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inFlight += n
	d.peak = max(d.peak, d.inFlight)
	d.commands += max(n, 0)
	return d.inFlight, d.stalled
}

func (d *crowded) send(ctx context.Context, calls []*batch.Call[string, string]) error {
	inFlight, stalled := d.add(1)
	defer d.add(-1)
	if stalled && len(calls) > 1 {
		<-ctx.Done()
		return ctx.Err()
	}
	time.Sleep(time.Duration(inFlight) * 2 * ms)
	return nil
}

// inCohort calls f for each of n tenants, as the members of one cohort.
func inCohort(ctx context.Context, n int, f func(ctx context.Context, tenant string)) {
	var cohort batch.Cohort
	var members sync.WaitGroup
	_, begun := cohort.Join(ctx)
	for i := range n {
		ctx, leave := cohort.Join(ctx)
		members.Go(func() {
			defer leave()
			f(ctx, strconv.Itoa(i))
		})
	}
	begun()
	members.Wait()
}

func TestAStalledWideCommandIsResentFewCallsAtATime(t *testing.T) {
	run(t, func(t *testing.T, _ *database) {
		d := &crowded{stalled: true}
		call := func(ctx context.Context, tenant string) {
			_, err := d.group.Do(ctx, "key", tenant, tenant, d.send)
			assert.NoError(t, err)
		}
		inCohort(t.Context(), batch.MaxCalls, call)
		assert.Equal(t, 16, d.peak)

		d.stalled = false
		d.commands = 0
		inCohort(t.Context(), batch.MaxCalls, call)
		require.Equal(t, 1, d.commands, "the resent calls have isolated no tenant")
	})
}

func TestT6_HangingResentCallsMakeRoomForOthers(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.start(t.Context(), "first")
		for range 32 {
			d.start(t.Context(), "hang")
		}
		healthy := <-d.start(t.Context(), "a")
		require.Equal(t, "A again", healthy.out)
		require.LessOrEqual(t, healthy.took, batch.StallAfter+33*3*ms+2*batch.MaxWait+2*d.takes)
		time.Sleep(2 * time.Hour) // the hanging calls end
	})
}

func TestACohortOnASlowDatabaseGivesItsCommandsMoreTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name        string
		read, write time.Duration
		want        string
	}{
		{"a slow database", 300 * ms, 2500 * ms, "WRITE"},
		{"a stall on a quick one", 30 * ms, 2500 * ms, "WRITE again"},
		{"a stall on a slow one", 505 * ms, 5020 * ms, "WRITE again"},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, func(t *testing.T, _ *database) {
				reads := &database{takes: c.read}
				writes := &database{takes: c.write}
				inCohort(t.Context(), 3, func(ctx context.Context, tenant string) {
					_, readErr := reads.group.Do(ctx, "key", tenant, "read", reads.send)
					got, writeErr := writes.group.Do(ctx, "key", tenant, "write", writes.send)
					assert.Equal(t, c.want, got)
					assert.NoError(t, errors.Join(readErr, writeErr))
				})
			})
		})
	}
}
