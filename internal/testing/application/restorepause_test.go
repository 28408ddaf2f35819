package application

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	closeReviewed = "  - {name: finish, on: {board: work, to: review}, for: 5m, do: {move: done}}\n"
	closeUnused   = "  - {name: close, on: {board: work, to: todo}, idle: 5m, do: {move: done}}\n"
	sweepReady    = "  - {name: sweep, on: {board: work, to: ready, schedule: '5 * * * *'}, do: {move: done}}\n"
)

// finished returns the keys of the cards in the column done.
func (s *site) finished() (keys []string) {
	s.t.Helper()
	for key, c := range s.keyedCards() {
		if c.ColumnID == "done" {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func (w *world) heldByRestore() int {
	return w.count("effects?state=waiting&reason=" + string(waitcause.RestorePaused))
}

func (w *world) repairAll() {
	w.importAll()
	w.deliver(len(w.queued))
	time.Sleep(moment)
}

func TestW17_ARestoresPauseHoldsTimersUntilTheImport(t *testing.T) {
	virtualOn(t, newFileStore, closeReviewed+closeUnused, func(t *testing.T, w *world) {
		for key, column := range map[string]string{"quiet": "review", "left": "review", "returned": "review", "idle": "todo", "active": "todo"} {
			w.commit(change{Key: key, Create: newCard(column)})
		}
		w.deliver(5)
		time.Sleep(moment)
		w.commit(change{Key: "quiet", Title: "Changed before the backup"})
		w.deliver(1)
		time.Sleep(moment)
		b := w.backUp()
		time.Sleep(4 * time.Minute)
		w.commit(change{Key: "left", Move: "ready"})
		w.commit(change{Key: "returned", Move: "ready"})
		w.commit(change{Key: "returned", Move: "review"})
		w.commit(change{Key: "active", Comment: "Still working on it."})
		w.deliver(4)
		changedAt := time.Now()

		w.stop()
		time.Sleep(time.Minute)
		r := w.restore(b, false)
		assert.Equal(t, 5, r.Timers)
		assert.Equal(t, 5, r.DueTimers)
		w.start()
		time.Sleep(2 * time.Minute)
		assert.Equal(t, 5, w.heldByRestore())
		w.repairAll()
		assert.Empty(t, w.finished())

		w.resumeFleet()
		time.Sleep(3 * moment)
		assert.Equal(t, []string{"idle", "quiet"}, w.finished())
		time.Sleep(time.Until(changedAt.Add(5*time.Minute - moment)))
		assert.Equal(t, []string{"idle", "quiet"}, w.finished())
		time.Sleep(2 * moment)
		assert.Equal(t, []string{"active", "idle", "quiet", "returned"}, w.finished())
	})
}

func TestW17_ARestoresPauseHoldsATimerThatWasDueInTheBackup(t *testing.T) {
	virtualOn(t, newFileStore, closeReviewed, func(t *testing.T, w *world) {
		w.commit(change{Key: "quiet", Create: newCard("review")})
		w.commit(change{Key: "left", Create: newCard("review")})
		w.deliver(2)
		time.Sleep(5*time.Minute - moment)
		claimed := w.outbox.loseTimers(func() {
			time.Sleep(2 * moment)
			w.stop()
		})
		require.Len(t, claimed, 2)
		b := w.backUp()
		w.app.commit(change{Key: "left", Move: "ready"})

		w.restore(b, false)
		w.start()
		time.Sleep(2 * time.Minute)
		assert.Equal(t, 2, w.heldByRestore())
		w.repairAll()
		w.resumeFleet()
		time.Sleep(3 * moment)
		assert.Equal(t, []string{"quiet"}, w.finished())
	})
}

func TestW17_ARestoresPauseHoldsSweepsUntilTheImport(t *testing.T) {
	virtualOn(t, newFileStore, sweepReady, func(t *testing.T, w *world) {
		w.commit(change{Key: "quiet", Create: newCard("ready")})
		w.commit(change{Key: "left", Create: newCard("ready")})
		w.deliver(2)
		b := w.backUp()
		w.stop()
		w.app.commit(change{Key: "left", Move: "todo"})
		w.restore(b, false)
		w.start()
		time.Sleep(10 * time.Minute)
		assert.Empty(t, w.finished())

		w.stop()
		assert.Equal(t, 2, w.restore(w.backUp(), false).Timers)
		w.start()
		w.importAll()
		w.resumeFleet() // before the imports are applied
		time.Sleep(time.Minute)
		w.deliver(2)
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"quiet"}, w.finished())
	})
}

func TestW17_OnlyARestoresPauseHoldsTimers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ resume, holds bool }{
		"a restore takes the fleet's pause over": {holds: true},
		"--resume keeps an ordinary pause":       {resume: true},
	} {
		t.Run(name, func(t *testing.T) {
			virtualOn(t, newFileStore, closeReviewed, func(t *testing.T, w *world) {
				w.send(change{Key: "T-1", Create: newCard("review")})
				own := decode[api.Card](t, w.call("POST cards", `{"board": "work", "column": "review", "title": "Without a key"}`))
				paused := decode[api.Pause](t, w.call("PUT /v1/pause", `{"note": "maintenance"}`))
				time.Sleep(moment)
				w.stop()
				r := w.restore(w.backUp(), c.resume)
				assert.Equal(t, 1, r.Timers)
				assert.Zero(t, r.DueTimers)
				w.start()
				w.call("PUT /v1/pause", "{}") // it changes nothing
				time.Sleep(10 * time.Minute)
				assert.Equal(t, c.holds, w.column("T-1") == "review")
				assert.Equal(t, "done", decode[api.Card](t, w.call("GET cards/"+own.ID, "")).Column)
				pauses, err := trigger.ReadPauses(t.Context(), w.store.Pauses(), w.store.Now())
				require.NoError(t, err)
				require.Len(t, pauses, 1)
				assert.WithinDuration(t, paused.At, pauses[0].At, 0)
			})
		})
	}
}

// An application may send each change as an import.
func TestW17_AnImportRestartsNoTimerWithoutARestore(t *testing.T) {
	virtual(t, closeReviewed, func(t *testing.T, w *world) {
		w.commit(change{Key: "T-1", Create: newCard("review")})
		w.deliver(1)
		time.Sleep(4 * time.Minute)
		w.app.commit(change{Key: "T-1", Title: "Changed"})
		w.repairAll()
		time.Sleep(time.Minute + moment)
		assert.Equal(t, []string{"T-1"}, w.finished())
	})
}
