package engine

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// downtimeMin is the length of the shortest downtime.
	downtimeMin = time.Hour
	// downtimeKept is how long a worker remembers a downtime after its end.
	downtimeKept = 7 * 24 * time.Hour
)

// downtime is a span in which no launch was attempted, so it does not count towards a bot's retry_for
// (W5, retries). Either the bot was paused, or the worker could not read the pauses: it was stopped, its
// machine slept, or its database was down.
type downtime struct {
	from, to time.Time
	pause    *trigger.Pause // nil if the worker was down
}

// downtimesAt returns the downtimes that are known after the next reading of the pauses, in the order
// of their ends. All time before the first reading is a downtime.
func (s *pauseSet) downtimesAt(now time.Time, pauses []trigger.Pause) []downtime {
	known := slices.Clip(s.downtimes) // attempts still read the old list
	for len(known) > 0 && now.Sub(known[0].to) > downtimeKept {
		known = known[1:]
	}
	if now.Sub(s.at) >= downtimeMin {
		known = append(known, downtime{from: s.at, to: now})
	}
	// Pauses that end by themselves are left out: the bot is still tried between them.
	stillPaused := make(map[string]bool, len(pauses))
	for i := range pauses {
		stillPaused[trigger.KeyOf(&pauses[i]).ID] = pauses[i].Until.IsZero()
	}
	for _, p := range s.pauses {
		if p.Until.IsZero() && !stillPaused[trigger.KeyOf(&p).ID] && now.Sub(p.At) >= downtimeMin {
			known = append(known, downtime{from: p.At, to: now, pause: &p})
		}
	}
	return known
}

// downSince returns how much downtime a lane has had after a point in time. Overlaps count once.
func (s *pauseSet) downSince(lane laneKey, since time.Time) (sum time.Duration) {
	uncounted := s.at.Sub(since)
	for _, d := range slices.Backward(s.downtimes) {
		from, to := max(d.from.Sub(since), 0), min(d.to.Sub(since), uncounted)
		if from < to && (d.pause == nil || d.pause.Covers(lane.tenant, lane.lane)) {
			sum, uncounted = sum+to-from, from
		}
	}
	return sum
}

// downSinceFailure returns how much downtime the row has had since its latest failure.
func (w *EffectWorker) downSinceFailure(row *trigger.Effect) time.Duration {
	run, n := w.running.Load(), len(row.Errors)
	if run == nil || run.pauses.Load() == nil || n == 0 {
		return 0
	}
	s := *run.pauses.Load()
	if now := w.Clock.Now(); now.Sub(s.at) >= downtimeMin { // the loop has not noticed it yet
		s.downtimes, s.at = s.downtimesAt(now, s.pauses), now
	}
	return s.downSince(laneKey{row.TenantID, row.Lane}, row.Errors[n-1].At)
}
