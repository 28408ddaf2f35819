package provider

import "time"

// TrackerClock is an optional interface of an IssueReader.
type TrackerClock interface {
	// TrackerNow returns the time on the tracker's clock, or zero if that is unknown. The result comes from the
	// latest response's Date header, so it can be up to a second early.
	TrackerNow() time.Time
}

// ClockLag returns how far the clock of a reader's tracker is known to be behind now. reader may be nil.
func ClockLag(reader IssueReader, now time.Time) time.Duration {
	clock, ok := reader.(TrackerClock)
	if !ok {
		return 0
	}
	trackerNow := clock.TrackerNow()
	if trackerNow.IsZero() {
		return 0
	}
	return max(0, now.Sub(trackerNow)-time.Second)
}

// TrackerNow implements TrackerClock for the clients that Open returns.
func (c Conn) TrackerNow() time.Time {
	if c.clockAhead == nil {
		return time.Time{}
	}
	ahead := c.clockAhead.Load()
	if ahead == nil {
		return time.Time{}
	}
	return time.Now().Add(*ahead)
}
