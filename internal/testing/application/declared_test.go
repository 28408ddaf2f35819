package application

import (
	"fmt"
	"net/http"
	"slices"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file is the part of a history in which the application declares its boards.

// declaredRules add people and labels that come and go, and labels of one group.
const declaredRules = `
  - {name: triage, on: {board: work, to: todo}, do: {add_labels: [high], assign: [u3]}, max_per_minute: 0}
  - {name: relax, on: {board: work, to: review}, do: {add_labels: [low]}, max_per_minute: 0}
`

// declaredHistory has what the histories with declared boards must also cover.
var declaredHistory = []string{
	"repeated snapshot", "outdated snapshot", "card before its board", "card in an unknown column", "card on a deleted board",
	"removed column", "added column", "removed person", "added person", "removed label", "added label",
	"deleted board", "returned board", "timer after a return",
	"echo", "skipped echo", "bulk change", "lock", "removed date", "group in a change", "group in an action",
	"refused column", "refused person", "refused label", "refused lock", "skipped move", "skipped name",
}

// declaredBoards are the application's. The file has the first two.
var declaredBoards = []string{"work", "side", "extra"}

// knownBoard is a snapshot that triggerd has accepted, at some time from sentAt to confirmedAt.
type knownBoard struct {
	boardChange
	sentAt, confirmedAt time.Time
}

// declareBoards commits the first snapshots. They are delayed like all others.
func (h *history) declareBoards() {
	h.app.boards = make(map[string]boardChange)
	for _, name := range declaredBoards {
		h.boardsQueued = append(h.boardsQueued, h.app.commitBoard(wholeBoard(name), 0))
	}
}

func (h *history) declaredStep() {
	key := h.anyKey()
	switch n := h.random.IntN(100); {
	case n < 8:
		h.editBoard(pick(h.random, "work", "work", "work", "work", "side", "extra"))
	case n < 18:
		h.deliverBoard()
	case n < 25 && h.app.card(key).exists:
		h.enqueue(committed{change: h.app.declaredWork(h.random, key)})
	case n == 25:
		column := pick(h.random, "ready", "review")
		h.gesture("work", func(card) (change, bool) { return change{Move: column}, true })
	case n == 26, n == 27:
		h.moveIntoRemovedColumn(key, pick(h.random, "todo", "ready", "review"))
	case n >= 60: // the network keeps up with the further changes
		h.deliverChange()
	case n >= 40:
		h.deliverLaunch()
	}
}

// editBoard commits a snapshot. Sometimes the same transaction clears away the cards that have lost their place.
func (h *history) editBoard(name string) {
	b := h.app.editBoard(h.random, name)
	h.boardsQueued = append(h.boardsQueued, b)
	if h.random.IntN(2) == 0 {
		return
	}
	h.gesture(name, func(c card) (change, bool) {
		if b.Delete {
			return change{Delete: true}, true
		}
		return change{Move: "todo"}, b.retires(c.Column)
	})
}

// moveIntoRemovedColumn moves triggerd's copy into a column that the application has just removed, and later restores.
// The other steps rarely meet in this way.
func (h *history) moveIntoRemovedColumn(key, column string) {
	own := h.app.card(key)
	copied := h.keyedCards()[key]
	board := h.app.board(own.board)
	if !own.exists || copied == nil || board.Delete || board.retires(column) || h.latestKnown(tracker.NameOf(copied.BoardID)).retires(column) {
		return
	}
	without := board
	without.Columns = slices.DeleteFunc(slices.Clone(board.Columns), func(e entry) bool { return e.ID == column })
	h.boardsQueued = append(h.boardsQueued, h.app.commitBoard(without, 0))
	h.call("POST cards/"+copied.ID+"/move", fmt.Sprintf(`{"column": %q}`, column))
	time.Sleep(time.Second)
	for h.launches = append(h.launches, h.takeInbox()...); len(h.launches) > 0; {
		h.storeLaunch(0, false)
	}
	h.boardsQueued = append(h.boardsQueued, h.app.commitBoard(board, 0))
}

// gesture commits one bulk change of a board's cards.
func (h *history) gesture(board string, changeOf func(card) (c change, changes bool)) {
	id := fmt.Sprint("gesture-", len(h.commits))
	for _, have := range h.app.cardsOn(board) {
		if c, changes := changeOf(have); changes {
			c.Key = have.Key
			c.Actor = "u1"
			c.Bulk = id
			h.enqueue(committed{change: h.app.commit(c)})
		}
	}
}

func (h *history) enqueueRefusals() {
	for _, c := range h.app.takeRefusals() {
		h.cover("refused column", c.Move != "")
		h.cover("refused person", len(c.Unassign) > 0)
		h.cover("refused label", len(c.RemoveLabels) > 0)
		h.cover("refused lock", c.Locked != nil)
		h.enqueue(committed{change: c})
	}
}

func (h *history) cover(what string, happened bool) {
	if happened {
		h.happened.Store(what, true)
	}
}

// deliverBoard sends any snapshot that is on its way, and sometimes keeps it to send it again.
func (h *history) deliverBoard() {
	if len(h.boardsQueued) == 0 {
		return
	}
	i := h.random.IntN(len(h.boardsQueued))
	sent := knownBoard{boardChange: h.boardsQueued[i]}
	synctest.Wait() // what the server does at this instant precedes the snapshot
	sent.sentAt = h.store.Now()
	status, text := h.request("POST board-changes", asJSON(h.t, sent.boardChange))
	sent.confirmedAt = h.store.Now()
	require.Equal(h.t, http.StatusOK, status, text)
	time.Sleep(time.Millisecond)

	was := h.latestKnown(sent.Board)
	require.Equal(h.t, sent.Version <= was.Version, decode[struct{ Duplicate bool }](h.t, text).Duplicate, text)
	h.cover("repeated snapshot", sent.Version == was.Version)
	h.cover("outdated snapshot", sent.Version < was.Version)
	if sent.Version > was.Version {
		h.known[sent.Board] = append(h.known[sent.Board], sent)
		h.coverDifference(was, sent.boardChange)
	}
	if h.random.IntN(4) > 0 {
		h.boardsQueued = slices.Delete(h.boardsQueued, i, i+1)
	}
}

func (h *history) coverDifference(was, is boardChange) {
	h.cover("deleted board", is.Delete)
	h.cover("returned board", was.Delete && !is.Delete)
	if was.Version == 0 || was.Delete || is.Delete {
		return
	}
	for what, grown := range map[string]int{
		"column": len(is.Columns) - len(was.Columns), "person": len(is.People) - len(was.People), "label": len(is.Labels) - len(was.Labels),
	} {
		h.cover("added "+what, grown > 0)
		h.cover("removed "+what, grown < 0)
	}
}

// latestKnown returns the snapshot that triggerd must have; the zero value if it has none.
func (h *history) latestKnown(board string) boardChange {
	if snapshots := h.known[board]; len(snapshots) > 0 {
		return snapshots[len(snapshots)-1].boardChange
	}
	return boardChange{}
}

// column returns the column into which the change puts its card, or "".
func (c *change) column() string {
	switch {
	case c.Create != nil:
		return c.Create.Column
	case c.Import != nil:
		return c.Import.Column
	}
	return c.Move
}

// awaitsBoard reports whether a change names a board or a column that the file lacks, before the board's first snapshot.
// A card that changes only its board keeps its column's id. No other change may wait.
func (h *history) awaitsBoard(c *committed) bool {
	column := c.column()
	if changesOnlyBoard := column == "" && c.Board != ""; changesOnlyBoard {
		copied := h.keyedCards()[c.Key]
		require.NotNil(h.t, copied, c.Key)
		column = copied.ColumnID
	}
	if column == "" || h.latestKnown(c.board).Version > 0 {
		return false
	}
	return c.board == "extra" || column == "later"
}

// withKnownGroups returns a change that has just been applied, with the removals that triggerd's groups imply.
func (h *history) withKnownGroups(c *committed) change {
	known := h.latestKnown(c.board)
	h.cover("card in an unknown column", c.column() != "" && !known.Delete && known.retires(c.column()))
	h.cover("card on a deleted board", c.column() != "" && known.Delete)
	h.cover("lock", c.Locked != nil && *c.Locked)
	h.cover("removed date", c.RemoveDue)
	applied := c.change
	applied.RemoveLabels = slices.Concat(c.RemoveLabels, known.rivalsOf(c.AddLabels))
	return applied
}
