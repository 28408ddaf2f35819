package pgoutbox

import (
	"slices"
	"time"
)

// The ids of the two receipts in which the reader keeps its state. They belong to no tenant.
const (
	LeaseID  = "postgres/lease"
	ReportID = "postgres/report"
)

// Setting says in a replica's heartbeat whether the replica has the URL of PostgreSQL. It is empty if the replica has
// none, and knows of no need.
type Setting string

// The settings of a replica.
const (
	Configured Setting = "configured"
	// Needed says that timers wait, because the replica can't ask PostgreSQL.
	Needed Setting = "needed"
)

// Lease says which replica reads PostgreSQL.
type Lease struct {
	By    string    `json:"by,omitempty"`
	Until time.Time `json:"until,omitempty,omitzero"`
	// Failing is set while that replica can't use the database. A replica that can may then take over.
	Failing bool `json:"failing,omitempty"`
}

// Report is what the reader has last found wrong. It is stored, so that a health check needs no connection to PostgreSQL.
type Report struct {
	// Failure is set while the reader can't use the database. The other fields are then outdated.
	Failure     *Error    `json:"failure,omitempty"`
	FailingFrom time.Time `json:"failing_from,omitempty,omitzero"`
	// Broken has the queries and watches that don't work.
	Broken []Finding `json:"broken,omitempty"`
	// Stuck has at most StuckMax entries, and StuckCount counts all.
	Stuck      []Stuck `json:"stuck,omitempty"`
	StuckCount int64   `json:"stuck_count,omitempty"`
	// LeftOut is as in a Survey.
	LeftOut []LeftOut `json:"left_out,omitempty"`

	// The lists of tenants are in order, and have at most TenantsMax ids.

	// Late has the tenants with a change that is older than LateAfter. An empty id stands for any tenant.
	Late     []string  `json:"late,omitempty"`
	LateFrom time.Time `json:"late_from,omitempty,omitzero"`
	// Unknown has the imported tenants that triggerd lacks.
	Unknown []string `json:"unknown,omitempty"`
	// NotImported has the tenants that PostgreSQL has fed, and that its schema lacks.
	NotImported []string `json:"not_imported,omitempty"`
}

// The limits of a Report.
const (
	LateAfter  = time.Minute
	StuckMax   = 200
	TenantsMax = 2000
)

// Of returns the part of the report that concerns a tenant that PostgreSQL feeds.
func (r *Report) Of(tenantID string) *Report {
	part := &Report{Failure: r.Failure, FailingFrom: r.FailingFrom, Broken: r.Broken}
	for _, stuck := range r.Stuck {
		if stuck.TenantID == tenantID {
			part.Stuck = append(part.Stuck, stuck)
			part.StuckCount++
		}
	}
	for _, leftOut := range r.LeftOut {
		if leftOut.TenantID == tenantID {
			part.LeftOut = append(part.LeftOut, leftOut)
		}
	}
	if has(r.Late, tenantID) || has(r.Late, "") {
		part.Late = []string{tenantID}
		part.LateFrom = r.LateFrom
	}
	if has(r.NotImported, tenantID) {
		part.NotImported = []string{tenantID}
	}
	return part
}

func has(sorted []string, id string) bool {
	_, found := slices.BinarySearch(sorted, id)
	return found
}
