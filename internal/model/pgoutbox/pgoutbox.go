// Package pgoutbox is the port of an application's PostgreSQL database, which has the SQL schema "triggerd". Package
// appdb implements the port, so that programs which embed the engine need no driver.
package pgoutbox

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Database calls the schema's functions. Each call is a transaction of its own, and may be repeated. Its errors are
// of the type *Error, unless the context has ended.
type Database interface {
	Outbox
	Progress
	Importer
	Verifier
	Tickets
	Provisioning
	// Check returns an error if the database can't be reached, or lacks the schema in this program's version.
	Check(ctx context.Context) error
	// Survey returns the state of all tenants. Its Stuck has at most stuckPerTenant entries for each.
	Survey(ctx context.Context, stuckPerTenant int) (Survey, error)
}

// Outbox has the changes that triggerd has yet to apply. skip names tenants whose changes have to wait.
type Outbox interface {
	// Collect turns some of the application's notes into changes. Tenants take turns.
	Collect(ctx context.Context, skip []string) (Collected, error)
	// Read returns the first changes: one, and as many others as fit the limits. A card's changes are in sequence.
	Read(ctx context.Context, maxRows, maxBytes int, skip []string) ([]Row, error)
	// Done deletes changes that were applied.
	Done(ctx context.Context, ids []int64) error
	// Repair imports a card as it was before a change, and sends that change and the later ones again. Those that were
	// made by appliedUntil become part of the import.
	Repair(ctx context.Context, id int64, appliedUntil time.Time) error
	// Reject deletes an invalid change. Its card or board is stuck until its next change, which arrives as an import.
	Reject(ctx context.Context, id int64, reason string) error
}

// Progress says what has yet to reach triggerd. Each note and change has a position, and a mark is the highest position
// so far. The calls return within seconds, and at once if the database has just been unreachable.
type Progress interface {
	// Cards returns the schema's view of some cards, by key and of one snapshot.
	Cards(ctx context.Context, tenantID string, keys []string) (map[string]Card, error)
	// Pending looks for a tenant's changes up to a mark, apart from stuck ones. A nil mark stands for the present one.
	Pending(ctx context.Context, tenantID string, mark *int64) (Pending, error)
	// Waiting returns the positions of each card's committed notes and changes, including stuck ones.
	Waiting(ctx context.Context, tenantID string) ([]cardoutbox.Span, error)
}

// Importer makes the schema send whole boards and cards.
type Importer interface {
	// Import starts the copying of a tenant, and sends all its boards and cards.
	Import(ctx context.Context, tenantID string) error
	// ImportCards sends some cards again, or their deletions if the application lacks them.
	ImportCards(ctx context.Context, tenantID string, keys []string) error
	// Prune sends the deletions of those keys that the application lacks. It returns how many the schema had no copy of.
	Prune(ctx context.Context, tenantID string, kind Kind, keys []string) (int, error)
	// ImportedTenants returns the tenants that the schema copies, in order.
	ImportedTenants(ctx context.Context) ([]string, error)
	// Backlog counts a tenant's waiting work.
	Backlog(ctx context.Context, tenantID string) (Backlog, error)
}

// Verifier finds what differs after PostgreSQL may have lost commits.
type Verifier interface {
	// Unverified returns some of the tenants that were last compared on another server, or before a restart.
	Unverified(ctx context.Context, limit int) ([]Unverified, error)
	// Copies returns a page of the schema's copies, in the order of the database.
	Copies(ctx context.Context, tenantID string, kind Kind, after string, limit int) ([]Copy, error)
	// Probe sends an empty change of each card, or each board again.
	Probe(ctx context.Context, tenantID string, kind Kind, keys []string) error
	// Verified records that a tenant was compared.
	Verified(ctx context.Context, tenant Unverified) error
}

// Unverified is a tenant that has to be compared.
type Unverified struct {
	TenantID string
	// Server identifies the present run of PostgreSQL.
	Server string
}

// Copy is the state of a card or a board that the schema has last sent or received.
type Copy struct {
	Key          string
	Version, Rev int64
	// State is nil for a board.
	State *tracker.CardState
}

// Kind says what a key names.
type Kind string

// The kinds of keys.
const (
	KindBoard Kind = "board"
	KindCard  Kind = "card"
)

// CollectMax is how many boards and cards one call of Collect handles at most.
const CollectMax = 50

// Collected is the result of Collect.
type Collected struct {
	// Handled counts the boards, cards and tenants whose notes it has read.
	Handled int
	// HasChanges is set if Read would return a row.
	HasChanges bool
}

// Row is a change in the outbox.
type Row struct {
	ID       int64
	TenantID string
	Kind     Kind
	Key      string
	// Change is the JSON of a card change or a board change, as the API takes it.
	Change []byte
}

// Card is the schema's view of a card.
type Card struct {
	// Version and Rev are those of the state on which both sides have last agreed. Absent is set if that is a deletion,
	// or if there is none.
	Version, Rev int64
	Absent       bool
	// IsPending is set if a note or a change may concern the card. PendingFrom is then the lowest position of those.
	IsPending   bool
	PendingFrom int64
	Mark        int64
	// StuckBecause is empty unless the card is stuck.
	StuckBecause string
	// TenantImported is false after triggerd.forget, and after the restore of an earlier backup.
	TenantImported bool
}

// Pending is the result of Progress.Pending.
type Pending struct {
	IsPending      bool
	Mark           int64
	TenantImported bool
}

// Backlog counts the waiting work of a tenant.
type Backlog struct {
	// TenantID is empty for the notes whose tenant is not known yet.
	TenantID string
	// Imports counts the boards and cards that are left to import.
	Imports int64
	// Lag is the age of the oldest change that is neither an import nor stuck.
	Lag   time.Duration
	Stuck int64
}

// Survey is the state of all tenants.
type Survey struct {
	Backlogs []Backlog
	Stuck    []Stuck
	// LeftOut has the first entry of each of at most StuckMax tenants.
	LeftOut []LeftOut
	Broken  []Finding
}

// Stuck is a card or a board whose changes can't be collected or applied.
type Stuck struct {
	// TenantID is empty if the tenant is not known.
	TenantID string    `json:"tenant,omitempty"`
	Kind     Kind      `json:"kind"`
	Key      string    `json:"key"`
	Cause    string    `json:"cause"`
	Since    time.Time `json:"since"`
	// Rejected is set if triggerd has rejected the change. Otherwise the application's query has failed.
	Rejected bool `json:"rejected,omitempty"`
}

// LeftOut is a card or a board that arrives without a value, because triggerd can't take that value.
type LeftOut struct {
	TenantID string    `json:"tenant"`
	Kind     Kind      `json:"kind"`
	Key      string    `json:"key"`
	Cause    string    `json:"cause"`
	Since    time.Time `json:"since"`
	// Count is the number of such cards and boards in the tenant.
	Count int64 `json:"count"`
}

// Finding is something that is wrong with the application's queries or watches.
type Finding struct {
	Code string `json:"code"`
	// Subject names the query or the table.
	Subject string `json:"subject,omitempty"`
	// Message names the cause and the next step.
	Message string `json:"message"`
}

// Error says why the database can't be used. It never has the URL's password.
type Error struct {
	Cause string `json:"cause"`
	// Next is a sentence that says what to do.
	Next string `json:"next"`
}

func (e *Error) Error() string { return "the application's PostgreSQL: " + e.Cause + ". " + e.Next }
