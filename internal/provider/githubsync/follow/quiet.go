package follow

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
)

// GraphQL has no conditional requests. So while nothing changes, most fast polls replace their queries with one
// conditional request for each repository. They move no position, so the next full poll finds whatever they miss.

const (
	// quietAfter is for how long no issue must have changed.
	quietAfter = 3 * time.Minute
	// fullEvery is how often a quiet hook gets a full poll.
	fullEvery = time.Minute
	// quietReposMax is the most repositories that are asked one by one.
	quietReposMax = 10
)

// quietness is what a replica knows about the absence of changes.
type quietness struct {
	// unchangedSince is the time from which on the comparisons have found no change; zero if the latest has.
	unchangedSince time.Time
	// completeAt is when the latest full poll began; zero if a poll has had a problem since.
	completeAt time.Time
}

// noteComparison records whether the comparison that began at SeenAt has found a changed repository.
func (t *turn) noteComparison(changed bool) {
	if changed {
		t.unchangedSince = time.Time{}
	} else if t.unchangedSince.IsZero() {
		t.unchangedSince = t.SeenAt.Add(-window.GitHubOverlap)
	}
}

// isQuiet reports whether this poll can do without queries. An error makes it report false, so that the full poll
// explains it.
func (t *turn) isQuiet(ctx context.Context) bool {
	switch {
	case !t.Fast, len(t.repos) > quietReposMax:
		return false
	case t.unchangedSince.IsZero(), t.Began.Sub(t.unchangedSince) < quietAfter:
		return false
	case t.Began.Sub(t.completeAt) >= fullEvery, t.Hook.UpdatedAt.After(t.completeAt):
		return false
	case len(t.Places) > 0, len(t.Skipped) > 0, len(t.unchecked) > 0, !t.ComparingTo.IsZero(): // work is left
		return false
	}
	for i := range t.repos {
		c, err := t.client(ctx, t.repos[i].FullName)
		if err != nil {
			return false
		}
		if updated, err := c.UpdatedSince(ctx, t.repos[i].FullName, t.unchangedSince); updated || err != nil {
			t.unchangedSince = time.Time{}
			return false
		}
	}
	return true
}
