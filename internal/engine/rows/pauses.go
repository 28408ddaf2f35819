package rows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// pausesEvery is how often a worker reads the pauses.
	pausesEvery = time.Second
	// PausesMaxAge is how old the pauses may be for a claim. They get old if the worker's
	// rounds fail, if it has no free slot, or if its machine sleeps.
	PausesMaxAge = 3 * pausesEvery
	// DowntimeMin is the length of the shortest downtime.
	DowntimeMin = time.Hour
	// downtimeKept is how long a worker remembers a downtime after its end.
	downtimeKept = 7 * 24 * time.Hour
)

// Pauses is one reading of all pauses, which stop lanes. It is read-only.
type Pauses struct {
	pauses []trigger.Pause
	// read is this machine's time of the reading, and at the database's.
	read, at  time.Time
	downtimes []downtime
}

// ReadPauses reads the pauses. previous, which may be nil, is the reading before it.
func ReadPauses(ctx context.Context, store trigger.Table[trigger.Pause], clock trigger.Clock, previous *Pauses) (*Pauses, error) {
	read := time.Now()
	pauses, err := store.List(ctx, "")
	if err != nil {
		return nil, err
	}
	return NewPauses(pauses, read, clock.Now(), previous), nil
}

// NewPauses returns a reading that began at this machine's time read, and ended at the database's time at.
func NewPauses(pauses []trigger.Pause, read, at time.Time, previous *Pauses) *Pauses {
	return &Pauses{pauses: pauses, read: read, at: at, downtimes: cmp.Or(previous, &Pauses{}).downtimesAt(at, pauses)}
}

// Due reports whether it is time for the next reading.
func (s *Pauses) Due(now time.Time) bool { return time.Since(s.read) >= pausesEvery || s.Stale(now) }

// Stale reports whether the pauses are too old for a claim, by this machine's clock or by the
// database's. A sleeping machine stops its own.
func (s *Pauses) Stale(now time.Time) bool {
	return max(time.Since(s.read), now.Sub(s.at)) > PausesMaxAge
}

// Covers reports whether a lane is paused.
func (s *Pauses) Covers(lane Lane, now time.Time) bool { return s.Covering(lane, now) != nil }

// Until reports whether a lane is paused, and when that ends by itself; zero if it does not.
func (s *Pauses) Until(lane Lane, now time.Time) (end time.Time, paused bool) {
	if p := s.Covering(lane, now); p != nil {
		return p.Until, true
	}
	return time.Time{}, false
}

// Covering returns the pause that stops a lane, or nil. It prefers a pause that does not end by itself.
func (s *Pauses) Covering(lane Lane, now time.Time) (covering *trigger.Pause) {
	for i := range s.pauses {
		p := &s.pauses[i]
		if p.Ended(now) || !p.Covers(lane.TenantID, lane.Name) {
			continue
		}
		if p.Until.IsZero() {
			return p
		}
		covering = p
	}
	return covering
}

// Automatic returns the pause that triggerd created for a lane's bot, also if it has ended; nil if there
// is none.
func (s *Pauses) Automatic(lane Lane) *trigger.Pause {
	for i := range s.pauses {
		p := &s.pauses[i]
		if p.By == trigger.PausedByTriggerd && p.TenantID == lane.TenantID && trigger.LaneBot(p.BotID) == lane.Name {
			return p
		}
	}
	return nil
}

// Access is which rows of a lane the pauses let begin.
type Access int

// The kinds of access.
const (
	Unpaused Access = iota
	ProbesOnly
	Paused
)

// Access returns which rows of a lane may begin.
func (s *Pauses) Access(lane Lane, now time.Time) Access {
	end, paused := s.Until(lane, now)
	if !paused {
		return Unpaused
	}
	if p := s.Automatic(lane); p != nil && !end.IsZero() && (p.Cause == botpace.Errors || probesPassBusy(p, now)) {
		return ProbesOnly
	}
	return Paused
}

// probesPassBusy reports whether the pause of a busy bot only stops the launches that the bot has rejected before.
func probesPassBusy(p *trigger.Pause, now time.Time) bool {
	return p.Cause == botpace.Busy && !p.ProbesFrom.IsZero() && !now.Before(p.ProbesFrom)
}

// WasBusy reports whether an automatic pause, which may be nil, shows that its bot has a learned pace.
func WasBusy(p *trigger.Pause, now time.Time) bool {
	isRest := p != nil && (p.Cause == botpace.Busy || p.Cause == botpace.Recovered)
	return isRest && now.Sub(p.Until) < botpace.Remembered
}

// SuccessChanges reports whether EndAutomaticPause would change a pause, which may be nil. A rest lasts as long as
// the bot has asked, also if the bot accepts an earlier request meanwhile.
func SuccessChanges(p *trigger.Pause, now time.Time) bool {
	if p == nil || p.By != trigger.PausedByTriggerd || p.Until.IsZero() {
		return false
	}
	return !WasBusy(p, now) || (p.Cause == botpace.Busy && p.Ended(now)) || probesPassBusy(p, now)
}

// EndAutomaticPause ends the pause of a bot's open circuit breaker, because the bot has accepted a launch. A recent
// rest stays stored, because it tells all replicas to keep the bot's pace. The result says whether the lane was paused until now.
func EndAutomaticPause(ctx context.Context, pauses trigger.Table[trigger.Pause], tenantID, botID string, now time.Time) (resumed bool) {
	id := trigger.KeyOf(&trigger.Pause{TenantID: tenantID, BotID: botID}).ID
	have, err := pauses.Get(ctx, "", id)
	if err != nil || !SuccessChanges(have, now) {
		return false
	}
	// After an error the pause ends by itself, and the next launch repeats the write.
	if WasBusy(have, now) {
		resumed = !have.Ended(now)
		if resumed {
			have.Until = now
		}
		have.Cause = botpace.Recovered
		have.ProbesFrom = time.Time{}
		have.Revision++
		return pauses.Save(ctx, have) == nil && resumed
	}
	return pauses.Delete(ctx, "", id, have.Revision) == nil && !have.Ended(now)
}

// downtime is a span in which no launch was attempted, so it does not count towards a bot's retry_for
// (W5, retries). Either the bot was paused, or the worker could not read the pauses: it was stopped, its
// machine slept, or its database was down.
type downtime struct {
	from, to time.Time
	pause    *trigger.Pause // nil if the worker was down
}

// downtimesAt returns the downtimes that are known after the next reading of the pauses, in the order
// of their ends. All time before the first reading is a downtime.
func (s *Pauses) downtimesAt(now time.Time, pauses []trigger.Pause) []downtime {
	known := slices.Clip(s.downtimes) // attempts still read the old list
	for len(known) > 0 && now.Sub(known[0].to) > downtimeKept {
		known = known[1:]
	}
	if now.Sub(s.at) >= DowntimeMin {
		known = append(known, downtime{from: s.at, to: now})
	}
	// Pauses that end by themselves are left out: the bot is still tried between them.
	stillPaused := make(map[string]bool, len(pauses))
	for i := range pauses {
		stillPaused[trigger.KeyOf(&pauses[i]).ID] = pauses[i].Until.IsZero()
	}
	for _, p := range s.pauses {
		if p.Until.IsZero() && !stillPaused[trigger.KeyOf(&p).ID] && now.Sub(p.At) >= DowntimeMin {
			known = append(known, downtime{from: p.At, to: now, pause: &p})
		}
	}
	return known
}

// DowntimeSince returns how much downtime a lane has had between two points in time. Overlaps count once.
func (s *Pauses) DowntimeSince(lane Lane, since, now time.Time) (sum time.Duration) {
	downtimes, at := s.downtimes, s.at
	if now.Sub(at) >= DowntimeMin { // no reading has noticed it yet
		downtimes, at = s.downtimesAt(now, s.pauses), now
	}
	uncounted := at.Sub(since)
	for _, d := range slices.Backward(downtimes) {
		from, to := max(d.from.Sub(since), 0), min(d.to.Sub(since), uncounted)
		if from < to && (d.pause == nil || d.pause.Covers(lane.TenantID, lane.Name)) {
			sum += to - from
			uncounted = from
		}
	}
	return sum
}
