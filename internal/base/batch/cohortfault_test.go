package batch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestT6_AMemberThatIsCanceledOrPanicsHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log stepLog
		began := time.Now()
		var canceledErr error
		runCohort(t.Context(), []string{"canceled", "panics", "a", "b"}, func(ctx context.Context, tenant string) {
			switch tenant {
			case "canceled":
				ctx, cancel := context.WithTimeout(ctx, time.Microsecond)
				defer cancel()
				_, err := log.group.Do(ctx, "write", tenant, tenant, func(context.Context, []*Call[string, struct{}]) error { return nil })
				canceledErr = err
			case "panics":
				Fork(ctx, 2, func(context.Context) { panic("broken") })
			default:
				log.step(ctx, "later", tenant)
				log.step(ctx, "later", tenant)
			}
		}).Wait()
		require.ErrorIs(t, canceledErr, context.DeadlineExceeded)
		require.Equal(t, []int{2, 2}, log.sizes["later"])
		require.Less(t, time.Since(began), GatherMax)
	})
}

func TestCohort_HoldsNoCallOfAMemberThatHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log stepLog
		var cohort Cohort
		_, leaveOther := cohort.Join(t.Context())
		defer leaveOther()
		ctx, leave := cohort.Join(t.Context())
		leave()
		began := time.Now()
		log.step(context.WithoutCancel(ctx), "late", "a")
		require.Less(t, time.Since(began), GatherMax)
	})
}
