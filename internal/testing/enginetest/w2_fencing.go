package enginetest

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TestW2_StalePromotionAfterTheRowClosed: a worker that has read the card is paused before it saves
// its plan, or before it writes the card. The one that takes over finds the subscription disabled.
func (b *Bundle) TestW2_StalePromotionAfterTheRowClosed(t *testing.T) {
	b.Bot(t, "bot1")
	for n, at := range []string{"EffectUpdate plan skipped", "CardsWrite"} {
		card := fmt.Sprint("c", n)
		sub := b.Subscribe(t, fmt.Sprint("s", n), "bug", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
		id := b.Fired(t, card).ID
		_, resume := b.pausedAt(t, at)
		require.NoError(t, b.Disable(sub))
		p := b.spawn(t, TakenOver)
		p.sweep(t)
		p.run(t, 1)
		require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.Row(t, id).Outcome)
		resume()
		require.Empty(t, b.Card(t, card).BotID, "a stale worker changes nothing")
	}
}

func (b *Bundle) TestW2_LostFenceEndsTheAttemptWithoutASettle(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	for n, at := range []string{"EffectUpdate args_digest plan template_digest", "EffectUpdate consume_marked"} {
		id := b.Fired(t, fmt.Sprint("c", n)).ID
		// The worker is paused past its lease, and the row taken over.
		lost := make(chan struct{})
		settles := 0
		b.SetHook(func(op string) {
			switch op {
			case "EffectSettleMany":
				settles++
			case at:
				p := b.ClaimParams(Lane, 1, 2*time.Hour)
				p.Now, p.ClaimID = p.Now.Add(time.Hour), "other"
				if got, err := b.Real.EffectReclaim(context.Background(), p); err != nil || got == nil {
					t.Error("not taken over", err)
				}
				close(lost)
			}
		})
		var log bytes.Buffer
		w := b.Worker(func(_ *Bundle, w *engine.EffectWorker) { w.Logger = zerolog.New(zerolog.SyncWriter(&log)) })
		require.NoError(t, w.Start(t.Context()))
		select {
		case <-lost:
		case <-time.After(wait.Deadline):
			t.Error("no attempt")
		}
		w.Stop()
		b.SetHook(nil)
		require.Zero(t, settles, at)
		require.Equal(t, 1, bytes.Count(log.Bytes(), []byte("effect write rejected, claim no longer held")), at)
		row := b.Row(t, id)
		require.Equal(t, trigger.StateClaimed, row.State)
		require.Equal(t, "other", row.ClaimID)
		require.Empty(t, row.Errors)
		require.Empty(t, b.Launches.All(), "it does not launch either")
	}
}

// TestW2_StaleWorkerChangesNothing pauses a worker before each of its writes past its lease,
// lets another one take over and finish, and resumes it.
func (b *Bundle) TestW2_StaleWorkerChangesNothing(t *testing.T) {
	b.Bot(t, "bot1")
	require.NoError(t, b.Real.Boards().Save(t.Context(), &tracker.Board{
		TenantID: Tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "doing"}}},
	}))
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	b.Subscribe(t, "s2", "promote-me", func(s *trigger.Subscription) { s.Mode, s.ToColumn = trigger.ModePromote, "doing" })
	for n, c := range []struct{ label, at string }{
		{"ship-it", "EffectUpdate args_digest plan template_digest"},
		{"ship-it", "CardsWrite"},
		{"ship-it", "EffectUpdate consume_marked"},
		{"ship-it", "EffectSettleMany"},
		{"promote-me", "EffectUpdate plan skipped"},
		{"promote-me", "CardsWrite"},
		{"promote-me", "EffectSettleMany"},
	} {
		card := fmt.Sprint("c", n)
		b.Create(t, card, "open", c.label)
		b.Relayed(t, card)
		b.Drain(t)
		stale := b.spawn(t, 0)
		paused, resume := make(chan struct{}), make(chan struct{})
		var once sync.Once
		stale.SetHook(func(op string) {
			if op == c.at {
				once.Do(func() {
					close(paused)
					<-resume
				})
			}
		})
		require.NoError(t, stale.worker.Start(t.Context()))
		recv(t, paused)
		other := b.spawn(t, TakenOver)
		other.sweep(t)
		other.run(t, 1)
		// A person goes on from there.
		b.Change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.BotID, card.BotArgs, card.ColumnID = "", nil, "done"
			return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: Mona, ToColumn: "done"}, nil
		})
		b.Relayed(t, card)
		b.Drain(t)
		i := slices.IndexFunc(b.Rows(t), func(r trigger.Effect) bool { return r.CardID == card })
		row, after := b.Row(t, b.Rows(t)[i].ID), b.Card(t, card)
		launches := len(b.Launches.All())
		require.Equal(t, trigger.StateDone, row.State)
		close(resume)
		stale.worker.Stop()
		at := c.label + " paused before " + c.at
		require.Equal(t, row, b.Row(t, row.ID), at)
		require.Equal(t, after, b.Card(t, card), at)
		require.Len(t, b.Launches.All(), launches, at)
		require.EqualValues(t, 1, stale.worker.Stats().Refused, at)
		require.Equal(t, 1, bytes.Count(stale.log.Bytes(), []byte("rejected, claim no longer held")), "%s\n%s", at, stale.log)
	}
}

func recv(t *testing.T, c <-chan struct{}) {
	t.Helper()
	wait.Receive(t, "a signal", c)
}
