package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Announce announces all parked rows, and matches the resulting events.
func (b *Bundle) Announce(t *testing.T) {
	t.Helper()
	require.NoError(t, b.Announcer().Announce(t.Context(), b.Now()))
	b.Drain(t)
}

func (b *Bundle) TestR4_WhatTellsOfARowStaysUntilTheRowIsMarked(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug")
	row := b.ClaimedRow(t, "c1")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateFailed)))
	b.SetCut(FailOnce(t, "EffectUpdateMany told:before"))
	require.ErrorIs(t, b.Announcer().Announce(t.Context(), b.Now()), ErrCut)
	b.Drain(t)
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	require.Len(t, b.Announced(t), 1, "an announcer that goes on would tell of it a second time")
	b.Announce(t)
	require.Len(t, b.Announced(t), 1)
	b.Clean(t)
	require.Empty(t, b.Events(t))
}

// Janitor returns a janitor on the bundle's store.
func (b *Bundle) Janitor() *maintenance.Janitor {
	return &maintenance.Janitor{Cards: b.Faults, Log: b.Faults, Heads: b.Faults, Outbox: b.Faults, Clock: b.Faults}
}

// Clean runs the janitor once.
func (b *Bundle) Clean(t *testing.T) {
	t.Helper()
	require.NoError(t, b.Janitor().Clean(t.Context()))
}

func (b *Bundle) TestR4_EventsGoOnlyBelowTheCursor(t *testing.T) {
	b.LogWithHoles(t, "xxx")
	// The tail has handled two of the three.
	b.Tail.Batch = 2
	_, err := b.Tail.Drain(t.Context(), Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 2, b.Head(t).Cursor)
	b.Clean(t)
	require.Len(t, b.Events(t), 3, "not before their retention")
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	events := b.Events(t)
	require.Len(t, events, 1, "never above the cursor, however old")
	require.EqualValues(t, 3, events[0].Seq)
	b.Drain(t)
	require.Equal(t, []int64{1, 2, 3}, b.firedSeqs(t))
	// What is removed is not given out again.
	b.Clean(t)
	require.Empty(t, b.Events(t))
	first, err := b.Allocate(t.Context(), Tenant, 1)
	require.NoError(t, err)
	require.EqualValues(t, 4, first)
}

func (b *Bundle) TestR4_EventStillPendingStays(t *testing.T) {
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.CrashRelay(t, "c1", "CardPendingRemove:before")
	b.Drain(t)
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	require.Len(t, b.Events(t), 1, "a resumed relay would emit it a second time")
	_, err := b.sweeper().Sweep(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"card.created c1"}, lines(b.Events(t)))
	b.Clean(t)
	require.Empty(t, b.Events(t))
	require.Len(t, b.Rows(t), 1)
}

// SeqMax is above all seqs.
const SeqMax = 999_999_999_999
