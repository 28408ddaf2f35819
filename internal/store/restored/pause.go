package restored

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// After a restore, a keyed card is as old as the backup until its application has imported it again. So the restore's
// pause, unlike any other, also holds the timers and sweeps of keyed cards (W17, waits).

func fleetPause(ctx context.Context, store trigger.Tables) (*trigger.Pause, error) {
	pause, err := store.Pauses().Get(ctx, "", trigger.KeyOf(&trigger.Pause{}).ID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the pause of all launches: %w", err)
	}
	return pause, nil
}

// Pause pauses the fleet for a restore from a backup that began at backupAt. If the backup has a pause of the fleet,
// the restore takes that pause over, and returns it as it was.
func Pause(ctx context.Context, store trigger.Store, backupAt time.Time) (earlier *trigger.Pause, err error) {
	if earlier, err = fleetPause(ctx, store); err != nil {
		return nil, err
	}
	pause := &trigger.Pause{
		By: "restore", Note: "restored from the backup of " + backupAt.UTC().Format(time.RFC3339),
		At: store.Now(), BackupAt: backupAt, Revision: 1,
	}
	if earlier != nil {
		pause.At = earlier.At // launches have waited since then, which must not count towards retry_for
		pause.Revision = earlier.Revision + 1
		if !earlier.BackupAt.IsZero() { // the cards may still be those of an earlier restore
			pause.BackupAt = earlier.BackupAt
		}
	}
	if err := store.Pauses().Save(ctx, pause); err != nil {
		return nil, fmt.Errorf("pause all launches: %w", err)
	}
	return earlier, nil
}

// Holds reports whether a restore's pause holds the row: that of a keyed card's timer or sweep, but no action of its `then`.
func Holds(row *trigger.Effect) bool {
	firedByTime := (row.Timer != "" || row.Event.Swept()) && row.Job() != trigger.JobThen
	return firedByTime && row.Event.OfKeyedCard()
}

// Watch reads a restore's pause for one replica. No replica runs during a restore, so such a pause is older than the
// replica, and a Watch that has once found none never reads again. The zero value is ready.
type Watch struct {
	ended atomic.Bool
}

// Pause returns the restore's pause, or nil if there is none. Call it before reading the outbox and the cards, which
// have the imports once the pause has ended.
func (w *Watch) Pause(ctx context.Context, store trigger.Tables) (*trigger.Pause, error) {
	if w.ended.Load() {
		return nil, nil
	}
	pause, err := fleetPause(ctx, store)
	if err != nil {
		return nil, err
	}
	if pause == nil || pause.BackupAt.IsZero() {
		w.ended.Store(true)
		return nil, nil
	}
	return pause, nil
}
