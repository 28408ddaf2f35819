package githubsync

import (
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	actionSynchronize = "synchronize" // a push
	actionSubmitted   = "submitted"   // a review
)

// pullActions change a pull request, but nothing that an issue has too.
var pullActions = []string{actionSynchronize, actionSubmitted, "ready_for_review", "converted_to_draft"}

// ParseOwnPull is ParseIssue for the card of a pull request. It also reads the pull request's fields, and accepts the
// deliveries of pushes, of drafts and of new reviews.
func ParseOwnPull(hook *trigger.Hook, body []byte) (*IssueDelivery, error) {
	d, err := ParseIssue(body)
	var b pullBody
	if decode(body, &b) != nil || b.Pull.Base.Ref == "" {
		return d, err
	}
	if errors.Is(err, ErrUnused) && slices.Contains(pullActions, b.Action) {
		b.Pull.PullRequest = &struct{}{}
		e := envelope{Action: string(provider.PullChanged), Repository: &b.Repository.Repository, Sender: b.Sender, Installation: b.Installation}
		d, err = e.snapshot(&b.Pull.Issue)
	}
	if err != nil {
		return nil, err
	}
	d.Issue.pull = b.ownPull(hook)
	return d, nil
}

func (b *pullBody) ownPull(hook *trigger.Hook) *provider.OwnPull {
	p := &b.Pull
	own := &provider.OwnPull{
		PullRequest: *b.report(hook),
		Fields: tracker.PullFields{
			Draft: p.Draft, Merged: !p.MergedAt.IsZero(), Base: p.Base.Ref, Head: p.Head.Ref, Additions: p.Additions.Value, Deletions: p.Deletions,
		},
		NoSize: !p.Additions.Present,
	}
	switch {
	case b.Action == actionSynchronize:
		own.Push = tracker.PushNewHead
	case b.Changes.Base != nil:
		own.Push = tracker.PushRetargeted
	}
	return own
}

// SetPull adds what only a pull request has to its issue.
func (f *Found) SetPull(pull *provider.OwnPull) { f.Issue.pull = pull }
