package deliver

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// byReview reports whether a launch is for a review that asks for something.
func byReview(event *trigger.LaunchEvent) bool {
	return event.Kind == tracker.KindChangesRequested || event.Kind == tracker.KindReviewed
}

// withoutReviews removes the comments of some reviews from the threads, and the threads that they leave without a person's.
func withoutReviews(threads []trigger.LaunchThread, removed func(reviewID string) bool) (kept []trigger.LaunchThread) {
	for _, t := range threads {
		had := len(t.Comments)
		t.Comments = slices.DeleteFunc(t.Comments, func(c trigger.ThreadComment) bool { return removed(c.Review) })
		if len(t.Comments) == had || slices.ContainsFunc(t.Comments, func(c trigger.ThreadComment) bool { return !c.Bot }) {
			kept = append(kept, t)
		}
	}
	return kept
}

// dropOthersFeedback removes the reviews, checks and conflicts of other people's pull requests, whose code the
// round neither has nor publishes to.
func (r *Round) dropOthersFeedback() {
	if !r.d.PullRequest {
		return
	}
	event := &r.job.Run.Event
	event.Feedback = slices.DeleteFunc(event.Feedback, func(f trigger.LaunchFeedback) bool { return r.job.IsOtherPull(f.PullRequest) })
}

// nameCommitters asks git about the failed commits whose pusher the forge does not name.
func (r *Round) nameCommitters(ctx context.Context) {
	for i := range r.job.Run.Event.Feedback {
		f := &r.job.Run.Event.Feedback[i]
		if f.PushedBy != "" || len(f.FailedChecks) == 0 {
			continue
		}
		if commit := r.tree.Resolve(ctx, f.Head); commit != "" {
			name, _ := r.tree.Run(ctx, "log", "-1", "--no-show-signature", "--format=%cn", commit, "--")
			f.Committer = tracker.Clip(name, tracker.AssigneeMaxBytes)
		}
	}
}
