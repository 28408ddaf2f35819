package trigger

import (
	"context"
	"time"
)

// LaunchCount is a number of launches.
type LaunchCount struct {
	// Launches counts those that the bot accepted, and those that failed.
	Launches int
	// Failed counts those of them that wait for a person.
	Failed int
}

// Counts returns what the row adds to a count.
func (e *Effect) Counts() (c LaunchCount) {
	if e.Job().ForBot() && (e.State == StateFailed || !e.AcceptedAt().IsZero()) {
		c.Launches = 1
		if e.NeedsRetry() {
			c.Failed = 1
		}
	}
	return c
}

// LaunchCounter is an optional interface of a Store. Without it, the overview and the health of bots
// count a tenant's latest 10,000 rows.
type LaunchCounter interface {
	// LaunchesCount adds up the Counts of the rows with after < CreatedAt <= until: those of a bot, or
	// all if botID is empty. It does not read the rows.
	LaunchesCount(ctx context.Context, tenantID, botID string, after, until time.Time) (LaunchCount, error)
}
