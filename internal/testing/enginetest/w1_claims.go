package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (b *Bundle) TestWorker_RunsToRest(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "s1", "bug", OneShot("bug"))
	b.Subscribe(t, "s2", "bug", func(s *trigger.Subscription) { s.BotID = "bot2" })
	const cards = 10
	settled := make(chan trigger.Settle, 100)
	worker := &engine.EffectWorker{
		Outbox: b.Faults, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Real, Name: "w", Slots: 4,
		Logger: zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.WarnLevel),
		Poll:   10 * time.Millisecond, RetryBase: time.Millisecond, RetryCap: 5 * time.Millisecond,
		Settled: func(_ trigger.Effect, s trigger.Settle) { settled <- s },
	}
	// The bot is down for the first launches; those are tried again.
	b.Launches.down = 3
	b.Relay.Wake = b.Tail.Wake
	b.Tail.WakeWorker = worker.Wake
	b.Tail.Poll = 10 * time.Millisecond
	require.NoError(t, b.Tail.Start(ctx))
	require.NoError(t, worker.Start(ctx))
	for i := range cards {
		id := string(rune('a' + i))
		b.Create(t, id, "open", "bug")
		b.Relayed(t, id)
	}
	done := 0
	for done < 2*cards {
		select {
		case s := <-settled:
			if s.To == trigger.StateDone {
				done++
			}
		case <-time.After(wait.Deadline):
			t.Fatalf("%d of %d rows done", done, 2*cards)
		}
	}
	worker.Stop()
	b.Tail.Stop()
	for _, row := range b.Rows(t) {
		require.Equal(t, trigger.StateDone, row.State)
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.Equal(t, "run-"+row.Key, row.RunID)
		card, err := tracker.CardGet(context.WithoutCancel(ctx), b.Real, Tenant, row.CardID)
		require.NoError(t, err)
		require.Empty(t, card.Labels)
	}
	require.Len(t, b.Rows(t), 2*cards)
}
