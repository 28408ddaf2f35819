// Package rounds gives a launch what earlier runs have done and the feedback on its card's pull requests, and
// decides which events of a trigger with rounds start one (W23, rounds).
//
// A row records the feedback that its body has, in the same write as that body. All else is derived from the
// card's rows, its comments and the stored feedback.
package rounds

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pullsMax is how many pull requests contribute to a launch.
const pullsMax = 3

// The beginnings of the entries of Effect.Received.
const (
	reviewKey   = "review "
	checksKey   = "checks "
	conflictKey = "conflict "
)

// Passed is the entry of Effect.Received of each row that has passed Check, so that the list is not empty.
const Passed = "round"

func key(prefix, id, pullURL string) string { return prefix + id + " " + tracker.LinkKey(pullURL) }

func isReviewKey(key string) bool { return strings.HasPrefix(key, reviewKey) }

// history is what the decisions about a row depend on.
type history struct {
	row *trigger.Effect
	// others are the card's other launches.
	others []trigger.Effect
	// pulls are the pull request of the row's event, and then the card's newest open ones.
	pulls []tracker.PullRequest
}

func readPulls(ctx context.Context, store trigger.Store, row *trigger.Effect, card *tracker.Card) ([]tracker.PullRequest, error) {
	all, err := links.Links{Store: store}.Pulls(ctx, card)
	var pulls []tracker.PullRequest
	for _, pr := range slices.Backward(all) {
		switch n := row.Event.Notice; {
		case n != nil && tracker.LinkKey(n.PullRequest) == tracker.LinkKey(pr.URL):
			pulls = slices.Insert(pulls, 0, pr)
		case pr.State == tracker.PullOpen:
			pulls = append(pulls, pr)
		}
	}
	return pulls[:min(len(pulls), pullsMax)], err
}

func readOthers(ctx context.Context, store trigger.Store, row *trigger.Effect, card *tracker.Card) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{card.ID}, Newest: true, Limit: rows.RecentMax}
	found, err := store.EffectList(ctx, q.Select(trigger.ViewTile))
	return slices.DeleteFunc(found, func(o trigger.Effect) bool { return o.ID == row.ID || !o.Job().ForBot() }), err
}

// replaced reports whether a run has pushed on top of a pull request's head since the forge was asked.
func (h *history) replaced(f *tracker.PullFeedback) bool {
	pushed := func(o trigger.Effect) bool {
		run := o.LatestRun()
		return run.Work != nil && run.Work.Replaced == f.Head && f.Head != "" && !f.AskedAt.After(o.UpdatedAt)
	}
	return slices.ContainsFunc(h.others, pushed)
}

// Feedback returns what a row's launch tells about the card's pull requests, and the row's Received for it.
func Feedback(ctx context.Context, store trigger.Store, row *trigger.Effect, card *tracker.Card) (_ []trigger.LaunchFeedback, received []string, err error) {
	h := history{row: row}
	if h.pulls, err = readPulls(ctx, store, row, card); err != nil {
		return nil, nil, err
	}
	if !slices.ContainsFunc(h.pulls, func(pr tracker.PullRequest) bool { return pr.Feedback.Head != "" || len(pr.Feedback.Reviews) > 0 }) {
		return nil, nil, nil
	}
	if h.others, err = readOthers(ctx, store, row, card); err != nil {
		return nil, nil, err
	}
	var all []trigger.LaunchFeedback
	for i := range h.pulls {
		pr, f := &h.pulls[i], h.pulls[i].Feedback
		received = append(received, reviewKeys(pr)...)
		out := trigger.LaunchFeedback{PullRequest: pr.URL, Head: f.Head, Base: f.Base, Reviews: h.unresolved(pr)}
		addThreads(&out, f)
		if pr.State == tracker.PullOpen && !h.replaced(f) {
			out.FailedChecks = slices.DeleteFunc(slices.Clone(f.Checks), func(c tracker.Check) bool { return c.State != tracker.CheckFailed })
			out.CancelledChecks = slices.DeleteFunc(slices.Clone(f.Checks), func(c tracker.Check) bool { return !c.Cancelled() })
			// If the conflict has ended by itself, the merge still gives a new head, whose next conflict fires again.
			fired := row.Event.Kind == tracker.KindConflicted && pr == h.own() && row.Event.Notice.Commit == f.Head
			out.Conflicts = f.Merge == tracker.MergeConflict || fired
		}
		if len(out.FailedChecks) > 0 {
			out.PushedBy = f.PushedBy
			out.ChecksLeftOut = f.ChecksLeftOut
			received = append(received, checkKeys(pr)...)
		}
		if out.Conflicts {
			received = append(received, key(conflictKey, f.Head, pr.URL))
		}
		if len(out.Reviews)+len(out.Threads)+len(out.BotReviews)+out.LeftOut+len(out.FailedChecks)+len(out.CancelledChecks) > 0 || out.Conflicts {
			all = append(all, out)
		}
	}
	return all, received, nil
}

// reviewKeys names the reviews that have a verdict or a text for the agent, also the resolved ones.
func reviewKeys(pr *tracker.PullRequest) (keys []string) {
	for i := range pr.Feedback.Reviews {
		r := &pr.Feedback.Reviews[i]
		if r.Kind() != "" || r.ForAgent() || slices.ContainsFunc(r.Comments, func(c tracker.ReviewComment) bool { return c.ForAgent() }) {
			keys = append(keys, key(reviewKey, r.ID, pr.URL))
		}
	}
	return keys
}

// unresolved returns the reviews that still say something. A person's approval resolves the texts of their earlier
// reviews, and an inline comment stays until it is resolved itself.
func (h *history) unresolved(pr *tracker.PullRequest) (reviews []trigger.LaunchReview) {
	all := pr.Feedback.Reviews
	for i := range all {
		r := &all[i]
		out := trigger.LaunchReview{LaunchComment: comment(&r.Remark), Verdict: r.Verdict, Commit: r.Commit}
		approved := slices.ContainsFunc(all[i+1:], func(later tracker.Review) bool {
			return later.Actor.ID == r.Actor.ID && later.Verdict == tracker.VerdictApproved
		})
		if approved || !r.ForAgent() {
			out.Text = ""
		}
		for _, c := range r.Comments {
			if !c.Resolved && c.ForAgent() {
				out.Comments = append(out.Comments, trigger.InlineComment{LaunchComment: comment(&c.Remark), Path: c.Path, Line: c.Line})
			}
		}
		bareRequest := r.Verdict == tracker.VerdictChangesRequested && len(r.Comments) == 0 && !approved
		if out.Text != "" || len(out.Comments) > 0 || bareRequest {
			out.New = !h.had(key(reviewKey, r.ID, pr.URL), worked)
			reviews = append(reviews, out)
		}
	}
	return reviews
}

// addThreads adds the threads, and the reviews by bots.
func addThreads(out *trigger.LaunchFeedback, f *tracker.PullFeedback) {
	out.LeftOut = f.LeftOut
	for _, t := range f.Threads {
		thread := trigger.LaunchThread{Place: t.Place, LeftOut: t.LeftOut}
		for _, c := range t.Comments {
			thread.Comments = append(thread.Comments, trigger.ThreadComment{LaunchComment: comment(&c.Remark), Bot: c.Actor.Kind == tracker.ActorBot, Review: c.Review})
		}
		out.Threads = append(out.Threads, thread)
	}
	for i := range f.BotReviews {
		out.BotReviews = append(out.BotReviews, comment(&f.BotReviews[i].Remark))
	}
}

func comment(r *tracker.Remark) trigger.LaunchComment {
	return trigger.LaunchComment{ID: r.ID, By: trigger.AuthorName(r.Actor), At: r.At, Text: r.Text, URL: r.URL}
}

// had reports whether some feedback was in another launch of the row's bot that counts.
func (h *history) had(key string, counts func(*trigger.Effect) bool) bool {
	return slices.ContainsFunc(h.others, func(o trigger.Effect) bool {
		return counts(&o) && o.BotID == h.row.BotID && slices.Contains(o.Received, key)
	})
}

// worked reports whether a launch has ended well, or with a question.
func worked(o *trigger.Effect) bool {
	return o.Outcome == trigger.OutcomeSucceeded || o.Outcome == trigger.OutcomeLaunched || o.LatestRun().Exited && o.State == trigger.StateRunning
}

// gaveUp reports whether a run was stopped, or has reported a failure. A lost run has not.
func gaveUp(o *trigger.Effect) bool {
	return o.Outcome == trigger.OutcomeStopped || o.RunFailed() && o.Reason == trigger.ReasonRunFailed
}

// received reports whether a run has had some feedback. After one that gave up, only a person starts another for it.
func (h *history) received(key string) bool {
	return h.had(key, worked) || len(h.row.History) == 0 && h.had(key, gaveUp)
}
