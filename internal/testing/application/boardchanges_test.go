package application

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// declarer applies board changes to a store without a server.
type declarer struct {
	t     *testing.T
	store trigger.Store
	// tenantID is the test's own, because the cache of lists is shared.
	tenantID string
}

func declareOnBothStores(t *testing.T, test func(t *testing.T, d declarer)) {
	t.Helper()
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		test(t, declarer{t, boardmem.New(), testdb.Name(t)})
	})
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		test(t, declarer{t, testdb.Store(t), testdb.Name(t)})
	})
}

func (d declarer) try(change tracker.BoardChange) (engine.BoardChanged, error) {
	return engine.ApplyBoardChange(d.t.Context(), d.store, board.New(d.store, zerolog.Nop()), d.tenantID, change)
}

func (d declarer) apply(change tracker.BoardChange) engine.BoardChanged {
	d.t.Helper()
	changed, err := d.try(change)
	require.NoError(d.t, err)
	return changed
}

// numberedSnapshot returns a snapshot of the board work in which everything has the version's number.
func numberedSnapshot(version int64) tracker.BoardChange {
	n := strconv.FormatInt(version, 10)
	return tracker.BoardChange{
		Board: "work", Version: version, Title: "Title " + n, Columns: []tracker.Column{{ID: "c" + n}},
		People: []tracker.BoardPerson{{ID: "u" + n}}, Labels: []tracker.BoardLabel{{ID: "l" + n}},
	}
}

// requireWhole requires that the board has all of a numberedSnapshot.
func (d declarer) requireWhole(version int64) {
	d.t.Helper()
	want := numberedSnapshot(version)
	stored, err := d.store.Boards().Get(d.t.Context(), d.tenantID, "work")
	require.NoError(d.t, err)
	people, err := declared.People(d.t.Context(), d.store, stored)
	require.NoError(d.t, err)
	labels, err := declared.Labels(d.t.Context(), d.store, stored)
	require.NoError(d.t, err)
	require.Equal(d.t, want.Title, stored.Title())
	require.Equal(d.t, want.Columns, stored.Columns)
	require.Equal(d.t, []declared.Entry{{ID: want.People[0].ID}}, people.Entries())
	require.Equal(d.t, want.Labels, labels.Entries())
	for _, ref := range []tracker.ListRef{stored.Declared.People, stored.Declared.Labels} {
		_, err := d.store.BoardLists().Get(d.t.Context(), d.tenantID, ref.ID)
		require.NoError(d.t, err, "only the cache has the list %s", ref.ID)
	}
}

func (d declarer) lists() []trigger.BoardList {
	d.t.Helper()
	lists, err := d.store.BoardLists().List(d.t.Context(), d.tenantID)
	require.NoError(d.t, err)
	return lists
}

func TestE10_TheHighestVersionWins(t *testing.T) {
	declareOnBothStores(t, func(t *testing.T, d declarer) {
		assert.True(t, d.apply(numberedSnapshot(4)).Written)
		assert.False(t, d.apply(numberedSnapshot(4)).Written)
		assert.False(t, d.apply(numberedSnapshot(2)).Written)
		other := numberedSnapshot(4)
		other.People[0].Name = "Mona"
		_, err := d.try(other)
		require.ErrorAs(t, err, new(*trigger.VersionError))
		d.requireWhole(4)

		var senders sync.WaitGroup
		for version := int64(5); version <= 12; version++ {
			senders.Go(func() {
				_, err := d.try(numberedSnapshot(version))
				assert.NoError(t, err)
			})
		}
		senders.Wait()
		d.requireWhole(12)
		assert.Len(t, d.lists(), 2)

		retired := d.apply(tracker.BoardChange{Board: "work", Version: 20, Delete: true}).Board
		assert.True(t, retired.IsRetired())
		assert.Empty(t, retired.Columns)
		assert.Empty(t, d.lists())
		assert.False(t, d.apply(numberedSnapshot(19)).Written)
		assert.Equal(t, retired.ID, d.apply(numberedSnapshot(21)).Board.ID)
		d.requireWhole(21)

		d.apply(tracker.BoardChange{Board: "unknown", Version: 2, Delete: true})
		assert.False(t, d.apply(tracker.BoardChange{Board: "unknown", Version: 1}).Written)

		_, err = d.store.TenantPurge(t.Context(), d.tenantID, 1000)
		require.NoError(t, err)
		assert.Empty(t, d.lists())
	})
}

// cutStore fails one call of the boards or their lists.
type cutStore struct {
	trigger.Store
	// left counts down to the call that fails. after says whether that call is made first.
	left  int
	after bool
}

var errCut = errors.New("cut")

func (s *cutStore) around(_ context.Context, _, _ string, do func() error) error {
	if s.left--; s.left != 0 {
		return do()
	}
	if s.after {
		_ = do()
	}
	return errCut
}

func (s *cutStore) Boards() trigger.Table[tracker.Board] {
	return intercept.Table(s.Store.Boards(), s.around)
}

func (s *cutStore) BoardLists() trigger.Table[trigger.BoardList] {
	return intercept.Table(s.Store.BoardLists(), s.around)
}

func TestE10_AnInterruptedBoardChangeIsWholeOrAbsent(t *testing.T) {
	declareOnBothStores(t, func(t *testing.T, d declarer) {
		version := int64(1)
		d.apply(numberedSnapshot(version))
		for _, after := range []bool{false, true} {
			for call := 1; ; call++ {
				version++
				cut := d
				cut.store = &cutStore{Store: d.store, left: call, after: after}
				if _, err := cut.try(numberedSnapshot(version)); err == nil {
					require.Greater(t, call, 4, "too few calls were cut")
					break
				}
				stored, err := d.store.Boards().Get(t.Context(), d.tenantID, "work")
				require.NoError(t, err)
				d.requireWhole(stored.Declared.Version)
				d.apply(numberedSnapshot(version))
				d.requireWhole(version)
				require.Len(t, d.lists(), 2, "the repeat has left a list behind")
			}
		}
	})
}

func TestE10_AReaderFollowsAReplacedList(t *testing.T) {
	declareOnBothStores(t, func(t *testing.T, d declarer) {
		read := d.apply(numberedSnapshot(1)).Board
		current := d.apply(numberedSnapshot(2)).Board
		people, err := declared.People(t.Context(), d.store, read)
		require.NoError(t, err)
		assert.Equal(t, []declared.Entry{{ID: "u2"}}, people.Entries())

		require.NoError(t, d.store.BoardLists().Delete(t.Context(), d.tenantID, current.Declared.Labels.ID, 1))
		_, err = declared.Labels(t.Context(), d.store, current)
		require.ErrorIs(t, err, declared.ErrListMissing)
		same := numberedSnapshot(2)
		same.Version = 3
		d.apply(same)
		d.requireWhole(2)
	})
}

func TestE10_OnlyLiveBoardsCountTowardTheLimit(t *testing.T) {
	declareOnBothStores(t, func(t *testing.T, d declarer) {
		var savers sync.WaitGroup
		const parts = 10
		for part := range parts {
			savers.Go(func() {
				for i := part; i < tracker.DeclaredBoardsMax; i += parts {
					b := &tracker.Board{TenantID: d.tenantID, ID: fmt.Sprint("b", i), Revision: 1, Declared: &tracker.Declaration{Version: 1}}
					assert.NoError(t, d.store.Boards().Save(t.Context(), b))
				}
			})
		}
		savers.Wait()
		_, err := d.try(numberedSnapshot(1))
		require.ErrorContains(t, err, "board: a tenant can have at most 1000 declared boards")
		assert.Empty(t, d.lists())
		d.apply(tracker.BoardChange{Board: "b1", Version: 2, Title: "Still editable"})
		d.apply(tracker.BoardChange{Board: "b1", Version: 3, Delete: true})
		d.apply(numberedSnapshot(1))

		boards, err := declared.ReadBoards(t.Context(), d.store.Boards(), d.tenantID, "b2", "", "b3", "b2", "b4~former", "missing")
		require.NoError(t, err)
		assert.Len(t, boards, 2)
	})
}

func TestE10_RetiredColumnsAreThoseWithCards(t *testing.T) {
	declareOnBothStores(t, func(t *testing.T, d declarer) {
		d.apply(tracker.BoardChange{Board: "work", Version: 1, Columns: []tracker.Column{{ID: "a"}, {ID: "b", Name: "Done", Terminal: true}, {ID: "empty"}}})
		work := d.apply(tracker.BoardChange{Board: "work", Version: 2, Columns: []tracker.Column{{ID: "a"}, {ID: "c", Name: "b"}}}).Board
		for i, column := range []string{"a", "a", "b", "b", "c", "unknown"} {
			card := &tracker.Card{TenantID: d.tenantID, ID: fmt.Sprint("card", i), Rev: 1, BoardID: work.ID, ColumnID: column, Position: "zz", Title: "Title"}
			require.NoError(t, errors.Join(d.store.CardsWrite(t.Context(), tracker.CardWrite{Next: card})...))
		}
		retired, err := declared.RetiredColumns(t.Context(), d.store, work)
		require.NoError(t, err)
		assert.Equal(t, []tracker.Column{{ID: "b", Name: "Done", Terminal: true}, {ID: "unknown"}}, retired)
		assert.True(t, work.IsTerminal("b"))
		_, err = work.FindColumn("move", "b")
		assert.ErrorContains(t, err, "has removed the column Done")
	})
}

func TestE10_TheFirstSnapshotTakesABoardOver(t *testing.T) {
	const rule = "  - {name: tag, on: {board: work, to: ready}, do: {add_labels: [l7]}}\n"
	virtual(t, feed+rule, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("review")})
		const snapshot = `{"board": "work", "version": 4, "title": "Website ", "columns": [{"id": "ready", "name": "Ready"}, {"id": 7}],
			"people": [{"id": "u2", "name": "Zoe"}, {"id": 1, "name": "Mona"}, {"id": "u3", "name": "mona"}], "labels": [{"id": "l7", "name": "Bug", "group": null}]}`
		assert.JSONEq(t, `{"board": "work", "version": 4, "duplicate": false}`, w.call("POST board-changes", snapshot))
		assert.JSONEq(t, `{"board": "work", "version": 4, "duplicate": true}`, w.call("POST board-changes", snapshot))
		status, _ := w.request("POST board-changes", `{"board": "work", "version": 4}`)
		assert.Equal(t, http.StatusConflict, status)
		status, text := w.request("POST board-changes", `{"board": "work", "version": 5, "title": "Other", "people": [{"id": " "}]}`)
		assert.Equal(t, http.StatusUnprocessableEntity, status)
		assert.Contains(t, text, "body.people[0].id")

		shown := decode[api.Board](t, w.call("GET boards/work", ""))
		assert.Equal(t, "Website", shown.Title)
		assert.Equal(t, []tracker.Column{{ID: "ready", Name: "Ready"}, {ID: "7"}}, shown.Columns)
		assert.Equal(t, []tracker.Column{{ID: "review"}}, shown.RetiredColumns)
		view := decode[api.BoardView](t, w.call("GET boards/work/view", ""))
		require.Len(t, view.Columns, 3)
		assert.True(t, view.Columns[2].Retired)
		assert.Len(t, view.Columns[2].Cards, 1)

		first := decode[api.Page[tracker.BoardPerson]](t, w.call("GET boards/work/people?search=MON&limit=1", ""))
		assert.Equal(t, []tracker.BoardPerson{{ID: "1", Name: "Mona"}}, first.Items)
		assert.JSONEq(t, `{"items": [{"id": "u3", "name": "mona"}]}`, w.call("GET boards/work/people?search=MON&after="+first.Next, ""))
		assert.JSONEq(t, `{"items": [{"id": "l7", "name": "Bug"}]}`, w.call("GET boards/work/labels", ""))

		w.send(change{Key: "T-1", Move: "ready"})
		w.until("the board's trigger fires", func() bool { return w.keyedCards()["T-1"].HasLabel("l7") })
		assert.Empty(t, decode[api.Board](t, w.call("GET boards/work", "")).RetiredColumns)

		w.call("POST hooks", `{"name": "github", "provider": "github", "board": "side", "columns": {"open": "todo", "closed": "done"}}`)
		status, text = w.request("POST board-changes", `{"board": "side", "version": 1, "delete": true}`)
		assert.Equal(t, http.StatusUnprocessableEntity, status)
		assert.Contains(t, text, "has the connection github")
	})
}
