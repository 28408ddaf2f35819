package gate

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Visit is the visit of a lane, with the pause that its round has found.
type Visit struct {
	*admission.Visit
	paused   bool
	pauseEnd time.Time // zero if the pause does not end by itself
}

// BeginVisits begins the visits of the due lanes that a round has read, as far as the worker has slots.
func (g *Gate) BeginVisits(ctx context.Context, round *admission.Round, lanes []trigger.Lane) (visits []Visit, err error) {
	// A lane that seems paused may have been resumed: read the pauses again. If it is
	// resumed after that, the resume marks it anew, and rescheduling it has no effect.
	pauses := g.pauses.Load()
	now := g.p.Clock.Now()
	isPaused := func(l trigger.Lane) bool {
		lane := rows.Lane{TenantID: l.TenantID, Name: l.Lane}
		return pauses.Covers(lane, now) || g.openedElsewhere(pauses, lane) != nil
	}
	if pauses == nil || pauses.Due(now) || slices.ContainsFunc(lanes, isPaused) {
		if pauses, err = rows.ReadPauses(ctx, g.p.Pauses, g.p.Clock, pauses); err != nil {
			return nil, err
		}
		g.pauses.Store(pauses)
	}
	for _, l := range lanes {
		lane := rows.Lane{TenantID: l.TenantID, Name: l.Lane}
		if p := g.openedElsewhere(pauses, lane); p != nil {
			g.p.Pool.AdoptBreaker(lane, now.Sub(p.At))
		}
	}
	access := func(lane rows.Lane) rows.Access { return pauses.Access(lane, now) }
	for _, admitted := range round.Admit(lanes, access) {
		v := Visit{Visit: admitted}
		v.pauseEnd, v.paused = pauses.Until(v.Key, now)
		if p := pauses.Automatic(v.Key); p != nil && !v.pauseEnd.IsZero() && p.ProbesFrom.After(now) {
			v.pauseEnd = p.ProbesFrom
		}
		visits = append(visits, v)
	}
	return visits, nil
}

// openedElsewhere returns the pause of a bot that responds with errors, if this worker's breaker doesn't know of
// them. Such a worker would send the bot its whole share when the pause ends.
func (g *Gate) openedElsewhere(pauses *rows.Pauses, lane rows.Lane) *trigger.Pause {
	p := pauses.Automatic(lane)
	if p == nil || p.Cause != botpace.Errors || g.p.Pool.HasOpened(lane) {
		return nil
	}
	return p
}

// SetPauses replaces the pauses with a reading that began at this machine's time read.
func (g *Gate) SetPauses(pauses []trigger.Pause, read time.Time) {
	g.pauses.Store(rows.NewPauses(pauses, read, g.p.Clock.Now(), g.pauses.Load()))
}

// Stopped reports whether a pause or an open circuit breaker lets the visit claim nothing, and until when. The time is
// zero if only a person ends the pause: the resume marks the lane again.
func (g *Gate) Stopped(v Visit) (until time.Time, stopped bool) {
	switch {
	case v.Probe:
		return time.Time{}, false
	case v.paused:
		g.wakeAt(v.Key, v.pauseEnd)
		return v.pauseEnd, true
	case !v.StoppedUntil.IsZero():
		return g.p.Clock.Now().Add(time.Until(v.StoppedUntil)), true
	}
	return time.Time{}, false
}

// AfterProbe returns when a lane with an open circuit breaker is due again. retryAt is that of the probe's claim.
func (g *Gate) AfterProbe(v Visit, retryAt time.Time) time.Time {
	now := g.p.Clock.Now()
	closesAt := v.pauseEnd
	if !v.paused {
		closesAt = now.Add(max(0, time.Until(v.StoppedUntil)))
	}
	if retryAt.IsZero() { // an untried row may become due without a new mark
		retryAt = now.Add(botpace.ProbeEvery)
	}
	if retryAt.Before(closesAt) {
		return retryAt
	}
	return closesAt
}

// DowntimeSinceFailure returns how much downtime a row has had since its latest failure (W5, retries).
func (g *Gate) DowntimeSinceFailure(row *trigger.Effect) time.Duration {
	pauses := g.pauses.Load()
	n := len(row.Errors)
	if pauses == nil || n == 0 {
		return 0
	}
	return pauses.DowntimeSince(rows.LaneOf(row), row.Errors[n-1].At, g.p.Clock.Now())
}
