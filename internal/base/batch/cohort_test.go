package batch

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// stepLog has a group whose commands take a millisecond, and the number of calls in each of them by key.
type stepLog struct {
	group Group[string, struct{}]
	mu    sync.Mutex
	sizes map[string][]int
}

func (l *stepLog) step(ctx context.Context, key, tenant string) {
	_, _ = l.group.Do(ctx, key, tenant, tenant, func(ctx context.Context, calls []*Call[string, struct{}]) error {
		l.mu.Lock()
		if l.sizes == nil {
			l.sizes = make(map[string][]int)
		}
		l.sizes[key] = append(l.sizes[key], len(calls))
		l.mu.Unlock()
		if key == "write" && slices.ContainsFunc(calls, func(c *Call[string, struct{}]) bool { return c.In == "hung" }) {
			<-ctx.Done()
			return ctx.Err()
		}
		time.Sleep(time.Millisecond)
		return nil
	})
}

// runCohort starts a member for each tenant, each a millisecond after the previous one.
func runCohort(ctx context.Context, tenants []string, f func(ctx context.Context, tenant string)) *sync.WaitGroup {
	var cohort Cohort
	var tasks sync.WaitGroup
	_, started := cohort.Join(ctx)
	defer started()
	for _, tenant := range tenants {
		ctx, leave := cohort.Join(ctx)
		tasks.Go(func() {
			defer leave()
			f(ctx, tenant)
		})
		time.Sleep(time.Millisecond)
	}
	return &tasks
}

func TestCohort_EachStepIsOneCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log stepLog
		var perTenant Group[struct{}, struct{}]
		deleted := make(chan struct{})
		began := time.Now()
		runCohort(t.Context(), []string{"a", "b", "c", "gone"}, func(ctx context.Context, tenant string) {
			log.step(ctx, "read", tenant)
			if tenant == "gone" {
				Await(ctx, deleted)
				return
			}
			Fork(ctx, 2, func(ctx context.Context) {
				log.step(ctx, "write", tenant)
				_, err := perTenant.Do(ctx, tenant, tenant, struct{}{}, func(ctx context.Context, _ []*Call[struct{}, struct{}]) error {
					log.step(ctx, "nested", tenant)
					return nil
				})
				assert.NoError(t, err)
			})
			log.step(ctx, "delete", tenant)
			if tenant == "a" {
				close(deleted)
			}
		}).Wait()
		require.Equal(t, map[string][]int{"read": {4}, "write": {6}, "nested": {3}, "delete": {3}}, log.sizes)
		require.Less(t, time.Since(began), GatherMax, "no step has waited for a member that had nothing to send")
	})
}

func TestCohort_StaysTogetherWhileAllStepsAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log stepLog
		takes := map[string]time.Duration{"a": 2 * GatherMax, "b": 4 * GatherMax}
		runCohort(t.Context(), []string{"a", "b"}, func(ctx context.Context, tenant string) {
			for range 3 {
				log.step(ctx, "read", tenant)
				time.Sleep(takes[tenant])
			}
		}).Wait()
		require.Equal(t, []int{2, 2, 2}, log.sizes["read"])
	})
}

func TestT6_ACohortContinuesWithoutAMemberThatHangs(t *testing.T) {
	for hangsIn, delay := range map[string]time.Duration{"its own code": 0, "a shared command": 2 * StallAfter} {
		t.Run(hangsIn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log stepLog
				ctx, cancel := context.WithCancel(t.Context())
				done := make(chan struct{})
				began := time.Now()
				tasks := runCohort(ctx, []string{"a", "hung", "b"}, func(ctx context.Context, tenant string) {
					if tenant == "hung" && delay == 0 {
						<-ctx.Done()
					}
					log.step(ctx, "write", tenant)
					if tenant == "hung" {
						return
					}
					for range 10 {
						log.step(ctx, "later", tenant)
					}
					done <- struct{}{}
				})
				<-done
				<-done
				require.Less(t, time.Since(began), delay+(missedMax+1)*GatherMax)
				require.Equal(t, slices.Repeat([]int{2}, 10), log.sizes["later"], "the others stay together")
				cancel()
				tasks.Wait()
			})
		})
	}
}

func TestCohort_WaitsWhileCallsKeepArriving(t *testing.T) {
	for members, want := range map[int][]int{20: {20}, 40: {24, 16}} {
		synctest.Test(t, func(t *testing.T) {
			const apart = 21 * time.Millisecond
			var log stepLog
			var begun atomic.Int64
			Fork(t.Context(), members, func(ctx context.Context) {
				time.Sleep(time.Duration(begun.Add(1)) * apart)
				log.step(ctx, "read", "a")
			})
			require.Equal(t, want, log.sizes["read"], "a step ends after StallAfter at the latest")
		})
	}
}

func TestCohort_AWideCommandHasMoreTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var group Group[struct{}, struct{}]
		var commands atomic.Int64
		Fork(t.Context(), 300, func(ctx context.Context) {
			_, err := group.Do(ctx, "", "a", struct{}{}, func(ctx context.Context, _ []*Call[struct{}, struct{}]) error {
				commands.Add(1)
				time.Sleep(2 * StallAfter)
				return ctx.Err()
			})
			assert.NoError(t, err)
		})
		require.EqualValues(t, 1, commands.Load())
	})
}

func TestCohort_DoesNotWaitForAMemberThatWaitsForALock(t *testing.T) {
	var mu sync.Mutex
	var cohort Cohort
	ctx, leave := cohort.Join(t.Context())
	defer leave()
	mu.Lock()
	locked := make(chan struct{})
	go func() {
		defer close(locked)
		Lock(ctx, &mu)
	}()
	awaited := func() int {
		cohort.mu.Lock()
		defer cohort.mu.Unlock()
		return cohort.awaited
	}
	require.Eventually(t, func() bool { return awaited() == 0 }, time.Minute, time.Millisecond)
	mu.Unlock()
	<-locked
	require.Equal(t, 1, awaited())
}
