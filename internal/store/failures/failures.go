// Package failures has the extra of the MongoDB store that counts failed rows without returning each of them,
// and finds the rows of all tenants that wait for a failing receiver.
package failures

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Batch stands for failed rows of one tenant that are equal in all fields on which their cause and Effect.Corrected
// depend, apart from times.
type Batch struct {
	// Row has those fields, and the id and the error's text of the last row.
	Row   trigger.Effect
	Count int
	// FirstError and LastError are the range of the times of the rows' errors; zero if there are none.
	FirstError, LastError time.Time
	// Oldest and Newest are the range of the rows' UpdatedAt.
	Oldest, Newest time.Time
	// Corrected is Effect.Corrected of Row. A Counter sets it, which saves two commands for each tenant.
	Corrected *bool
}

// Of returns the batch of one row.
func Of(row *trigger.Effect) Batch {
	b := Batch{Row: *row, Count: 1, Oldest: row.UpdatedAt, Newest: row.UpdatedAt}
	if n := len(row.Errors); n > 0 {
		b.FirstError = row.Errors[0].At
		b.LastError = row.Errors[n-1].At
	}
	return b
}

// Counter is a store whose commands are costly.
type Counter interface {
	// FailuresOfFleet counts the rows that trigger.FleetIndex.EffectsOfFleet would list. It sorts the batches by tenant.
	FailuresOfFleet(ctx context.Context, filter trigger.EffectFilter, afterTenant string, limit int) ([]Batch, error)
	// Delays returns a reader for all tenants, whose cost does not depend on those whose receivers work.
	Delays() DelayReader
}
