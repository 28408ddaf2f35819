package boardmongo_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// declare applies a snapshot whose people and labels differ from those of every other version.
func declare(t *testing.T, store trigger.Store, name string, version int64) *tracker.Board {
	t.Helper()
	id := fmt.Sprint(name, version)
	change := tracker.BoardChange{Board: name, Version: version, People: []tracker.BoardPerson{{ID: id}}, Labels: []tracker.BoardLabel{{ID: id}}}
	changed, err := engine.ApplyBoardChange(t.Context(), store, board.New(store, zerolog.Nop()), "acme", change)
	require.NoError(t, err)
	return changed.Board
}

func problemsOf(t *testing.T, store trigger.Store) map[string]ops.Problem {
	t.Helper()
	report, err := (&ops.Fsck{Store: store}).Check(t.Context())
	require.NoError(t, err)
	problems := make(map[string]ops.Problem)
	for _, finding := range report.Findings {
		problems[finding.ID] = finding.Problem
	}
	return problems
}

func TestABackupWithoutASnapshotHasTheListsOfEachBoard(t *testing.T) {
	t.Parallel()
	source := testdb.Store(t)
	require.NoError(t, source.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Revision: 1}))
	declare(t, source, "a", 1)
	declare(t, source, "b", 1)
	source.WithoutSnapshots()

	version := int64(1)
	lists := make(map[string]bool)
	boards := 0
	_, err := source.Dump(t.Context(), func(collection string, raw []byte) error {
		doc := bson.Raw(raw)
		switch collection {
		case "board_lists":
			id := doc.Lookup("id").StringValue()
			require.False(t, lists[id], "a restore rejects a repeated document")
			lists[id] = true
			if version < 4 { // both boards change after their lists were read
				version++
				declare(t, source, "a", version)
				declare(t, source, "b", version)
			}
		case "boards":
			boards++
			require.True(t, lists[doc.Lookup("declared", "people", "id").StringValue()])
			require.True(t, lists[doc.Lookup("declared", "labels", "id").StringValue()])
			version++
			declare(t, source, "b", version) // at first, b has been read and not yet passed on
		}
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, 2, boards)
}

func TestDeclaredBoardsSurviveARestoreIntoEitherStore(t *testing.T) {
	t.Parallel()
	source := testdb.Store(t)
	require.NoError(t, source.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Revision: 1}))
	people := declare(t, source, "a", 1).Declared.People
	insertAll(t, source, "board_outbox", []any{bson.M{"tenant_id": "acme", "board": "a", "version": 2}})
	file := restoreInto["file"](t, backupOf(t, source))
	back := restoreInto["mongodb"](t, backupOf(t, file))
	for _, store := range []trigger.Store{file, back} {
		list, err := store.BoardLists().Get(t.Context(), "acme", people.ID)
		require.NoError(t, err)
		require.Equal(t, []tracker.BoardLabel{{ID: "a1"}}, list.Entries)
		require.Empty(t, problemsOf(t, store))
	}
	restore := restoreOf(backupOf(t, back))
	require.NoError(t, restore.Documents(func(string, []byte) error { return nil }))
	require.Equal(t, 1, restore.BoardChanges)
}

func TestFsckChecksDeclaredBoards(t *testing.T) {
	t.Parallel()
	for name, store := range map[string]trigger.Store{"mongodb": testdb.Store(t), "embedded": boardmem.New()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}))
			for i := range 50 { // a page
				require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: fmt.Sprint("a", i), Revision: 1}))
			}
			declare(t, store, "good", 1)
			lost := declare(t, store, "lost", 1)
			require.NoError(t, errorOf(declared.Labels(ctx, store, lost)), "it is now cached")
			require.NoError(t, store.BoardLists().Delete(ctx, "acme", lost.Declared.Labels.ID, 1))
			for name, ago := range map[string]time.Duration{"interrupted": time.Hour, "switching": 0} {
				b := declare(t, store, name, 1)
				b.Declared.TimersPending = true
				b.Declared.SwitchedAt = store.Now().Add(-ago)
				b.Revision++
				require.NoError(t, store.Boards().Save(ctx, b))
			}
			require.Equal(t, map[string]ops.Problem{"lost": ops.ProblemBoardList, "interrupted": ops.ProblemBoardTimers}, problemsOf(t, store))
		})
	}
}
