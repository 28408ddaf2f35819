package tracker

import "slices"

// BlockersMax is how many blockers people can give a card. A tracker can add as many again.
const BlockersMax = 50

// KindBlockersChanged events report a change of Card.BlockedBy. Triggers can't name the kind.
const KindBlockersChanged Kind = "card.blockers_changed"

// Blocker is an entry of Card.BlockedBy. It blocks while its card exists and is not in a terminal column.
type Blocker struct {
	CardID string `json:"card_id"`
	// Tracker is set if the entry comes from the external tracker. A card that people have also
	// listed here has two entries, so that neither side removes the other's.
	Tracker bool `json:"tracker,omitempty"`
}

// BlockerIDs returns the ids of the cards in BlockedBy, each once.
func (c *Card) BlockerIDs() (ids []string) {
	for _, b := range c.BlockedBy {
		if !slices.Contains(ids, b.CardID) {
			ids = append(ids, b.CardID)
		}
	}
	return ids
}

// setBlockers replaces the entries of one origin, unless ids is nil. Entries that stay keep their order.
func (c *Card) setBlockers(ids *[]string, fromTracker bool) error {
	switch {
	case ids == nil:
		return nil
	case len(*ids) > BlockersMax:
		return Fieldf("blocked_by", "must have at most %d cards", BlockersMax)
	case slices.Contains(*ids, c.ID):
		return Fieldf("blocked_by", "a card can't block itself")
	}
	c.BlockedBy = slices.DeleteFunc(c.BlockedBy, func(b Blocker) bool {
		return b.Tracker == fromTracker && !slices.Contains(*ids, b.CardID)
	})
	for _, id := range *ids {
		if b := (Blocker{CardID: id, Tracker: fromTracker}); !slices.Contains(c.BlockedBy, b) {
			c.BlockedBy = append(c.BlockedBy, b)
		}
	}
	return nil
}
