package provider

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Inventory is the part of a Client that finds the changes which update no issue, such as a renamed label.
type Inventory interface {
	// OpenIssues returns a page of a repository's open issues with one request, and the next page; "" after the last.
	// The reports have only snapshots, and their authors' access is not looked up. Issues may be missing.
	OpenIssues(ctx context.Context, repo, page string) (reports []Report, next string, _ error)
	// Locate returns such a report for the issue of a card, or ErrIssueGone or ErrIssueHidden.
	Locate(ctx context.Context, card *tracker.Card) (*Report, error)
	// Labels returns the names of the labels that a repository's issues can have.
	Labels(ctx context.Context, repo string) ([]string, error)
	// Archived reports whether a repository is read-only. For one that was deleted, the error has the status 404.
	Archived(ctx context.Context, repo string) (bool, error)
	// PolledUntil returns the tracker's time from which on Changed lists updated issues for a Query.Cursor.
	PolledUntil(cursor string) time.Time
}

// LabelGrouper is an Inventory whose tracker allows an issue only one label of a group.
type LabelGrouper interface {
	// LabelsByGroup returns the result of Labels by group. The key "" has the labels without one.
	LabelsByGroup(ctx context.Context, repo string) (map[string][]string, error)
}

var (
	// ErrIssueGone says that the tracker confirms an issue's deletion or transfer, and that the token can read the
	// repository's other issues.
	ErrIssueGone = errors.New("the issue was deleted or transferred")
	// ErrIssueHidden says that the tracker does not show an issue, which may still exist.
	ErrIssueHidden = errors.New("the tracker does not show the issue")
)
