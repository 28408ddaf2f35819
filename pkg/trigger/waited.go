package trigger

import "time"

// Waited refers to the card changes that were waiting in an outbox when a subscription was enabled. They don't fire it
// (T7, new triggers). It is zero if there were none.
type Waited struct {
	// ID and Parts name the receipts that list the changes.
	ID    string `json:"id,omitempty"`
	Parts int    `json:"parts,omitempty"`
	// UpTo is set if PostgreSQL could not list its changes. All changes up to this position count as waiting.
	UpTo int64     `json:"up_to,omitempty"`
	At   time.Time `json:"at"`
}

// WaitedSpan stands for a card's changes whose tracker.AppliedChange.Number is between From and To, inclusive.
type WaitedSpan struct {
	CardID string `json:"card_id"`
	From   int64  `json:"from"`
	To     int64  `json:"to"`
}

// MayHaveWaited reports whether s.Waited may exclude an event. It excludes none from a timer, and ends with its receipts.
func (s *Subscription) MayHaveWaited(e *Event) bool {
	if s.Waited.At.IsZero() || s.Timed() || e.Change.Version == 0 {
		return false
	}
	return e.Fires == "" && e.LoggedAt.Before(s.Waited.At.Add(deliveriesKept))
}
