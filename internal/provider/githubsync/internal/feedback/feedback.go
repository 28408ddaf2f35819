// Package feedback reads the reviews, checks and mergeability of a pull request, for webhooks and polls.
package feedback

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Reader applies the feedback on a hook's pull requests to their cards.
type Reader struct {
	inbound.Cards
	Hook *trigger.Hook
	// Follow may be nil.
	Follow *trigger.HookFollow
	Trust  trigger.TrustChecker
	// Push is set if a webhook has reported one.
	Push Push
	// OnlyOpen makes Read apply nothing of a pull request that is merged or closed.
	OnlyOpen bool
}

// Push says who has pushed a commit.
type Push struct {
	Commit string `json:"commit"`
	By     string `json:"by"`
}

// Ref is the body of a row that reads a pull request.
type Ref struct {
	Repo   string `json:"repo"`
	Number int64  `json:"number"`
	Push   Push   `json:"push,omitzero"`
	// Due is set if the row ends the delay of failed checks. No poll takes its place.
	Due bool `json:"due,omitempty"`
}

// JSON returns the body.
func (r Ref) JSON() []byte {
	body, _ := json.Marshal(r) // it has only plain values
	return body
}

// Result is what was read of a pull request.
type Result struct {
	Stamp  githubapi.PullStamp
	Checks []githubapi.CommitCheck
	// Unread is why the reviews or the checks are missing. The rest was applied.
	Unread error
	// HasReviews is set unless the reviews are missing.
	HasReviews bool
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
	from.Recheck = Ref{Repo: repo, Number: number, Due: true}.JSON()
	p, err := c.PullDetails(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	if r.OnlyOpen && !p.ClosedAt.IsZero() {
		return &Result{Stamp: p.PullStamp}, nil
	}
	known, err := links.Links{Store: r.Store}.Feedback(ctx, r.Hook.TenantID, githubsync.PullURL(p.Repository.HTMLURL, number))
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
	head := &tracker.PullFeedback{Head: p.HeadRefOid, BaseCommit: p.BaseCommit}
	switch head.Head {
	case r.Push.Commit:
		head.PushedBy = r.Push.By
	case known.Feedback.Head:
		head.PushedBy = known.Feedback.PushedBy
	}
	var checksErr error
	if p.ClosedAt.IsZero() {
		out.Checks, checksErr = r.checks(ctx, c, repo, head, known.Feedback)
	}
	var said githubapi.Discussion
	if p.Reviews.TotalCount+p.ReviewThreads.TotalCount > 0 {
		part, cancel := provider.Share(ctx)
		defer cancel()
		said, out.Unread = c.Discussion(part, repo, number)
	}
	out.HasReviews = out.Unread == nil
	pr := githubsync.ReadReport(r.Hook, p, said.Reviews)
	pr.Old = pr.State == tracker.PullMerged && pr.MergedAt.Before(since)
	f := pr.Feedback
	f.Threads = githubsync.ReadThreads(r.Hook, p, said.Threads)
	f.ThreadsKnown = out.Unread == nil
	f.AllReviews = out.Unread == nil && !said.Partial
	f.Checks = head.Checks
	f.ChecksKnown = head.ChecksKnown
	f.PushedBy = head.PushedBy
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

// checks sets the checks of f, and returns them as a poll compares them.
func (r *Reader) checks(ctx context.Context, c *githubapi.Client, repo string, f, known *tracker.PullFeedback) ([]githubapi.CommitCheck, error) {
	ctx, cancel := provider.Share(ctx)
	defer cancel()
	read := func(commit string) (listed, withJobs []githubapi.CommitCheck, err error) {
		if listed, err = c.CommitChecks(ctx, repo, commit, r.Hook.AppID); err == nil {
			withJobs, err = c.WithJobs(ctx, repo, listed)
		}
		return listed, withJobs, err
	}
	listed, checks, err := read(f.Head)
	if err != nil {
		return nil, err
	}
	f.Checks = Neutral(checks)
	f.ChecksKnown = true
	for i := range listed {
		f.PushedBy = cmp.Or(f.PushedBy, listed[i].PushedBy)
	}
	provider.FailureReader{
		Hook: r.Hook,
		Base: func() ([]tracker.Check, error) {
			_, base, err := read(f.BaseCommit)
			return namedLike(checks, base), err
		},
		Log: func(i int) string {
			if log := c.Log(ctx, repo, &checks[i]); log != "" || checks[i].Provisional { // its log may still come
				return log
			}
			return c.Report(ctx, repo, &checks[i])
		},
	}.Complete(f, known)
	return listed, nil
}

// Stamp translates a stamp, which is nil if GitHub does not show the pull request.
func Stamp(s *githubapi.PullStamp) provider.PullStamp {
	if s == nil {
		return provider.PullStamp{}
	}
	return provider.PullStamp{
		ID: s.ID, Head: s.HeadRefOid, Merge: s.Mergeability(), UpdatedAt: s.UpdatedAt, Closed: s.State != "OPEN",
		Details: fmt.Sprintln(s.State, s.UpdatedAt.Unix(), s.StatusCheckRollup, s.Reviews, s.ReviewThreads),
	}
}

// Neutral returns checks without the fields that only GitHub has.
func Neutral(checks []githubapi.CommitCheck) (out []tracker.Check) {
	for i := range checks {
		out = append(out, checks[i].Check)
	}
	return out
}

// namedLike returns the checks of the base, with the names that their workflows have in the head's failures.
func namedLike(head, base []githubapi.CommitCheck) []tracker.Check {
	names := make(map[int64]string)
	for i := range head {
		if head[i].State == tracker.CheckFailed {
			names[head[i].WorkflowID] = head[i].Workflow
		}
	}
	out := Neutral(base)
	for i := range base {
		out[i].Workflow = cmp.Or(names[base[i].WorkflowID], base[i].Workflow)
		if base[i].Run != 0 {
			out[i].Name = out[i].Workflow
		}
	}
	return out
}
