// Package feedback reads the reviews, checks and mergeability of a pull request, for webhooks and polls.
package feedback

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Reader applies the feedback on a hook's pull requests to their cards.
type Reader struct {
	inbound.Cards
	Hook *trigger.Hook
	// Follow may be nil.
	Follow *trigger.HookFollow
	Trust  trigger.TrustChecker
}

// Result is what was read of a pull request.
type Result struct {
	Stamp  githubapi.PullStamp
	Checks []githubapi.CommitCheck
	// Unread is why the reviews or the checks are missing. The rest was applied.
	Unread error
}

// Read reads a pull request and applies it. A merge before since is no news. Errors of GitHub are
// *trigger.LaunchErrors, and any other is the store's.
func (r *Reader) Read(ctx context.Context, c *githubapi.Client, repo string, number int64, since time.Time) (out *Result, err error) {
	err = inbound.RereadOnOverlap(func() error {
		out, err = r.readOnce(ctx, c, repo, number, since)
		return err
	})
	return out, err
}

func (r *Reader) readOnce(ctx context.Context, c *githubapi.Client, repo string, number int64, since time.Time) (*Result, error) {
	from := inbound.PullSource{Hook: r.Hook, Follow: r.Follow, Trust: r.Trust, Asked: r.Store.Now()}
	p, err := c.PullDetails(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	known, err := engine.Links{Store: r.Store}.Feedback(ctx, r.Hook.TenantID, github.PullURL(p.Repository.HTMLURL, number))
	if err != nil {
		return nil, err
	}
	from.Connected = r.connected()
	if known == nil {
		known = &tracker.PullRequest{Feedback: &tracker.PullFeedback{}}
	} else if known.Feedback.Since.Before(from.Connected) { // the new repository is another one
		from.Connected = known.Feedback.Since
	}

	out := &Result{Stamp: p.PullStamp}
	var checksErr error
	if p.ClosedAt.IsZero() {
		out.Checks, checksErr = r.checks(ctx, c, repo, p.HeadRefOid, known.Feedback)
	}
	var reviews []githubapi.Review
	allReviews := true
	if p.Reviews.TotalCount > 0 {
		part, cancel := provider.Share(ctx)
		defer cancel()
		reviews, allReviews, out.Unread = c.Reviews(part, repo, number)
	}
	pr := github.ReadReport(r.Hook, p, reviews)
	pr.Old = pr.State == tracker.PullMerged && pr.MergedAt.Before(since)
	pr.Feedback.AllReviews = allReviews
	pr.Feedback.ChecksKnown = p.ClosedAt.IsZero() && checksErr == nil
	pr.Feedback.Checks = neutral(out.Checks)
	if !githubapi.Denied(checksErr) { // `hooks check` names the permissions
		out.Unread = cmp.Or(out.Unread, checksErr)
	}
	_, err = r.TrackFeedback(ctx, from, pr)
	return out, err
}

// connected returns when the hook has last got a new repository. That begins an import.
func (r *Reader) connected() time.Time {
	if r.Follow == nil || r.Hook.UpdatedAt.Before(r.Follow.Import.BeganAt) {
		return r.Hook.UpdatedAt
	}
	return r.Follow.Import.BeganAt
}

// checks reads the checks of a commit and, once all have finished, the logs that are not known yet.
func (r *Reader) checks(ctx context.Context, c *githubapi.Client, repo, commit string, known *tracker.PullFeedback) ([]githubapi.CommitCheck, error) {
	ctx, cancel := provider.Share(ctx)
	defer cancel()
	checks, err := c.CommitChecks(ctx, repo, commit, r.Hook.AppID)
	if slices.ContainsFunc(checks, func(c githubapi.CommitCheck) bool { return c.State == tracker.CheckPending }) {
		return checks, nil
	}
	logs := 0
	for i := range checks {
		check := &checks[i]
		if check.State != tracker.CheckFailed || cmp.Or(check.Job, check.Run) == 0 {
			continue
		}
		if logs++; logs <= tracker.CheckLogsMax && known.LogOf(check.Check) == "" {
			check.Log = c.Log(ctx, repo, check)
		}
	}
	return checks, err
}

func neutral(checks []githubapi.CommitCheck) (out []tracker.Check) {
	for i := range checks {
		out = append(out, checks[i].Check)
	}
	return out
}
