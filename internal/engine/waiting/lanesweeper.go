package waiting

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SweepEvery is the interval of the lane sweeper's rounds.
const SweepEvery = 5 * time.Second

// LaneSweeper repairs lane marks from the rows. A lane's mark is only a hint of
// when its next row is due; a crash between the two writes can lose it, and then
// the row is late by one sweep. Side by side with that, the sweeper releases held
// rows whose pause is over. Any number of sweepers may run; one is preferred.
type LaneSweeper struct {
	*loop.Loop

	Lanes  trigger.Lanes
	Pauses trigger.Table[trigger.Pause]
	Clock  trigger.Clock
	// Release releases held rows (Releaser.ReleaseAll).
	Release func(ctx context.Context) error
	// WakeWorker, if set, is called after lanes were marked.
	WakeWorker func()

	// marked has the lanes that were marked within markAgain, and why: their first row.
	marked map[trigger.LaneMark]time.Time
	epochs trigger.Epochs
	epoch  int64 // of marked
}

// NewLaneSweeper returns the lane sweeper of a replica.
func NewLaneSweeper(s trigger.Store, m *maintenance.Membership, r *Releaser) *LaneSweeper {
	l := &LaneSweeper{Lanes: s, Pauses: s.Pauses(), Clock: s, Release: r.ReleaseAll, WakeWorker: r.Wake, epochs: s}
	l.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: SweepEvery, Failed: "lane sweeper: a round failed; will retry",
		Task: "lanes", Prefers: m.Prefers, Delay: loop.Jitter(SweepEvery), Rests: true,
	}, l.release, l.mark)
	return l
}

// markAgain is how long a lane is not marked again for the same row. A worker that has postponed the
// lane, because its bot has no free slot, need not check it all the time.
const markAgain = time.Minute

// Sweep releases held rows whose pause is over, and marks each lane that is due
// later than its first row. It may be called at any time.
func (s *LaneSweeper) Sweep(ctx context.Context) error {
	return errors.Join(s.release(ctx), s.mark(ctx))
}

func (s *LaneSweeper) release(ctx context.Context) error { return s.Release(ctx) }

func (s *LaneSweeper) mark(ctx context.Context) error {
	search, omission := shards.AllowPartial(ctx)
	late, err := s.Lanes.LanesLate(search)
	if s.epochs != nil && (err != nil || omission.Happened() || s.epoch != s.epochs.Epoch()) {
		// The database was down, so the mark for a freed slot may have been lost.
		s.epoch = s.epochs.Epoch()
		clear(s.marked)
	}
	if err != nil || len(late) == 0 {
		return err
	}
	// Read after the rows: a lane that was resumed since is marked.
	pauses, err := rows.ReadPauses(ctx, s.Pauses, s.Clock, nil)
	if err != nil {
		return fmt.Errorf("pauses: %w", err)
	}
	now := s.Clock.Now()
	marks := slices.DeleteFunc(late, func(m trigger.LaneMark) bool {
		return pauses.Covers(rows.Lane{TenantID: m.TenantID, Name: m.Lane}, now)
	})
	maps.DeleteFunc(s.marked, func(_ trigger.LaneMark, at time.Time) bool { return time.Since(at) >= markAgain })
	marks = slices.DeleteFunc(marks, func(m trigger.LaneMark) bool { return !s.marked[m].IsZero() })
	if len(marks) == 0 {
		return nil
	}
	if err := rows.MarkLanes(ctx, s.Lanes, marks...); err != nil {
		clear(s.marked) // the next round marks them
		return err
	}
	if s.marked == nil {
		s.marked = make(map[trigger.LaneMark]time.Time)
	}
	for _, m := range marks {
		s.marked[m] = time.Now()
	}
	if s.WakeWorker != nil {
		s.WakeWorker()
	}
	return nil
}
