package provider

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// OwnPull is what the card of a pull request needs besides the snapshot of its issue.
type OwnPull struct {
	// PullRequest needs a Feedback with Head, ClosedAt, ClosedBy and Reviews. Those may be anybody's, and need not be all.
	tracker.PullRequest
	Fields tracker.PullFields
	// NoSize is set if Fields lacks the numbers of lines.
	NoSize bool
	// Push is tracker.PushNewHead or tracker.PushRetargeted in the webhook of such a change. It matters for a card that
	// has no earlier head to compare.
	Push string
	// Pages is where PullFiles may note its progress. After an error, the next call for the same head may get it back.
	Pages FilePages `json:"-"`
}

// FilePages are the first pages of a pull request's changed files.
type FilePages struct {
	Count int
	Paths []string
}

// OwnPullReader is an optional interface of an IssueReader whose pull requests can have cards.
type OwnPullReader interface {
	// ReadOwnPull returns a pull request with its reviews; nil if the token can't see it.
	ReadOwnPull(ctx context.Context, x *tracker.External) (*OwnPull, error)
	// PullFiles returns the paths that a pull request changes. It fails if the tracker is known to list those of another
	// head than pull's.
	PullFiles(ctx context.Context, x *tracker.External, pull *OwnPull) (*tracker.PullFiles, error)
}
