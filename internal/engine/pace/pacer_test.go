package pace

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func linearHook() *trigger.Hook {
	return &trigger.Hook{TenantID: "acme", ID: "h", HookSpec: trigger.HookSpec{Provider: "linear"}, Credential: "sealed"}
}

func TestW31_OneRequestResumesAfterALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		replicas := []*Pacer{New(store, linearHook(), "", zerolog.Nop()), New(store, linearHook(), "", zerolog.Nop())}
		replicas[0].Limited(t.Context(), time.Minute, false)
		require.ErrorContains(t, replicas[1].Wait(WithBulk(t.Context()), Read), "rate limited")
		n, _, err := AdmitWrites(t.Context(), store, linearHook(), 10)
		require.NoError(t, err)
		require.Zero(t, n)

		time.Sleep(time.Minute)
		sent := make(chan *Pacer, 10)
		for i := range cap(sent) {
			go func() {
				if p := replicas[i%2]; p.Wait(t.Context(), Read) == nil {
					sent <- p
				}
			}()
		}
		synctest.Wait()
		require.Len(t, sent, 1)
		(<-sent).Accepted(t.Context(), false)
		time.Sleep(stateAge + 2*recheckEvery)
		require.Len(t, sent, 9)
	})
}

// tableless is a store that panics if a quota is read or written.
type tableless struct{ Store }

func (tableless) Now() time.Time { return time.Now() }

func TestW31_AnOrdinaryRequestCostsNoCommand(t *testing.T) {
	t.Parallel()
	p := New(tableless{}, linearHook(), "", zerolog.Nop())
	require.NoError(t, p.Wait(t.Context(), Read))
	p.Accepted(t.Context(), false)
}

// stalled is a store whose quotas can't be reached until its channel is closed.
type stalled struct {
	Store
	resume chan struct{}
}

func (s stalled) HookStates() trigger.Table[trigger.HookState] {
	<-s.resume
	return s.Store.HookStates()
}

func TestAResponseDoesNotWaitForTheDatabase(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := stalled{boardmem.New(), make(chan struct{})}
		p := New(store, linearHook(), "", zerolog.Nop())
		waited := make(chan error)
		go func() { waited <- p.Wait(WithBulk(t.Context()), Read) }()
		synctest.Wait()
		p.Accepted(t.Context(), false)
		close(store.resume)
		require.NoError(t, <-waited)
	})
}

func TestTheLeaseOfALabelOutlastsALostResponse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := New(boardmem.New(), linearHook(), "", zerolog.Nop())
		create := func(result error) error {
			return p.CreateLabel(t.Context(), func(context.Context) error { return result })
		}
		require.NoError(t, create(nil))
		require.EqualError(t, create(&trigger.LaunchError{Message: "lost"}), "lost")
		require.ErrorContains(t, create(nil), "another write")
		time.Sleep(labelLease)
		require.NoError(t, create(nil))
	})
}

func TestEstimate(t *testing.T) {
	t.Parallel()
	stale := &trigger.CardAction{AddLabels: []string{"stale"}, Comment: "Inactive."}
	hook := &trigger.Hook{Token: "sealed"}
	require.Equal(t, 36*time.Minute, Estimate(Work{Hook: hook, Action: stale, Cards: 100}))
	require.Equal(t, 15*time.Second, Estimate(Work{Hook: hook, Action: stale, Cards: 5}))
	hook.Writes.Comments = trigger.Off
	require.Equal(t, 20*time.Minute, Estimate(Work{Hook: hook, Action: stale, Cards: 100, Begun: true}))
	require.Equal(t, 11*time.Minute, Estimate(Work{Hook: linearHook(), Action: stale, Cards: 100}))
	require.Equal(t, time.Minute, Estimate(Work{Bot: &trigger.Bot{BotSpec: trigger.BotSpec{Kind: trigger.BotSlack}}, Cards: 60}))
	require.Equal(t, 450*time.Second, Estimate(Work{Hook: hook, Action: &trigger.CardAction{Lock: new(true)}, Cards: 100, Begun: true}))
	require.Zero(t, Estimate(Work{Action: stale, Cards: 100}))
}
