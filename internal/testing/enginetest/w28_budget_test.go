package enginetest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The bot is down before and after the wait, but in all for less than its retry_for.
func TestW28_WaitingUsesUpNoRetries(t *testing.T) {
	var down atomic.Bool
	var requests atomic.Int64
	launch := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		requests.Add(1)
		if down.Load() {
			return trigger.Launched{}, &trigger.LaunchError{Message: "status 503", Status: 503, Definite: true}
		}
		return trigger.Launched{}, nil
	}
	Virtual(t, launch, func(t *testing.T, r *Replica) {
		r.Worker.Poll = 5 * time.Second
		r.Tail.Poll = time.Minute
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RetryFor = "1h" })
		SetBudget(t, r.Store, "bot", trigger.Budget{Cost: 5})
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "first", "bug")
		Pass(time.Minute)
		down.Store(true)
		r.CreateCard(t, Tenant, "second", "bug")
		Pass(20 * time.Minute)
		require.GreaterOrEqual(t, r.Rows(t, Tenant)[1].Attempts, trigger.AttemptsMin)
		_, err := r.Runs.Report(t.Context(), Tenant, r.Rows(t, Tenant)[0].ID, 0, &trigger.Report{State: trigger.RunSucceeded, Usage: dollars(5)})
		require.NoError(t, err)
		requests.Store(0)
		Pass(2 * time.Hour)
		require.Zero(t, requests.Load())

		SetBudget(t, r.Store, "bot", trigger.Budget{Cost: 6})
		Pass(20 * time.Second)
		require.Positive(t, requests.Load())
		down.Store(false)
		Pass(15 * time.Minute)
		require.Equal(t, trigger.StateRunning, r.Rows(t, Tenant)[1].State)
	})
}
