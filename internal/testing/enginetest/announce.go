package enginetest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (f *Faults) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	return UnlessDead(f, func() ([]trigger.Effect, error) { return f.Store.EffectsUnannounced(ctx, due, limit) })
}

// Announcer returns an announcer on the bundle's store.
func (b *Bundle) Announcer() *engine.Announcer {
	return &engine.Announcer{Runs: engine.NewRuns(b.Faults, zerolog.Nop()), Outbox: b.Faults, Relay: b.Relay, Clock: b.Faults, Logger: zerolog.Nop()}
}

// Announced returns the events in the log that are about rows.
func (b *Bundle) Announced(t *testing.T) (out []trigger.Event) {
	t.Helper()
	for _, e := range b.Events(t) {
		if e.Source == trigger.SourceCustom {
			out = append(out, e)
		}
	}
	return out
}

// OnAnnounced makes a subscription fire on events about rows, whatever the card.
func OnAnnounced(bot string, kinds ...tracker.Kind) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) {
		s.BotID, s.If, s.On = bot, trigger.Conditions{}, trigger.EventFilter{Kinds: kinds}
	}
}

// ClaimedRow creates a card that launches bot1, and returns its row, claimed.
func (b *Bundle) ClaimedRow(t *testing.T, card string) trigger.Effect {
	t.Helper()
	b.Create(t, card, "open", "bug")
	b.Relayed(t, card)
	b.Drain(t)
	return b.claimNow(t)
}

// claimNow claims bot1's due row, at the engine's time.
func (b *Bundle) claimNow(t *testing.T) trigger.Effect {
	t.Helper()
	p := b.ClaimParams(trigger.LaneBot("bot1"), 1, time.Hour)
	p.Now, p.LeaseEnd = b.Now(), b.Now().Add(time.Hour)
	rows, err := b.Real.EffectClaim(t.Context(), p)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	return rows[0]
}

// dying is a store of a process that, once it died, fills no voids either.
type dying struct{ *Faults }

func (d dying) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	return d.write("EventFillVoids", func() error { return d.Store.EventFillVoids(ctx, tenantID, seqs) })
}

// A process dies at every step from the settle to the mark; another one finds
// what it left.
func (b *Bundle) TestAnnounce_CrashAtEveryStep(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug")
	b.Subscribe(t, "watch", "bug", OnAnnounced("bot2", trigger.KindEffectFailed))
	b.Tail.HoleWait = time.Millisecond
	var steps int
	for n := 0; ; n++ {
		card := fmt.Sprint("c", n)
		row := b.ClaimedRow(t, card)
		s := b.SettleTo(row, trigger.StateFailed)
		seen := 0
		b.SetCut(DieAt(t, n, &seen))
		_, err := b.EffectSettleMany(ctx, []trigger.Settle{s})
		if err == nil {
			a := b.Announcer()
			a.Relay = &board.Relay{Cards: b.Faults, Log: dying{b.Faults}, Heads: b.Faults}
			err = a.Announce(ctx, b.Now())
		}
		b.SetCut(nil)
		require.Equal(t, seen <= n, err == nil)
		// The other process: the settle is sent again by whoever holds it.
		require.True(t, b.Settle(t, s))
		b.Pass(time.Minute) // a failing append puts its tenant off
		require.NoError(t, b.Announcer().Announce(ctx, b.Now()))
		require.Eventually(t, func() bool {
			_, err := b.Tail.Drain(ctx, Tenant)
			require.NoError(t, err)
			head := b.Head(t)
			return head.Cursor == head.Seq
		}, wait.Deadline, time.Millisecond)
		require.NoError(t, b.Announcer().Announce(ctx, b.Now()))
		open, err := b.Real.EffectsUnannounced(ctx, b.Now().Add(time.Hour), 10)
		require.NoError(t, err)
		require.Empty(t, open)
		told := b.Announced(t)
		require.Len(t, told, n+1, "once, cut at step %d", n)
		require.Equal(t, card, told[n].CardID)
		require.Len(t, b.Rows(t), 2*(n+1), "and fired once")
		if seen <= n {
			steps = seen
			break
		}
	}
	require.GreaterOrEqual(t, steps, 8, "settle, allocate, insert and mark, each before and after")
}

// A mark is taken off by whoever told of that parking alone.
func (b *Bundle) TestAnnounce_TheMarkOfAnotherParkingStays(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug")
	row := b.ClaimedRow(t, "c1")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateFailed)))
	open := func() []trigger.Effect {
		t.Helper()
		rows, err := b.Real.EffectsUnannounced(ctx, b.Now(), 10)
		require.NoError(t, err)
		return rows
	}
	mark := func(rows []trigger.Effect, until time.Time) {
		t.Helper()
		_, err := b.Real.EffectUpdateMany(ctx, rows, trigger.SetField("announce_at", until, trigger.StateFailed, trigger.StateReconcile))
		require.NoError(t, err)
	}
	first := open()
	require.Len(t, first, 1)
	for name, spoil := range map[string]func(*trigger.Effect){
		"another parking": func(r *trigger.Effect) { r.ClaimID = "another" },
		"another state":   func(r *trigger.Effect) { r.State = trigger.StateReconcile },
		"put off since":   func(r *trigger.Effect) { r.AnnounceAt = r.AnnounceAt.Add(-time.Millisecond) },
		"another tenant":  func(r *trigger.Effect) { r.TenantID = "other" },
	} {
		stale := first[0]
		spoil(&stale)
		mark([]trigger.Effect{stale}, time.Time{})
		require.Equal(t, first, open(), name)
	}
	later := b.Now().Add(time.Minute)
	mark(first, later)
	require.Empty(t, open())
	b.Pass(2 * time.Minute)
	second := open()
	require.Len(t, second, 1)
	mark(first, time.Time{}) // it was put off since
	require.Equal(t, second, open())
	mark(second, time.Time{})
	require.Empty(t, open())
	require.Equal(t, second[0].UpdatedAt, b.Row(t, row.ID).UpdatedAt, "a decision about it as it was seen holds")
}

// A store may write rows that end alike at once. Only one of these is for the announcer.
func (b *Bundle) TestA1_OnlyTheSettleThatAsksForItIsAnnounced(t *testing.T) {
	var settles []trigger.Settle
	for n := range 3 {
		settles = append(settles, b.Done(b.RowIn(t, n+1, trigger.StateClaimed)))
	}
	settles[1].Announce = true
	_, err := b.Real.EffectSettleMany(t.Context(), settles)
	require.NoError(t, err)

	due, err := b.Real.EffectsUnannounced(t.Context(), b.Now().Add(time.Hour), 10)
	require.NoError(t, err)
	require.Len(t, due, 1)
	require.Equal(t, settles[1].EffectID, due[0].ID)
}
