package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// pausesEvery is how often a worker reads the pauses.
	pausesEvery = time.Second
	// pausesMaxAge is how old the pauses may be for a claim. They get old if the worker's
	// rounds fail, if it has no free slot, or if its machine sleeps.
	pausesMaxAge = 3 * pausesEvery
)

// pauseSet holds all pauses.
type pauseSet struct {
	pauses []trigger.Pause
	read   time.Time
	// at is the database's time of the reading.
	at        time.Time
	downtimes []downtime
}

// stale reports whether the pauses are too old for a claim, by this machine's clock or by the
// database's. A sleeping machine stops its own.
func (s pauseSet) stale(now time.Time) bool {
	return max(time.Since(s.read), now.Sub(s.at)) > pausesMaxAge
}

func (s pauseSet) covers(lane laneKey, now time.Time) bool {
	_, paused := s.until(lane, now)
	return paused
}

// until reports whether a lane is paused, and when that ends by itself; zero if it does not.
func (s pauseSet) until(lane laneKey, now time.Time) (end time.Time, paused bool) {
	for i := range s.pauses {
		p := &s.pauses[i]
		if p.Ended(now) || !p.Covers(lane.tenant, lane.lane) {
			continue
		}
		if p.Until.IsZero() {
			return time.Time{}, true
		}
		end, paused = p.Until, true
	}
	return end, paused
}

// own returns the pause that triggerd made for a lane's bot, also if it has ended; nil if there
// is none.
func (s pauseSet) own(lane laneKey) *trigger.Pause {
	for i := range s.pauses {
		p := &s.pauses[i]
		if p.By == trigger.PausedByTriggerd && p.TenantID == lane.tenant && trigger.LaneBot(p.BotID) == lane.lane {
			return p
		}
	}
	return nil
}

// isPaused reports whether a lane is paused. It reads the pauses if the loop has not done so lately.
func (w *EffectWorker) isPaused(ctx context.Context, run *workerRun, lane laneKey, now time.Time) (bool, error) {
	s := run.pauses.Load()
	if s == nil {
		return true, nil // nothing is claimed before the first round
	}
	if !s.stale(now) {
		return s.covers(lane, now), nil
	}
	pauses, err := w.Pauses.List(ctx, "")
	return pauseSet{pauses: pauses}.covers(lane, now), err
}

// pauseWatch caches the pauses for one loop.
type pauseWatch struct {
	set  pauseSet
	next time.Time
}

func (w *pauseWatch) load(ctx context.Context, store trigger.Table[trigger.Pause], clock trigger.Clock) (pauseSet, error) {
	now := time.Now()
	if now.Before(w.next) && !w.set.stale(clock.Now()) {
		return w.set, nil
	}
	pauses, err := store.List(ctx, "")
	if err != nil {
		return pauseSet{}, err
	}
	at := clock.Now()
	set := pauseSet{pauses: pauses, read: now, at: at, downtimes: w.set.downtimesAt(at, pauses)}
	w.set, w.next = set, now.Add(pausesEvery)
	return w.set, nil
}
