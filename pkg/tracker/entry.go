package tracker

import "time"

// Entry is the place of a change or a comment in the history of an issue.
type Entry struct {
	// At is the time by the tracker's clock, which may count whole seconds.
	At time.Time `json:"at"`
	// Seq orders entries with the same time. It is 0 if the tracker gives no order.
	Seq int64 `json:"seq,omitempty"`
	// Polled is set if no webhook has led to the change. Then none may report the rest of the same edit.
	Polled bool `json:"polled,omitempty"`
}
