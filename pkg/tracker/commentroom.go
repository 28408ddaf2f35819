package tracker

import (
	"slices"
	"time"
)

// How many dropped comments a card remembers by id.
const (
	droppedTrustedMax   = 1000
	droppedOutsidersMax = 200
)

// DroppedComments records the comments that a card has dropped, so that a tracker can't add them
// again. Outsiders have their own record: however much they write, they can't make a trusted
// person's comment look like a dropped one.
type DroppedComments struct {
	Trusted   DropRecord `json:"trusted,omitempty,omitzero"`
	Outsiders DropRecord `json:"outsiders,omitempty,omitzero"`
}

// DropRecord lists the latest dropped comments, and has one time for all earlier ones.
type DropRecord struct {
	// Latest is ordered by time. It is replaced, never changed in place.
	Latest []DroppedComment `json:"latest,omitempty"`
	// Until is the time of the newest comment that is no longer in Latest.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// DroppedComment identifies a dropped comment.
type DroppedComment struct {
	ID string    `json:"id"`
	At time.Time `json:"at"`
}

func (d *DroppedComments) add(c *Comment) {
	switch {
	case c.URL == "" && c.Actor.Via == "": // it was written here, so nothing reports it again
	case c.ByOutsider():
		d.Outsiders.add(c, droppedOutsidersMax)
	default:
		d.Trusted.add(c, droppedTrustedMax)
	}
}

func (r *DropRecord) add(c *Comment, limit int) {
	r.Latest = append(slices.Clone(r.Latest), DroppedComment{c.ID, c.At})
	slices.SortStableFunc(r.Latest, func(a, b DroppedComment) int { return a.At.Compare(b.At) })
	if len(r.Latest) > limit {
		if !r.Covers(r.Latest[0].At) {
			r.Until = r.Latest[0].At
		}
		r.Latest = r.Latest[1:]
	}
}

func (r *DropRecord) lists(id string) bool {
	return slices.ContainsFunc(r.Latest, func(c DroppedComment) bool { return c.ID == id })
}

// Covers reports whether a comment of this time may have been dropped without being listed.
func (r *DropRecord) Covers(at time.Time) bool { return !r.Until.IsZero() && !at.After(r.Until) }

// TooManyComments reports whether the card's counts exceed its limits, so that it needs MakeRoom.
func (c *Card) TooManyComments() bool {
	return c.CommentCount > CommentsMax || c.CommentBytes > CommentsMaxBytes
}

// MakeRoom drops stored comments until a new one fits: first those of outsiders, then the oldest. It
// updates the card, and returns the stored comments that stay. An outsider's comment displaces only
// other outsiders'. If that is not enough, fits is false and only the new comment is dropped.
func (c *Card) MakeRoom(stored []Comment, comment *Comment) (keep []Comment, fits bool) {
	outsiders := slices.DeleteFunc(slices.Clone(stored), func(o Comment) bool { return !o.ByOutsider() })
	trusted := slices.DeleteFunc(slices.Clone(stored), func(o Comment) bool { return o.ByOutsider() })
	c.countComments(append(slices.Clone(trusted), *comment))
	if comment.ByOutsider() && c.TooManyComments() {
		c.countComments(stored)
		c.Dropped.add(comment)
		return stored, false
	}
	slices.SortStableFunc(outsiders, byTime)
	slices.SortStableFunc(trusted, byTime)
	keep = slices.Clone(stored)
	c.countComments(append(slices.Clone(stored), *comment))
	for _, old := range slices.Concat(outsiders, trusted) {
		if !c.TooManyComments() {
			break
		}
		keep = slices.DeleteFunc(keep, func(o Comment) bool { return o.ID == old.ID })
		c.CommentCount--
		c.CommentBytes -= len(old.Body)
		c.Dropped.add(&old)
	}
	return keep, true
}

func (c *Card) countComments(comments []Comment) {
	c.CommentCount = len(comments)
	c.CommentBytes = 0
	for i := range comments {
		c.CommentBytes += len(comments[i].Body)
	}
}
