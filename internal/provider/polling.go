package provider

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Unmetered is an optional interface of a Provider whose API has no hourly limit, so that it is polled more often.
type Unmetered interface{ Unmetered() }

// PollInterval returns how often a hook without webhooks is polled. unmetered, if set, replaces usual for an
// Unmetered provider. A poll asks each repository, so that interval grows by their number, up to usual.
func PollInterval(p Provider, hook *trigger.Hook, usual, unmetered time.Duration) time.Duration {
	if _, ok := p.(Unmetered); !ok || unmetered == 0 {
		return usual
	}
	return min(usual, max(unmetered, time.Duration(len(hook.Repositories))*time.Second))
}

// BlockerReporter is an optional interface of a Client whose Changed also lists the issues that have gained or
// lost a blocker. Blockers is then rarely called.
type BlockerReporter interface{ ReportsBlockers() }

// IssueLister is an optional interface of a Client whose Changed lists issues and pull requests together.
type IssueLister interface {
	// ChangedIssues returns the first page of the list that a cursor is in, without pull requests.
	ChangedIssues(ctx context.Context, q Query) ([]Report, error)
}

// PullProber is the part of a PullReader that finds changes with few requests. Changed has to list a pull request
// after a push or a review.
type PullProber interface {
	// PullStamps returns the stamps of pull requests, by number. It omits those that the token can't see.
	PullStamps(ctx context.Context, repo string, numbers []int64) (map[int64]PullStamp, error)
	// Checks returns the checks of a commit as ReadPull does, without their logs; none if the token can't see them.
	Checks(ctx context.Context, commit Commit) ([]tracker.Check, error)
}

// PullStamp has the fields of a pull request that are cheap to read for many, as ReadPull returns them.
type PullStamp struct {
	Head      string
	Merge     tracker.Mergeability
	UpdatedAt time.Time
	// A forge may add its ID of the pull request, its state, and Details whose change suggests new checks.
	ID, Details string
	Closed      bool
}

// ChangedFrom reports whether a stamp shows a change since an earlier one. An unknown mergeability shows none.
func (s PullStamp) ChangedFrom(old PullStamp) bool {
	if s.Merge != "" && s.Merge != old.Merge {
		return true
	}
	return s.Head != old.Head || s.Details != old.Details || !s.UpdatedAt.Equal(old.UpdatedAt)
}
