package outbox

import (
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/changejson"
)

const mib = 1 << 20

// limit is how many bytes of stored documents all tenants may hold together, and each of them.
type limit struct{ total, tenant int }

// A reader has a budget for each of these, and six with changeReadLimit. Together they have 112 MiB, of which one
// tenant gets at most 26. A tenant's limit has room for the largest read of its kind.
//
// A task takes its bytes in this order, at most once from each budget, so no holder waits for one that waits for it:
// the page, a card's chunk, a page of board changes, a large change, and the card.
var (
	eventPageLimit = limit{total: 16 * mib, tenant: 3 * mib}
	// changeReadLimit is for the pages of each queue of changes, for the chunks of each queue of card changes, and for
	// the board changes that precede card changes.
	changeReadLimit  = limit{total: 8 * mib, tenant: 1 * mib}
	largeChangeLimit = limit{total: 16 * mib, tenant: changejson.MaxBytes + cardoutbox.MarksMax}
	// cardLimit is for the cards that are being changed. Each counts as smallCardBytes, or with the longest possible body.
	cardLimit = limit{total: 32 * mib, tenant: 8 * mib}
)

func newBudget(l limit) *bytelimit.Pool { return bytelimit.NewPool(l.total, l.tenant) }
