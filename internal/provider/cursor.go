package provider

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/text/duration"
)

// Cursor is the part of a stored cursor that says from when on a poll lists changes. It follows the times of the listed
// items, so it does not pass the tracker's clock, whatever the database's clock or a Date header says.
//
// For each page, call Begin, and then Note with the times of its items. After the last page, call Next.
type Cursor struct {
	// Since selects the items that have changed. It is zero for the import, which lists the open ones.
	Since time.Time `json:"since,omitzero"`
	// Began is when the first page was requested, on the database's clock.
	Began time.Time `json:"began,omitzero"`
	// Mark is zero until a poll has compared Since with the tracker's items. Releases up to 0.10.0 drop it.
	Mark Mark `json:"mark,omitzero"`
}

// Mark is what a Cursor knows of the tracker's items.
type Mark struct {
	// Newest is the time of the latest change, which a poll first listed at SeenAt on the database's clock.
	Newest time.Time `json:"newest"`
	SeenAt time.Time `json:"seen_at,omitzero"`
	// PolledAt is when the previous poll began, if that has noted all changes.
	PolledAt time.Time `json:"polled_at,omitzero"`
	// Partial is set if this poll could not read the time of a change.
	Partial bool `json:"partial,omitempty"`
}

// FirstCursor returns the cursor that follows the import of a repository.
func FirstCursor(q Query, overlap time.Duration) Cursor {
	first := Cursor{Since: q.Since.Add(-overlap)}
	if q.SkipImport { // the poll after the import searches further back
		first.Mark.Newest = first.Since.Add(-time.Second)
	}
	return first
}

// Begin prepares the request for a page. If no item has confirmed Since, that may be ahead of the tracker's clock, so the
// list then begins window.ClockError earlier.
func (c *Cursor) Begin(now time.Time) {
	if !c.Began.IsZero() {
		return
	}
	c.Began = now
	confirmed := !c.Mark.Newest.IsZero() && !c.Since.After(now.Add(window.Skew))
	if c.Since.IsZero() || confirmed {
		return
	}
	if c.Since.After(now) {
		c.Since = now
	}
	c.Since = c.Since.Add(-window.ClockError).Truncate(time.Second)
	c.Mark = Mark{Newest: c.Since.Add(-time.Second)}
}

// Note records the times of a page's changes, and returns Page.NewsSince. A time in the future moves nothing.
func (c *Cursor) Note(clock *Clock, times []time.Time) (newsSince time.Time) {
	now, mark := clock.Now(), &c.Mark
	times = slices.DeleteFunc(slices.Clone(times), func(at time.Time) bool {
		return !at.After(mark.Newest) || at.After(now.Add(window.Skew))
	})
	if mark.Newest.IsZero() || len(times) == 0 {
		return time.Time{}
	}
	first := Sighting{At: slices.MinFunc(times, time.Time.Compare), Known: mark.Newest, PolledAt: mark.PolledAt}
	last := first
	last.At = slices.MaxFunc(times, time.Time.Compare)
	mark.Newest = last.At
	mark.SeenAt = now
	if mark.PolledAt.IsZero() {
		clock.NoteItem(last.At)
		return time.Time{}
	}
	clock.NoteChange(last)
	if !first.IsBackdated() {
		return time.Time{}
	}
	return first.NewsSince(now)
}

// Next returns the cursor after the last page. overlap is how long after its time a change may become visible.
//
// The tracker's clock has advanced as much as the database's since the newest change was listed. That gives a time which
// it had reached when the poll began. Once the overlap has passed, the cursor stops just after the newest change.
func (c Cursor) Next(q Query, overlap time.Duration) Cursor {
	if c.Mark.Newest.IsZero() { // an earlier release began this list
		return Cursor{Since: c.Since}
	}
	next := Cursor{Since: c.Since, Mark: Mark{Newest: c.Mark.Newest, SeenAt: c.Mark.SeenAt}}
	if !c.Mark.Partial {
		next.Mark.PolledAt = c.Began
	}
	step := min(c.Began.Sub(c.Mark.SeenAt)-overlap, time.Second)
	if c.Mark.Newest.Before(q.Since.Add(-overlap)) { // it has preceded the connection, and needs no overlap
		step = time.Second
	}
	next.Since = duration.Later(c.Since, c.Mark.Newest.Add(step))
	return next
}
