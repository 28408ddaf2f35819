package chain_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

type failingAudit struct {
	trigger.Table[trigger.AuditEntry]
	saves int
}

func (a *failingAudit) Save(context.Context, *trigger.AuditEntry) error {
	a.saves++
	return errors.New("not authorized")
}

func TestAMoveWithoutItsAuditEntryWritesNothing(t *testing.T) {
	t.Parallel()
	cards := board.New(boardmem.New(), zerolog.Nop())
	audit := &failingAudit{}
	ctx := context.WithValue(t.Context(), chain.MoveKey{}, &chain.Move{Audit: audit, Entry: &trigger.AuditEntry{}})
	_, err := cards.Edit(ctx, "acme", "c", overwrite)
	require.ErrorIs(t, err, chain.ErrUnaudited)
	require.Equal(t, 1, audit.saves)
	_, err = cards.CardGet(ctx, "acme", "c")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

// confirmingAudit is an audit log whose write lets an earlier, unconfirmed write take effect.
type confirmingAudit struct {
	trigger.Table[trigger.AuditEntry]
	earlier func() error
}

func (a confirmingAudit) Save(context.Context, *trigger.AuditEntry) error { return a.earlier() }

func TestE1_AMoveTrustsNoUnconfirmedRead(t *testing.T) {
	t.Parallel()
	cards := board.New(boardmem.New(), zerolog.Nop())
	read, err := cards.Edit(t.Context(), "acme", "c", overwrite)
	require.NoError(t, err)
	moveTo := func(ctx context.Context, column string) error {
		_, err := cards.EditFrom(ctx, read.Card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card.ColumnID == column {
				return nil, nil, nil
			}
			card.ColumnID = column
			return card, nil, nil
		})
		return err
	}
	moveBack := func(audit trigger.Table[trigger.AuditEntry]) error {
		return moveTo(context.WithValue(t.Context(), chain.MoveKey{}, &chain.Move{Audit: audit}), "todo")
	}
	require.ErrorIs(t, moveBack(&failingAudit{}), chain.ErrUnaudited)

	require.NoError(t, moveBack(confirmingAudit{earlier: func() error { return moveTo(t.Context(), "ready") }}))
	card, err := cards.CardGet(t.Context(), "acme", "c")
	require.NoError(t, err)
	require.Equal(t, "todo", card.ColumnID)
	require.EqualValues(t, 3, card.Rev)
}

// unconfirming is a store whose chains write the card, but don't confirm that.
type unconfirming struct {
	tracker.CardStore
	chain.Store
	chains int
}

func (s *unconfirming) Chained(chain.Provider) chain.Store { return s }

func (s *unconfirming) MoveWrite(ctx context.Context, w chain.MoveWrite) chain.Progress {
	s.chains++
	s.CardsWrite(ctx, w.Card)
	return chain.Audited
}

func TestE1_AnUnconfirmedChainIsNotAppliedTwice(t *testing.T) {
	t.Parallel()
	cards := board.New(boardmem.New(), zerolog.Nop())
	store := &unconfirming{CardStore: cards.Cards}
	cards.Cards = store
	_, err := cards.Edit(t.Context(), "acme", "c", overwrite)
	require.NoError(t, err)

	changed, err := cards.Edit(context.WithValue(t.Context(), chain.MoveKey{}, &chain.Move{}), "acme", "c", overwrite)
	require.NoError(t, err)
	require.Equal(t, 1, store.chains)
	require.EqualValues(t, 2, changed.Card.Rev)
}

func overwrite(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	return &tracker.Card{BoardID: "work", ColumnID: "todo", Position: "V", Title: "A"}, nil, nil
}

// sharing is a store whose writes share commands, and whose chains get to a given point.
type sharing struct {
	chain.Store
	trigger.Table[trigger.AuditEntry]
	reaches  chain.Progress
	writes   batch.Group[bool, bool]
	commands atomic.Int32
}

func (s *sharing) Save(ctx context.Context, _ *trigger.AuditEntry) error {
	_, err := s.writes.Do(ctx, "", "acme", true, func(context.Context, []*batch.Call[bool, bool]) error {
		s.commands.Add(1)
		return nil
	})
	return err
}

func (s *sharing) MoveWrite(ctx context.Context, w chain.MoveWrite) chain.Progress {
	if s.Save(ctx, w.Entry) != nil {
		return 0
	}
	return s.reaches
}

func TestTheOutcomeWaitsForTheTailOnlyAfterALoggedEvent(t *testing.T) {
	t.Parallel()
	for reaches, want := range map[chain.Progress]int32{chain.Logged: 2, chain.CardWritten: 3} {
		synctest.Test(t, func(t *testing.T) {
			store := &sharing{reaches: reaches}
			move := &chain.Move{Audit: store}
			move.Write(t.Context(), store, chain.MoveWrite{})
			saved := make(chan error)
			go func() { saved <- move.SaveOutcome(t.Context(), nil) }()
			synctest.Wait()
			require.NoError(t, store.Save(t.Context(), nil), "in place of the tail's write")
			require.NoError(t, <-saved)
			require.Equal(t, want, store.commands.Load())
		})
	}
}
