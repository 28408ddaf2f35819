// Package order has the one comparison of two changes of an issue.
package order

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Position is what is known of a change's place in its issue's history.
type Position struct {
	// At is by the tracker's clock, which may count whole seconds.
	At time.Time
	// Entry is its id in a history whose ids increase, and Delivery the clock in its webhook's id. Each may be 0.
	Entry, Delivery int64
}

// Result is the result of Compare.
type Result int

// These are the results. Same means that both positions have one entry of a history.
const (
	Before Result = iota - 1
	Same
	After
	Unknown
)

// Compare says whether a came before or after b. Ids count first, because a tracker dates some reports late.
func Compare(a, b Position) Result {
	switch {
	case a.Entry != 0 && b.Entry != 0:
		return Result(cmp.Compare(a.Entry, b.Entry))
	case a.Delivery != 0 && b.Delivery != 0 && a.Delivery != b.Delivery:
		return Result(cmp.Compare(a.Delivery, b.Delivery))
	case !a.At.Equal(b.At):
		return Result(a.At.Compare(b.At))
	}
	return Unknown
}

// OfEntries is Compare for events. A comment's time is exact, however late its webhook was sent, so ids only break ties.
func OfEntries(a, b tracker.Entry) Result {
	if !a.At.Equal(b.At) {
		b.Seq = 0
	}
	return Compare(positionOf(a), positionOf(b))
}

// deliveryMin is the clock of a webhook's id in 1970. No history has such an id.
const deliveryMin = 122_192_928_000_000_000

// positionOf reads a stored entry, which has either kind of id in one field.
func positionOf(e tracker.Entry) Position {
	if e.Seq >= deliveryMin {
		return Position{At: e.At, Delivery: e.Seq}
	}
	return Position{At: e.At, Entry: e.Seq}
}
