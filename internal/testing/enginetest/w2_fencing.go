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

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TestW2_StalePromotionAfterTheRowClosed: a worker that has read the card is paused before it saves
// its plan, or before it writes the card. The one that takes over finds the subscription disabled.
func (b *bundle) TestW2_StalePromotionAfterTheRowClosed(t *testing.T) {
	b.bot(t, "bot1")
	for n, at := range []string{"EffectUpdate plan skipped", "CardsWrite"} {
		card := fmt.Sprint("c", n)
		sub := b.subscribe(t, fmt.Sprint("s", n), "bug", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
		id := b.fired(t, card).ID
		_, resume := b.pausedAt(t, at)
		require.NoError(t, b.disable(sub))
		p := b.spawn(t, takenOver)
		p.sweep(t)
		p.run(t, 1)
		require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.row(t, id).Outcome)
		resume()
		require.Empty(t, b.card(t, card).BotID, "a stale worker changes nothing")
	}
}

func (b *bundle) TestW2_LostFenceEndsTheAttemptWithoutASettle(t *testing.T) {
	b.bot(t, "bot1")
	b.subscribe(t, "s1", "ship-it", oneShot("ship-it"))
	for n, at := range []string{"EffectUpdate plan", "EffectUpdate consume_marked"} {
		id := b.fired(t, fmt.Sprint("c", n)).ID
		// The worker is paused past its lease, and the row taken over.
		lost := make(chan struct{})
		settles := 0
		b.setHook(func(op string) {
			switch op {
			case "EffectSettleMany":
				settles++
			case at:
				p := b.claimParams(lane, 1, 2*time.Hour)
				p.Now, p.ClaimID = p.Now.Add(time.Hour), "other"
				if got, err := b.real.EffectReclaim(context.Background(), p); err != nil || got == nil {
					t.Error("not taken over", err)
				}
				close(lost)
			}
		})
		var log bytes.Buffer
		w := b.worker(func(_ *bundle, w *engine.EffectWorker) { w.Logger = zerolog.New(zerolog.SyncWriter(&log)) })
		require.NoError(t, w.Start(t.Context()))
		select {
		case <-lost:
		case <-time.After(30 * time.Second):
			t.Error("no attempt")
		}
		w.Stop()
		b.setHook(nil)
		require.Zero(t, settles, at)
		require.Equal(t, 1, bytes.Count(log.Bytes(), []byte("effect write rejected, claim no longer held")), at)
		row := b.row(t, id)
		require.Equal(t, trigger.StateClaimed, row.State)
		require.Equal(t, "other", row.ClaimID)
		require.Empty(t, row.Errors)
		require.Empty(t, b.launches.all(), "it does not launch either")
	}
}

// TestW2_StaleWorkerChangesNothing pauses a worker before each of its writes past its lease,
// lets another one take over and finish, and resumes it.
func (b *bundle) TestW2_StaleWorkerChangesNothing(t *testing.T) {
	b.bot(t, "bot1")
	require.NoError(t, b.real.Boards().Save(t.Context(), &tracker.Board{
		TenantID: tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "doing"}}},
	}))
	b.subscribe(t, "s1", "ship-it", oneShot("ship-it"))
	b.subscribe(t, "s2", "promote-me", func(s *trigger.Subscription) { s.Mode, s.ToColumn = trigger.ModePromote, "doing" })
	for n, c := range []struct{ label, at string }{
		{"ship-it", "EffectUpdate plan"},
		{"ship-it", "CardsWrite"},
		{"ship-it", "EffectUpdate consume_marked"},
		{"ship-it", "EffectSettleMany"},
		{"promote-me", "EffectUpdate plan skipped"},
		{"promote-me", "CardsWrite"},
		{"promote-me", "EffectSettleMany"},
	} {
		card := fmt.Sprint("c", n)
		b.create(t, card, "open", c.label)
		b.relayed(t, card)
		b.drain(t)
		stale := b.spawn(t, 0)
		paused, resume := make(chan struct{}), make(chan struct{})
		var once sync.Once
		stale.setHook(func(op string) {
			if op == c.at {
				once.Do(func() {
					close(paused)
					<-resume
				})
			}
		})
		require.NoError(t, stale.worker.Start(t.Context()))
		recv(t, paused)
		other := b.spawn(t, takenOver)
		other.sweep(t)
		other.run(t, 1)
		// A person goes on from there.
		b.change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.BotID, card.BotArgs, card.ColumnID = "", nil, "done"
			return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: human, ToColumn: "done"}, nil
		})
		b.relayed(t, card)
		b.drain(t)
		i := slices.IndexFunc(b.rows(t), func(r trigger.Effect) bool { return r.CardID == card })
		row, after := b.row(t, b.rows(t)[i].ID), b.card(t, card)
		launches := len(b.launches.all())
		require.Equal(t, trigger.StateDone, row.State)
		close(resume)
		stale.worker.Stop()
		at := c.label + " paused before " + c.at
		require.Equal(t, row, b.row(t, row.ID), at)
		require.Equal(t, after, b.card(t, card), at)
		require.Len(t, b.launches.all(), launches, at)
		require.EqualValues(t, 1, stale.worker.Stats().Refused, at)
		require.Equal(t, 1, bytes.Count(stale.log.Bytes(), []byte("rejected, claim no longer held")), "%s\n%s", at, stale.log)
	}
}

func recv(t *testing.T, c <-chan struct{}) {
	t.Helper()
	select {
	case <-c:
	case <-time.After(30 * time.Second):
		t.Fatal("no signal")
	}
}
