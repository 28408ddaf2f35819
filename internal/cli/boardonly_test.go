package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestAChangeThatStaysOnTheBoardSaysSo(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "boards", "create", "work", "--column", "todo,done", "--tenant", "acme")
	work, err := o.store.Boards().Get(t.Context(), "acme", "work")
	require.NoError(t, err)
	board := engine.New(engine.Params{Store: o.store, Logger: zerolog.Nop()}).Board
	for number, id := range map[int64]string{1: "0190a000-0000-7000-8000-000000000001", 2: "0190a000-0000-7000-8000-000000000002"} {
		_, err := board.Edit(t.Context(), "acme", id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			issue := &tracker.External{Provider: "github", Repo: "octo/hello", Number: number}
			return &tracker.Card{TenantID: "acme", ID: id, BoardID: work.ID, ColumnID: "todo", Title: "Issue", External: issue}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
		})
		require.NoError(t, err)
	}
	for _, c := range []struct{ command, part string }{
		{"comment octo/hello#1 Hello", "The comment"},
		{"edit octo/hello#1 --title New", "The new text"},
		{"edit octo/hello#1 --due 3d", "The due date"},
		{"assign octo/hello#1 --add ana", "The change of assignees"},
		{"label octo/hello#1 octo/hello#2 --add bug", "The change of labels"},
		{"delete octo/hello#1", "The deletion"},
	} {
		got := o.run(t, strings.Fields("cards "+c.command+" --tenant acme")...)
		require.Regexp(t, "^"+c.part+" is only on the board: .*\n$", got.err, c.command)
		require.NotContains(t, got.out, "only on the board")
	}
}
