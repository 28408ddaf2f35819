package trigger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"
)

// bulkKept is how long a bulk decision can be continued after it was prepared.
const bulkKept = 24 * time.Hour

// BulkMax is the maximum number of rows of one bulk decision.
const BulkMax = 10_000

// Bulk is one decision about many rows. It is prepared first: the rows that match
// the filter are listed. Then it is applied to exactly these, page by page. A row
// that has changed since it was listed is left alone.
//
// A decision about the rows of all tenants has no TenantID. Its Filter has the names of a bot and a subscription.
//
// Bulk has the progress, which is saved often. BulkRows has the list, which is long.
type Bulk struct {
	TenantID string       `json:"tenant_id"`
	ID       string       `json:"id"`
	Revision int64        `json:"revision"`
	Action   Action       `json:"action"`
	Filter   EffectFilter `json:"filter"`
	Only     Selection    `json:"only,omitempty,omitzero"`
	By       string       `json:"by"`
	Note     string       `json:"note,omitempty"`
	// Digest identifies the rows and their versions (BulkDigest).
	Digest string `json:"digest"`
	// Count is the number of rows. Sample has the first ids, and Last is the last one.
	Count  int      `json:"count"`
	Sample []string `json:"sample,omitempty"`
	Last   string   `json:"last,omitempty"`
	// Cards has the cards of Sample.
	Cards []BulkCard `json:"cards,omitempty"`
	// RowsID is the id of the BulkRows.
	RowsID string `json:"rows_id"`
	// More is set if more than BulkMax rows matched. The decision is about the first, by
	// id.
	More bool `json:"more,omitempty"`
	// LeftOut counts the rows that were left out, because their card or subscription has changed.
	// LeftOutSample has the first.
	LeftOut       int           `json:"left_out,omitempty"`
	LeftOutSample []BulkLeftOut `json:"left_out_sample,omitempty"`
	// ExceedsBudget counts the rows that will start although their bot has reached its daily budget.
	ExceedsBudget int `json:"exceeds_budget,omitempty"`
	// Tenants counts the tenants of the rows, in a decision about all tenants.
	Tenants int `json:"tenants,omitempty"`
	// Corrected counts the rows of a replay that Selection.Corrected would select.
	Corrected int `json:"corrected,omitempty"`
	// PerMinute is how many rows are due in a minute; all are immediately if 0.
	PerMinute int `json:"per_minute,omitempty"`
	// PacedFrom is the time from which PerMinute counts. A run moves it, so that no row is due before it is changed.
	PacedFrom time.Time `json:"paced_from,omitempty,omitzero"`
	// Next is the index of the next row to decide about.
	Next    int `json:"next"`
	Applied int `json:"applied"`
	// Held counts the applied rows that were held instead of queued.
	Held int `json:"held,omitempty"`
	// PartHeld and PartRefused count only the rows of the latest tenant, in a decision about all tenants.
	PartHeld    int `json:"part_held,omitempty"`
	PartRefused int `json:"part_refused,omitempty"`
	// Refused counts rows that had changed or were gone.
	Refused   int       `json:"refused"`
	Stopped   bool      `json:"stopped,omitempty"`
	CreatedAt time.Time `json:"created_at"`
}

// Selection selects rows by what no index finds. An empty one accepts all.
type Selection struct {
	// IDs are those of the rows, and Causes why they wait (ops.EffectCause). One of them has to
	// be right.
	IDs    []string `json:"ids,omitempty"`
	Causes []string `json:"causes,omitempty"`
	// Text is in the card's name or title, or in the error.
	Text string `json:"text,omitempty"`
	// Corrected selects the rejected launches whose template or args have changed since.
	Corrected bool `json:"corrected,omitempty"`
}

// BulkCard is the card of a row, as it was at the row's event.
type BulkCard struct {
	Name  string `json:"name,omitempty"`
	Title string `json:"title,omitempty"`
}

// BulkLeftOut is a row that a bulk decision leaves alone, because its card or subscription has changed.
type BulkLeftOut struct {
	ID     string `json:"id"`
	CardID string `json:"card_id,omitempty"`
	Card   string `json:"card,omitempty"`
	Title  string `json:"title,omitempty"`
	// Outcome says how it would end, or Reason why it would be held.
	Outcome Outcome `json:"outcome,omitempty"`
	Reason  Reason  `json:"reason,omitempty"`
	// Why says what the card lacks, if it no longer meets the conditions.
	Why string `json:"why,omitempty"`
}

// Finished reports whether all rows were decided about.
func (b *Bulk) Finished() bool { return b.Next >= b.Count }

// DueAt returns the earliest time of the launch at an index; zero if it may begin immediately.
func (b *Bulk) DueAt(i int) time.Time {
	if b.PerMinute == 0 {
		return time.Time{}
	}
	return cmp.Or(b.PacedFrom, b.CreatedAt).Add(time.Duration(i) * time.Minute / time.Duration(b.PerMinute))
}

// BulkRows lists the rows of a bulk decision. It never changes.
type BulkRows struct {
	TenantID  string     `json:"tenant_id"`
	ID        string     `json:"id"`
	Revision  int64      `json:"revision"`
	Items     []BulkItem `json:"items"`
	CreatedAt time.Time  `json:"created_at"`
}

// BulkItem is one row of a bulk decision. UpdatedAt is its version.
type BulkItem struct {
	ID        string    `json:"id"`
	UpdatedAt time.Time `json:"updated_at"`
}

// BulkDigest returns a hash of the action, the rows and their versions. An operator
// who confirms a bulk decision sends it back, which proves what was confirmed.
func BulkDigest(action Action, items []BulkItem) string {
	h := sha256.New()
	fmt.Fprintln(h, action)
	for _, item := range items {
		fmt.Fprintln(h, item.ID, item.UpdatedAt.UnixMilli())
	}
	return hex.EncodeToString(h.Sum(nil))
}
