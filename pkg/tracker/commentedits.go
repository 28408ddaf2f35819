package tracker

import "slices"

// RemoveComment returns the stored comments without one that was deleted on its tracker, and updates the card.
// HasComment is true from then on, also in earlier versions. It may change stored.
func (c *Card) RemoveComment(stored []Comment, comment *Comment) []Comment {
	stored = slices.DeleteFunc(stored, comment.hasSameID)
	c.leaveOverflow(comment)
	c.countComments(stored)
	c.Dropped.add(comment)
	c.SetAttachments(map[string][]Attachment{comment.ID: nil})
	return stored
}

// ReplaceComment returns the stored comments with a new version of one, and updates the card. A longer text makes room
// as a new comment does. It may change stored.
func (c *Card) ReplaceComment(stored []Comment, comment *Comment) []Comment {
	c.leaveOverflow(comment)
	keep, fits := c.MakeRoom(slices.DeleteFunc(slices.Clone(stored), comment.hasSameID), comment)
	if !fits {
		return keep
	}
	at := slices.IndexFunc(stored, comment.hasSameID)
	if at < 0 {
		return append(keep, *comment)
	}
	stored[at] = *comment // its place orders the comments of one second
	return slices.DeleteFunc(stored, func(o Comment) bool { return o.ID != comment.ID && !slices.ContainsFunc(keep, o.hasSameID) })
}

func (c *Comment) hasSameID(other Comment) bool { return other.ID == c.ID }

// leaveOverflow removes a comment from Overflow. A full Overflow stands for the comments before it, so Dropped takes over.
func (c *Card) leaveOverflow(comment *Comment) {
	if !slices.ContainsFunc(c.Overflow, comment.hasSameID) {
		return
	}
	if oldest := c.Overflow[0].At; len(c.Overflow) == overflowMax && !c.Dropped.Trusted.Covers(oldest) {
		c.Dropped.Trusted.Until = oldest
	}
	c.Overflow = slices.DeleteFunc(slices.Clone(c.Overflow), comment.hasSameID)
}
