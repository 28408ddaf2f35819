package providertest

import (
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Abandonable is an optional interface of an Issue that is closed independently of its status.
type Abandonable interface {
	// Abandon closes the issue as not planned. The board's column for that is Dropped.
	Abandon()
	Reopen()
	// Ending returns completed or not_planned; "" if the issue is open, and has no trace of either.
	Ending() string
}

// givesUp moves cards into and out of columns.not_planned, here and on the tracker.
func (w *world) givesUp() {
	issue, ok := w.Open("here").(Abandonable)
	if !ok {
		return
	}
	w.addNotPlannedColumn()
	w.send(w.nextWebhooks()...)
	settle := func(done func() bool) {
		w.t.Helper()
		w.await(func() bool {
			w.send(w.Webhooks()...)
			return done()
		})
		w.fired()
	}
	endings := map[string]string{"dropped": "not_planned", "done": "completed"}
	path := []string{"dropped", "done", "dropped", "review"}
	for _, column := range path {
		w.changeHere("here", tracker.Edit{Column: column}.Apply)
		settle(func() bool { return issue.Ending() == endings[column] })
	}

	delivered := w.Open("delivered").(Abandonable)
	polled := w.Open("polled").(Abandonable)
	w.send(w.nextWebhooks()...)
	w.fired()
	delivered.Abandon()
	settle(func() bool { return len(w.columnsOf("delivered")) > 0 })
	polled.Abandon()
	w.replica.Stop()
	w.start(time.Second)
	w.await(func() bool { return len(w.columnsOf("polled")) > 0 })
	w.poll(map[string]int{})
	polled.Reopen()
	settle(func() bool { return len(w.columnsOf("polled")) > 1 && polled.Ending() == "" })

	require.Equal(w.t, path, w.columnsOf("here"))
	require.Equal(w.t, []string{"dropped"}, w.columnsOf("delivered"))
	require.Equal(w.t, []string{"dropped", "backlog"}, w.columnsOf("polled"))
}

func (w *world) addNotPlannedColumn() {
	ctx := w.t.Context()
	board, err := w.Mem.Boards().Get(ctx, tenantID, boardID)
	require.NoError(w.t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "dropped", Name: "Dropped", Terminal: true})
	board.Revision++
	require.NoError(w.t, w.Mem.Boards().Save(ctx, board))
	hook, err := w.Mem.Hooks().Get(ctx, tenantID, hookID)
	require.NoError(w.t, err)
	hook.Columns.NotPlanned = "dropped"
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(ctx, hook))
}

// columnsOf returns the columns to which a card has moved.
func (w *world) columnsOf(title string) (columns []string) {
	for _, e := range w.Events(w.t) {
		if e.Moved() && e.After.Title == title {
			columns = append(columns, e.After.ColumnID)
		}
	}
	return columns
}
