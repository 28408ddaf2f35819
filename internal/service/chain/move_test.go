package chain_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/chain"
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
	_, err := cards.Edit(ctx, "acme", "c", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "work", ColumnID: "todo", Title: "A"}, nil, nil
	})
	require.ErrorIs(t, err, chain.ErrUnaudited)
	require.Equal(t, 1, audit.saves)
	_, err = cards.CardGet(ctx, "acme", "c")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}
