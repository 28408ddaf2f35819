package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// launchFunc answers a launch after it was recorded.
type launchFunc struct {
	*launches
	answer func(r trigger.LaunchRequest) error
}

func (l launchFunc) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	got, err := l.launches.Launch(ctx, r)
	if err == nil {
		err = l.answer(r)
	}
	return got, err
}

// lookups is a configuration whose look-ups can be made to answer with an
// error: what is configured can't be deleted yet.
type lookups struct {
	trigger.Store
	sub, bot func(id string) error
}

func (l lookups) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(l.Store.Subscriptions(), failingGets(l.sub))
}

func (l lookups) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(l.Store.Bots(), failingGets(l.bot))
}

// failingGets has answer, if set, fail a Get.
func failingGets(answer func(id string) error) intercept.Do {
	return func(_ context.Context, call, id string, do func() error) error {
		if call == "Get" && answer != nil {
			if err := answer(id); err != nil {
				return err
			}
		}
		return do()
	}
}

// Worker makes a real worker over the bundle.
func (b *Bundle) Worker(with ...func(*Bundle, *engine.EffectWorker)) *engine.EffectWorker {
	w := &engine.EffectWorker{
		Outbox: b.Faults, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Faults, Logger: zerolog.Nop(), Name: "w", Slots: 8,
		Poll: 5 * time.Millisecond, RetryBase: time.Millisecond, RetryCap: time.Millisecond,
	}
	for _, f := range with {
		f(b, w)
	}
	return w
}

// Work runs a worker until n rows have ended, done or failed.
func (b *Bundle) Work(t *testing.T, n int, with ...func(*Bundle, *engine.EffectWorker)) {
	t.Helper()
	w := b.Worker(with...)
	ended, told := make(chan struct{}, 1000), w.Settled
	w.Settled = func(row trigger.Effect, s trigger.Settle) {
		if told != nil {
			told(row, s)
		}
		if s.To != trigger.StatePending {
			ended <- struct{}{}
		}
	}
	require.NoError(t, w.Start(t.Context()))
	defer w.Stop()
	for i := range n {
		select {
		case <-ended:
		case <-time.After(wait.Deadline):
			t.Fatalf("%d of %d rows ended", i, n)
		}
	}
}

// Card returns a card by its id.
func (b *Bundle) Card(t *testing.T, id string) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, id)
	require.NoError(t, err)
	return card
}

// Disable disables a subscription directly in the store.
func (b *Bundle) Disable(sub *trigger.Subscription) error {
	sub.Disabled = true
	sub.Revision++
	return b.Real.Subscriptions().Save(context.Background(), sub)
}

// Rejecting makes the named bots reject each launch permanently, with an error that names them.
func Rejecting(bots ...string) func(*Bundle, *engine.EffectWorker) {
	return Launching(func(r trigger.LaunchRequest) error {
		for _, bot := range bots {
			if r.Bot.URL == "http://bot.invalid/"+bot {
				return &trigger.LaunchError{Permanent: true, Definite: true, Status: 400, Message: bot + " answered 400"}
			}
		}
		return nil
	})
}

// Launching makes a worker's launches return what answer returns.
func Launching(answer func(r trigger.LaunchRequest) error) func(*Bundle, *engine.EffectWorker) {
	return func(b *Bundle, w *engine.EffectWorker) { w.Evaluator.Launcher = launchFunc{b.Launches, answer} }
}

// Settling makes a worker call f for each settled row.
func Settling(f func(row trigger.Effect, s trigger.Settle)) func(*Bundle, *engine.EffectWorker) {
	return func(_ *Bundle, w *engine.EffectWorker) { w.Settled = f }
}
