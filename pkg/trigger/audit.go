package trigger

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"math"
	"sync/atomic"
	"time"
)

// auditKept is how long the audit log keeps its entries by default.
const auditKept = 400 * 24 * time.Hour

// AuditOutcome is the outcome of an API call.
type AuditOutcome string

const (
	// AuditBegun means that the call is under way, or its replica died. It may have changed
	// something.
	AuditBegun AuditOutcome = "begun"
	// AuditDone means that the call succeeded.
	AuditDone AuditOutcome = "done"
	// AuditRefused means that the call was refused (status 4xx). It changed nothing.
	AuditRefused AuditOutcome = "refused"
	// AuditFailed means that the call failed (status 5xx). It may have changed something.
	AuditFailed AuditOutcome = "failed"
)

// AuditEntry is one API call that may change something. It is saved before the
// call runs, and again with the outcome.
type AuditEntry struct {
	// TenantID is the tenant whose data the call changes. It is empty if the call
	// concerns no tenant, or creates or deletes one.
	TenantID string `json:"tenant_id"`
	// ID sorts a tenant's entries, newest first (AuditID).
	ID       string    `json:"id"`
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"`
	// Retention is how long after At the entry stays; 400 days if it is 0.
	Retention time.Duration `json:"retention,omitempty"`

	TokenID   string `json:"token_id,omitempty"`
	TokenName string `json:"token_name"`
	Role      Role   `json:"role"`
	Address   string `json:"address,omitempty"`

	Operation string `json:"operation"`
	Method    string `json:"method"`
	Path      string `json:"path"`

	AuditEnd `bson:",inline"`
}

// AuditEnd is how a call ended.
type AuditEnd struct {
	Outcome AuditOutcome `json:"outcome"`
	Status  int          `json:"status,omitempty"`
	EndedAt time.Time    `json:"ended_at,omitempty,omitzero"`
	Changes []Change     `json:"changes,omitempty"`
	// NewName is the name of the object that the call was asked to create, if it has not done so.
	NewName string `json:"new_name,omitempty"`
	// Truncated is set if Changes is incomplete, or lacks Before and After.
	Truncated bool `json:"truncated,omitempty"`
}

// Change is one document that a call changed. Before and After are JSON. Before is
// empty if the document was created, After if it was deleted.
type Change struct {
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// Name is set if Before and After were too large to keep.
	Name   string `json:"name,omitempty"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// auditLast is the time in the latest id, in 1/4096 ms. It makes the ids of one
// process distinct and ordered within a millisecond.
var auditLast atomic.Int64

// AuditID returns a new id for an entry. Later ids are smaller, so that an ascending
// index lists the newest entries first. Safe for concurrent use.
func AuditID(at time.Time) string {
	var v int64
	for {
		last := auditLast.Load()
		if v = at.UnixMilli() << 12; v <= last && v > last-1<<12 {
			v = last + 1
		}
		if v < last || auditLast.CompareAndSwap(last, v) {
			break
		}
	}
	var tail [8]byte
	_, _ = rand.Read(tail[:]) // never fails (crypto/rand)
	return fmt.Sprintf("%016x-%s", math.MaxInt64-v, hex.EncodeToString(tail[:]))
}

// AuditPlace returns the place in a log after which Table.Page lists the entries up to a time. The first of
// them may be a millisecond newer.
func AuditPlace(until time.Time) string {
	return fmt.Sprintf("%016x", math.MaxInt64-max(0, until.UnixMilli()+1)<<12)
}
