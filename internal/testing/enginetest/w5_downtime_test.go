package enginetest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// After hours in which triggerd was stopped or the bot was paused, a launch that failed before is
// still tried for as long as the bot wants.
func TestW5_TimeWithoutAttemptsDoesNotCount(t *testing.T) {
	tier.Slow(t)
	for name, idle := range map[string]func(t *testing.T, r *Replica, stop func()){
		"stopped": func(t *testing.T, r *Replica, stop func()) {
			t.Helper()
			stop()
			Pass(6 * time.Hour)
			r.StartCore(t)
		},
		"paused": func(t *testing.T, r *Replica, _ func()) {
			t.Helper()
			resume := r.paused(t, "") // all bots
			Pass(6 * time.Hour)
			resume()
		},
	} {
		t.Run(name, func(t *testing.T) {
			var back atomic.Bool
			var attempts atomic.Int64
			Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
				attempts.Add(1)
				if !back.Load() {
					return trigger.Launched{}, &trigger.LaunchError{Message: "connection refused"}
				}
				return trigger.Launched{}, nil
			}, func(t *testing.T, r *Replica) {
				r.retrying(t)
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				stop := r.StartCore(t)
				r.CreateCard(t, Tenant, "c", "bug")
				Pass(time.Hour)
				before := attempts.Load()
				require.GreaterOrEqual(t, before, int64(trigger.AttemptsMin))
				idle(t, r, stop)
				Pass(time.Hour)
				require.Greater(t, attempts.Load(), before+2, "it is tried again and again")
				back.Store(true)
				Pass(time.Hour)
				require.Equal(t, trigger.StateDone, r.Rows(t, Tenant)[0].State)
			})
		})
	}
}

// retrying saves a bot whose launches are tried for three hours.
func (r *Replica) retrying(t *testing.T) {
	t.Helper()
	require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "bot", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", RetryFor: "3h"}, Secret: "s", Revision: 1}))
}

// A bot that fails, and is busy for hours in between, has its launches for three hours and not much longer.
func TestW5_TheWaitsOfABusyBotCount(t *testing.T) {
	tier.Slow(t)
	var n atomic.Int64
	Virtual(t, func(_ context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		switch {
		case l.SubscriptionID != "bad":
			return trigger.Launched{}, nil
		case n.Add(1)%2 == 0:
			return trigger.Launched{}, &trigger.LaunchError{Message: "429", Status: 429, Busy: true, Definite: true, RetryAfter: 2 * time.Hour}
		}
		return trigger.Launched{}, &trigger.LaunchError{Message: "bot.example answered 500", Status: 500, Definite: true}
	}, func(t *testing.T, r *Replica) {
		r.retrying(t)
		r.Subscribe(t, Tenant, "bad", "bot", "bug")
		r.Subscribe(t, Tenant, "good", "bot", "idea")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", "bug")
		for i := range 12 {
			r.CreateCard(t, Tenant, fmt.Sprint("g", i), "idea")
			Pass(time.Hour)
		}
		require.Equal(t, trigger.ReasonExhausted, r.Rows(t, Tenant)[0].Reason)
	})
}

// shiftedStore is a store whose clock a test moves.
type shiftedStore struct {
	trigger.Store
	ahead atomic.Int64
}

func (s *shiftedStore) Now() time.Time { return s.Store.Now().Add(time.Duration(s.ahead.Load())) }

// A machine sleeps for longer than retry_for, and wakes before its network does.
func TestW5_ASleepingMachineUsesUpNoRetries(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &shiftedStore{Store: boardmem.New()}
		r := NewReplica(s, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "connection refused"}
		})
		r.Worker.Poll, r.Tail.Poll = 5*time.Second, time.Minute
		r.retrying(t)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", "bug")
		Pass(10 * time.Minute)
		before := r.Rows(t, Tenant)[0].Attempts
		s.ahead.Store(int64(6 * time.Hour))
		Pass(5 * time.Minute)
		row := r.Rows(t, Tenant)[0]
		require.Greater(t, row.Attempts, before)
		require.Equal(t, trigger.StatePending, row.State)
	})
}

// The attempt ends before the worker's loop has noticed the sleep.
func TestW5_ASleepDuringAnAttempt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &shiftedStore{Store: boardmem.New()}
		var n atomic.Int64
		r := NewReplica(s, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			if n.Add(1) == 3 {
				time.Sleep(100 * time.Millisecond)
				s.ahead.Store(int64(6 * time.Hour))
			}
			return trigger.Launched{}, &trigger.LaunchError{Message: "connection reset"}
		})
		r.Worker.Poll, r.Tail.Poll = time.Second, time.Minute
		r.retrying(t)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", "bug")
		Pass(15 * time.Minute)
		row := r.Rows(t, Tenant)[0]
		require.Equal(t, trigger.StatePending, row.State, "%s after %d attempts", row.Reason, row.Attempts)
		require.GreaterOrEqual(t, row.Attempts, trigger.AttemptsMin)
	})
}

// A bot is paused while a replica's machine sleeps. The replica's own timers don't count the sleep.
func TestW9_PausesAreReadAgainAfterASleep(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &shiftedStore{Store: boardmem.New()}
		var attempts atomic.Int64
		r := NewReplica(s, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			attempts.Add(1)
			return trigger.Launched{}, &trigger.LaunchError{Message: "connection refused"}
		})
		r.retrying(t)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", "bug")
		Pass(400 * time.Millisecond)
		before := attempts.Load()
		require.Positive(t, before)
		require.NoError(t, s.Pauses().Save(t.Context(), &trigger.Pause{TenantID: Tenant, BotID: "bot", Revision: 1, At: s.Now()}))
		s.ahead.Store(int64(10 * time.Minute))
		r.CreateCard(t, Tenant, "new", "bug") // its row could be inserted as claimed
		Pass(time.Minute)
		require.Equal(t, before, attempts.Load())
	})
}
