package provider

import (
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TrackerClock is an optional interface of an IssueReader.
type TrackerClock interface {
	// TrackerNow returns the time on the tracker's clock, or zero if that is unknown. It can be up to a second early.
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
func (c Conn) TrackerNow() time.Time { return c.Clock.TrackerNow() }

// Clock estimates the clock of one hook's tracker. It starts with the Date header of the responses. A proxy can replace
// that header with its own time, so the times of the tracker's items overrule it.
//
// A Clock is safe for concurrent use. A nil Clock learns nothing, and has the time of this process.
type Clock struct {
	// Database, if set, replaces the time of this process.
	Database trigger.Clock

	mu sync.Mutex
	// byDate is how far the latest Date header was ahead of the database.
	byDate time.Duration
	// byItems is how far the tracker is ahead at least, if hasItems is set.
	byItems  time.Duration
	hasItems bool
	// atMost is how far it is ahead at most. It is negative if the latest change was backdated, and otherwise 0.
	atMost time.Duration
}

// Now returns the time on the database's clock.
func (c *Clock) Now() time.Time {
	if c == nil || c.Database == nil {
		return time.Now()
	}
	return c.Database.Now()
}

// NoteDate records the Date header of a response that has just arrived.
func (c *Clock) NoteDate(date time.Time) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byDate = date.Sub(c.Now())
}

// NoteItem records the time of an item that the tracker has just listed. The tracker's clock is at least that late.
func (c *Clock) NoteItem(at time.Time) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if ahead := at.Sub(c.Now()); !c.hasItems || ahead > c.byItems {
		c.byItems = ahead
		c.hasItems = true
	}
}

// NoteChange records a change that the tracker has just listed for the first time. It replaces what earlier items
// have shown, because a clock can be set.
func (c *Clock) NoteChange(change Sighting) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byItems = change.At.Sub(c.Now())
	c.hasItems = true
	c.atMost = 0
	if change.IsBackdated() {
		c.atMost = change.At.Add(time.Second).Sub(change.PolledAt) // At may lack a fraction
	}
}

// TrackerNow implements TrackerClock.
func (c *Clock) TrackerNow() time.Time {
	if c == nil {
		return time.Time{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.Now()
	isSlow := c.atMost < 0
	dateIsEarly := c.hasItems && c.byDate+window.Skew < c.byItems
	switch {
	case isSlow && (dateIsEarly || c.byDate > c.atMost):
		return now.Add(c.byItems)
	case dateIsEarly:
		return now
	}
	return now.Add(c.byDate)
}

// Lead returns how far the tracker's items are known to be dated ahead of the database's clock.
func (c *Clock) Lead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(0, c.byItems)
}

// Sighting is a change that a poll has listed, and that the previous poll has not.
type Sighting struct {
	// At is the time of the change, and Known that of the newest one before it. Both are the tracker's times.
	At, Known time.Time
	// PolledAt is when the previous poll began, on the database's clock.
	PolledAt time.Time
}

// IsBackdated reports whether the change is dated before the poll that has not listed it. The tracker's clock is then
// behind the database's, or the tracker has shown the change late.
func (s Sighting) IsBackdated() bool {
	early := s.PolledAt.Sub(s.At)
	return early > window.Skew && early < window.ClockError
}

// NewsSince returns a time on the tracker's clock from which on all changes have followed the previous poll.
func (s Sighting) NewsSince(now time.Time) time.Time {
	atPoll := s.At.Add(-now.Sub(s.PolledAt))
	since := duration.Later(atPoll, s.Known.Add(time.Second))
	if since.After(s.At) {
		since = s.At
	}
	return since.Truncate(time.Second)
}
