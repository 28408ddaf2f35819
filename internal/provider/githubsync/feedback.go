package githubsync

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadReport translates a pull request and its reviews, as the API has returned them.
func ReadReport(hook *trigger.Hook, p *githubapi.PullDetails, reviews []githubapi.Review) *tracker.PullRequest {
	issue := &Issue{Number: p.Number, Title: p.Title, Body: p.Body, UpdatedAt: p.UpdatedAt, User: userOf(p.By), Association: p.Association}
	f := &tracker.PullFeedback{Head: p.HeadRefOid, Branch: p.Branch, Base: p.Base, BaseCommit: p.BaseCommit, OpenedAt: p.CreatedAt}
	if p.State == "OPEN" {
		f.Merge = p.Mergeability()
	} else {
		issue.State = stateClosed
		f.ClosedAt = p.ClosedAt
		if closer := userOf(p.ClosedBy); closer.Login != "" {
			f.ClosedBy = closer.person().Actor(hook.ID)
		}
	}
	pull := PolledPull(&p.Repository, issue, &p.Pull)
	for i := range reviews {
		f.Reviews = append(f.Reviews, pull.review(hook.ID, &reviews[i]))
	}
	pr := pull.Report(hook)
	pr.Feedback = f
	return pr
}

// ReadThreads translates the threads of a pull request.
func ReadThreads(hook *trigger.Hook, p *githubapi.PullDetails, threads []githubapi.Thread) (out []tracker.Thread) {
	pull := PolledPull(&p.Repository, &Issue{Number: p.Number}, &p.Pull)
	for _, t := range threads {
		thread := tracker.Thread{Place: t.Place, LeftOut: t.Unread}
		for _, c := range t.Comments {
			thread.Comments = append(thread.Comments, tracker.ThreadComment{Remark: pull.remark(hook.ID, &c.IssueComment), Review: c.Review})
		}
		out = append(out, thread)
	}
	return out
}

func (p *Pull) review(hookID string, r *githubapi.Review) tracker.Review {
	out := tracker.Review{
		Remark: p.remark(hookID, &r.IssueComment), Verdict: tracker.Verdict(strings.ToLower(r.State)), Commit: tracker.Clip(r.Commit, tracker.LabelMaxBytes),
	}
	// GitHub wraps each reply in a review of its own. An author who only replies requests no changes.
	onlyReplies := r.Body == "" && !slices.ContainsFunc(r.Comments, func(c githubapi.ReviewComment) bool { return !c.Reply })
	out.ByAuthor = r.By.Login != "" && r.By.Login == p.Issue.User.Login && !onlyReplies
	for i := range r.Comments {
		c := &r.Comments[i]
		out.Comments = append(out.Comments, tracker.ReviewComment{Remark: p.remark(hookID, &c.IssueComment), Path: c.Path, Line: c.Line, Resolved: c.Resolved, Reply: c.Reply})
	}
	return out
}

func (p *Pull) remark(hookID string, c *githubapi.IssueComment) tracker.Remark {
	comment := newComment(p.Repository, c).OnCard(hookID, &tracker.External{Repo: p.Repository.FullName})
	return tracker.Remark{ID: c.ID, Actor: comment.Actor, Account: comment.Account, Text: c.Body, URL: c.URL, At: c.At, Edited: c.Edited}
}

// FeedbackDelivery is a delivery after which the feedback on a pull request may have changed.
type FeedbackDelivery struct {
	// Number is that of the pull request. If it is 0, a check of the commit Head has finished.
	Number int64
	Head   string
	// Passed is set for a check run that has passed, and for a status that now waits for a person.
	Passed bool
	// Report is what the delivery itself says; nil for a check.
	Report *tracker.PullRequest
}

// pullBody is the body of a delivery about a pull request or a review.
type pullBody struct {
	Action       string
	Sender       User
	Installation *struct{}
	Changes      struct{ Base *struct{} }
	Repository   struct {
		Repository
		DefaultBranch string `json:"default_branch"`
	}
	Pull struct {
		Issue
		Head, Base struct{ Ref, SHA string }
		Draft      bool
		MergedAt   time.Time `json:"merged_at"`
		// The delivery of a review lacks these.
		MergedBy  User `json:"merged_by"`
		Additions provider.Field[int64]
		Deletions int64
	} `json:"pull_request"`
	Review struct {
		ID          int64
		Body, State string
		User        User
		URL         string    `json:"html_url"`
		Commit      string    `json:"commit_id"`
		Association string    `json:"author_association"`
		At          time.Time `json:"submitted_at"`
	}
}

// ParseFeedback decodes the body of a delivery about a pull request, a review or a check. It returns nil if that
// changes no feedback, or is invalid.
func ParseFeedback(hook *trigger.Hook, body []byte) *FeedbackDelivery {
	type check struct {
		Head       string `json:"head_sha"`
		Conclusion string
	}
	var b struct {
		pullBody
		SHA, State, Context, Description string // of a status
		Check                            check  `json:"check_run"`
		Run                              check  `json:"workflow_run"`
	}
	p := &b.Pull
	switch {
	case decode(body, &b) != nil, !p.MergedAt.IsZero():
		return nil
	case b.SHA != "" && b.State != "pending", b.Action == "completed":
		passed := b.Check.Head != "" && !githubapi.Failed(b.Check.Conclusion) && !githubapi.Cancelled(b.Check.Conclusion)
		return &FeedbackDelivery{Head: cmp.Or(b.SHA, b.Check.Head, b.Run.Head), Passed: passed}
	case b.SHA != "" && checktext.WaitsForPerson(b.Context, b.Description):
		return &FeedbackDelivery{Head: b.SHA, Passed: true}
	case p.Number <= 0 || !slices.Contains(feedbackActions, b.Action):
		return nil
	}
	return &FeedbackDelivery{Number: p.Number, Report: b.report(hook)}
}

// report translates the pull request, with the feedback that the delivery itself has.
func (b *pullBody) report(hook *trigger.Hook) *tracker.PullRequest {
	p, r := &b.Pull, &b.Review
	pull := &Pull{
		Issue: &p.Issue, Repository: &b.Repository.Repository, Base: p.Base.Ref, DefaultBranch: b.Repository.DefaultBranch,
		MergedAt: p.MergedAt, MergedBy: p.MergedBy,
	}
	f := &tracker.PullFeedback{Head: tracker.Clip(p.Head.SHA, tracker.LabelMaxBytes), Branch: p.Head.Ref, Base: p.Base.Ref, OpenedAt: p.CreatedAt, ClosedAt: p.ClosedAt}
	if b.Action == actionClosed {
		f.ClosedBy = b.Sender.person().Actor(hook.ID)
	}
	if b.Action == actionSynchronize {
		f.PushedBy = tracker.Clip(b.Sender.Login, tracker.AssigneeMaxBytes)
	}
	if b.Action == actionSubmitted {
		by := githubapi.Account{Login: r.User.Login, Bot: r.User.isBot()}
		remark := githubapi.IssueComment{ID: strconv.FormatInt(r.ID, 10), Body: r.Body, URL: r.URL, By: by, Association: r.Association, At: r.At}
		f.Reviews = []tracker.Review{pull.review(hook.ID, &githubapi.Review{IssueComment: remark, State: r.State, Commit: r.Commit})}
	}
	report := pull.Report(hook)
	report.Feedback = f
	return report
}

// feedbackActions are the actions of pull requests, reviews and their threads that change the feedback.
var feedbackActions = []string{actionOpened, actionEdited, actionReopened, actionClosed, actionSynchronize, actionSubmitted, "dismissed", "resolved", "unresolved"}
