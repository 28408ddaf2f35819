package tracker

import "time"

// A dormant card was imported after its issue was closed, and has had no activity since. Only sweeps that lock see it.

const (
	// stateFact has a value while the card's issue is closed.
	stateFact = "state"
	// Version 0.8.0 knows no dormant cards. Its sweeps and timers skip a card whose retiredFact has any value.
	retiredFact  = "repository/retired"
	dormantValue = "dormant"
)

// MakeDormant marks the new card of a closed issue. The closing becomes the card's last move.
func (c *Card) MakeDormant(closedAt time.Time, by Actor) {
	closedAt = closedAt.UTC().Truncate(time.Millisecond)
	c.ImportedClosed = true
	c.Moves = []Move{{Column: c.ColumnID, Rev: 1, At: closedAt, Actor: by}}
	if c.Upstream.Facts == nil {
		c.Upstream.Facts = make(map[string]Fact)
	}
	c.Upstream.Facts[retiredFact] = Fact{Value: dormantValue, At: closedAt}
}

// IsDormant reports whether only sweeps that lock see the card. Version 0.8.0 records activity, but keeps ImportedClosed.
func (c *Card) IsDormant() bool { return c.ImportedClosed && !c.ActiveAt.After(c.CreatedAt) }

// trackDormancy removes the mark after activity, or if the issue is open again. e may be nil.
func (c *Card) trackDormancy(e *BoardEvent) {
	if !c.ImportedClosed {
		return
	}
	active := !c.IsDormant() || (e != nil && e.IsActivity())
	if !active && c.Upstream.Facts[stateFact].Value != "" {
		return
	}
	c.ImportedClosed = false
	if c.Upstream.Facts[retiredFact].Value == dormantValue {
		delete(c.Upstream.Facts, retiredFact)
	}
}
