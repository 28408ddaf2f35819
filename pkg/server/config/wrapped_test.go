package config_test

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func TestWrappedTablesKeepAColumnWithCards(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	_, err := board.New(store, zerolog.Nop()).Change(t.Context(), "acme", "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "work", ColumnID: "todo", Title: "Crash"}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
	})
	require.NoError(t, err)
	writer := config.BoardWriter{Store: struct{ trigger.Tables }{store}, Clock: store}
	work := &tracker.Board{TenantID: "acme", ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}}}
	require.ErrorAs(t, writer.CheckEmpty(t.Context(), work, "todo"), new(*trigger.RefusedError))
}
