package gitea

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// outsiderReviewsMax is how many of outsiders' reviews are searched for trusted people's replies.
const outsiderReviewsMax = 10

// pullRequest is a pull request as its own endpoints and webhooks have it.
type pullRequest struct {
	issue
	merge
	Head      branch    `json:"head"`
	Base      branch    `json:"base"`
	MergeBase string    `json:"merge_base"`
	Mergeable bool      `json:"mergeable"`
	Draft     bool      `json:"draft"`
	ClosedAt  time.Time `json:"closed_at"`
	// Additions is nil if the server does not count lines.
	Additions *int64 `json:"additions"`
	Deletions int64  `json:"deletions"`
}

type branch struct {
	Ref   string `json:"ref"`
	Label string `json:"label"`
	SHA   string `json:"sha"`
	Repo  struct {
		FullName string `json:"full_name"`
	} `json:"repo"`
}

type review struct {
	ID        int64  `json:"id"`
	User      user   `json:"user"`
	State     string `json:"state"`
	Body      string `json:"body"`
	Commit    string `json:"commit_id"`
	Dismissed bool   `json:"dismissed"`
	Comments  int    `json:"comments_count"`
	URL       string `json:"html_url"`
	// BegunAt is when the review became pending, despite its name. Only the timeline has its submission.
	BegunAt time.Time `json:"submitted_at"`
}

type inlineComment struct {
	entry
	Path string `json:"path"`
	// Line is that in the new file, and OldLine that in the old one. One of them is 0.
	Line     int    `json:"position"`
	OldLine  int    `json:"original_position"`
	Resolver *user  `json:"resolver"`
	Blame    string `json:"commit_id"`
	// ExtraLines is the number of further lines in a range. Only Forgejo has it.
	ExtraLines int `json:"extra_lines_count"`
}

// verdicts lacks the states of pending and requested reviews.
var verdicts = map[string]tracker.Verdict{
	"APPROVED": tracker.VerdictApproved, "REQUEST_CHANGES": tracker.VerdictChangesRequested, "COMMENT": tracker.VerdictCommented,
}

// draftTitle matches the default prefixes of drafts, for servers without the field.
var draftTitle = lazyregexp.MustCompile(`(?i)^(WIP:|\[WIP\])`)

// isDenied reports whether the token may not read something, or the server lacks it.
func isDenied(err error) bool { return hasStatus(err, http.StatusForbidden, http.StatusNotFound) }

func unlessDenied(err error) error {
	if isDenied(err) {
		return nil
	}
	return err
}

// feedback returns what the pull request itself says, apart from its mergeability.
func (p *pullRequest) feedback() *tracker.PullFeedback {
	f := &tracker.PullFeedback{Head: p.Head.SHA, Branch: branchOf(p.Head.Ref, p.Head.Label), Base: p.Base.Ref, BaseCommit: p.Base.SHA, OpenedAt: p.CreatedAt.UTC()}
	if p.State == stateClosed {
		f.ClosedAt = cmp.Or(p.ClosedAt, p.UpdatedAt).UTC()
	}
	return f
}

// mergeability interprets "not mergeable", which the server also says of a draft, and while it checks.
func (p *pullRequest) mergeability() tracker.Mergeability {
	switch {
	case p.Mergeable:
		return tracker.MergeClean
	case p.isDraft(), p.State == stateClosed:
		return ""
	case p.MergeBase != "" && p.MergeBase == p.Base.SHA: // the head contains the base
		return ""
	}
	return tracker.MergeDoubtful
}

// pullRequest reads a pull request and its author's access. It returns nil if the token can't see the pull request.
func (c *client) pullRequest(ctx context.Context, repo string, number int64) (_ *pullRequest, t translator, err error) {
	var p pullRequest
	if err := c.shortening().get(ctx, fmt.Sprintf("/repos/%s/pulls/%d", repo, number), &p); err != nil {
		return nil, t, unlessDenied(err)
	}
	p.Pull = &p.merge
	t = translator{hook: c.Hook, repo: cmp.Or(p.Base.Repo.FullName, repo)}
	if t.trusted, err = c.trusted(ctx, repo, []string{p.User.Login}); err != nil {
		return nil, t, err
	}
	return &p, t, nil
}

// ReadPull implements provider.PullReader.
func (c *client) ReadPull(ctx context.Context, repo string, number int64, known *tracker.PullFeedback) (*tracker.PullRequest, error) {
	p, t, err := c.pullRequest(ctx, repo, number)
	if p == nil {
		return nil, err
	}
	pr, f := t.pull(&p.issue), p.feedback()
	pr.Feedback = f
	f.Merge = p.mergeability()
	if known.Head == f.Head {
		f.PushedBy = known.PushedBy
	}
	if pr.State == tracker.PullOpen {
		err = c.readChecks(ctx, repo, f, known)
	}
	return pr, cmp.Or(unlessDenied(c.readReviews(ctx, t, p, f)), unlessDenied(err))
}

// readReviews sets the reviews and threads of f, and who has closed the pull request and pushed to it.
func (c *client) readReviews(ctx context.Context, t translator, p *pullRequest, f *tracker.PullFeedback) error {
	path := fmt.Sprintf("/repos/%s/pulls/%d/reviews", t.repo, p.Number)
	all, err := listWithGaps(ctx, c.shortening(), path, "", func(r review) int64 { return r.ID })
	if err != nil {
		return err
	}
	var timeline []entry
	needsPusher := f.PushedBy == "" && slices.ContainsFunc(f.Checks, tracker.Check.Counts)
	if len(all) > 0 || p.State == stateClosed || needsPusher {
		if timeline, err = c.shortening().timeline(ctx, t.external(&p.issue), time.Time{}); unlessDenied(err) != nil {
			return err
		}
	}
	submitted, dismissed := make(map[int64]time.Time), make(map[int64]bool)
	for i := range timeline {
		switch e := &timeline[i]; {
		case e.Type == "review":
			submitted[e.ReviewID] = e.CreatedAt
		case e.Type == "dismiss_review":
			dismissed[e.ReviewID] = true
		case e.Type == "pull_push" && strings.Contains(e.Body, f.Head): // the body lists its commits
			f.PushedBy = e.User.Login
		case e.Type == "close" && p.State == stateClosed:
			f.ClosedBy = t.person(e.User).Actor(c.Hook.ID)
		}
	}
	var reviews []tracker.Review
	var inline []lineComment
	unread := 0
	room := map[bool]int{true: tracker.ReviewsMax, false: outsiderReviewsMax} // by whether the reviewer is trusted
	botRoom := tracker.ReviewsMax
	for n, r := range slices.Backward(all) {
		// A person's next verdict marks the earlier ones as dismissed too, but those were reviews all the same.
		replaced := timeline != nil && !dismissed[r.ID] && slices.ContainsFunc(all[n+1:], func(o review) bool {
			return o.User == r.User && verdicts[o.State] != "" && verdicts[o.State] != tracker.VerdictCommented
		})
		withdrawn := r.Dismissed && !replaced // its threads stay
		if verdicts[r.State] == "" || (withdrawn && r.Comments == 0) {
			continue
		}
		trusted, err := c.trusted(ctx, t.repo, []string{r.User.Login})
		if err != nil {
			return err
		}
		var left int
		if c.isBot(t, r.User) {
			botRoom--
			left = botRoom
		} else {
			room[len(trusted) > 0]--
			left = room[len(trusted) > 0]
		}
		if left < 0 {
			unread += r.Comments
			continue
		}
		t.trusted = append(t.trusted, trusted...)
		out := tracker.Review{
			Remark:  c.remark(t, &entry{ID: r.ID, User: r.User, Body: r.Body, URL: r.URL, CreatedAt: cmp.Or(submitted[r.ID], r.BegunAt)}),
			Verdict: verdicts[r.State], ByAuthor: r.User == p.User, Commit: r.Commit,
		}
		comments, err := c.inlineComments(ctx, t, path, &r)
		if unlessDenied(err) != nil {
			return err
		}
		inline = append(inline, comments...)
		for i := range comments {
			out.Comments = append(out.Comments, comments[i].ReviewComment)
		}
		if !withdrawn {
			reviews = append(reviews, out)
		}
	}
	f.Threads = threadsOf(inline, f.Head, unread > 0)
	f.ThreadsKnown = true
	f.LeftOut = unread
	slices.Reverse(reviews)
	f.Reviews = reviews
	f.AllReviews = true
	return nil
}

func (c *client) isBot(t translator, u user) bool {
	return t.person(u).Bot || tracker.ContainsFold(c.Hook.BotAccounts, u.Login) || provider.IsReviewBot(c.Hook, u.Login)
}

// inlineComments returns the comments of a review, which include other people's replies. The server marks only
// the first comment on a line as resolved.
func (c *client) inlineComments(ctx context.Context, t translator, reviewsPath string, r *review) (out []lineComment, _ error) {
	if r.Comments == 0 {
		return nil, nil
	}
	var all []inlineComment
	if err := c.shortening().get(ctx, reviewsPath+"/"+decimal(r.ID)+"/comments", &all); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b inlineComment) int { return cmp.Compare(a.ID, b.ID) })
	for i := range all {
		e := &all[i]
		trusted, err := c.trusted(ctx, t.repo, []string{e.User.Login})
		if err != nil {
			return nil, err
		}
		t.trusted = trusted
		resolved := slices.ContainsFunc(all[:i+1], func(o inlineComment) bool {
			return o.Resolver != nil && o.Path == e.Path && o.Line == e.Line && o.OldLine == e.OldLine
		})
		place := tracker.Place{Path: e.Path, Line: cmp.Or(e.Line, e.OldLine), OldSide: e.Line == 0}
		comment := tracker.ReviewComment{Remark: c.remark(t, &e.entry), Path: e.Path, Line: place.Line, Resolved: resolved, Conversation: true}
		out = append(out, lineComment{
			ReviewComment: comment, order: e.ID, review: decimal(r.ID), commit: r.Commit, line: diffLine{place, e.Blame}, extraLines: e.ExtraLines,
		})
	}
	return out, nil
}

func (c *client) remark(t translator, e *entry) tracker.Remark {
	r := t.remark(e)
	r.Text = redact.Secrets(r.Text, c.Token)
	return r
}

// remark does not set Edited: the server also updates a remark when it is submitted, outdated or resolved.
func (t translator) remark(e *entry) tracker.Remark {
	by := t.person(e.User)
	return tracker.Remark{
		ID: decimal(e.ID), Actor: by.Actor(t.hook.ID), Account: by.Account(t.hook.ID, t.repo), Text: e.Body, URL: e.URL, At: e.CreatedAt.UTC(),
	}
}

// PullsAt implements provider.PullReader. It searches the pull requests that have changed last.
func (c *client) PullsAt(ctx context.Context, commit provider.Commit) (urls []string, _ error) {
	var pulls []pullRequest
	err := c.shortening().get(ctx, fmt.Sprintf("/repos/%s/pulls?state=open&sort=recentupdate&limit=%d&page=1", commit.Repo, pageMax), &pulls)
	for i := range pulls {
		if pulls[i].Head.SHA == commit.ID {
			urls = append(urls, fmt.Sprintf("%s/%s/pulls/%d", c.Hook.ServerURL(), commit.Repo, pulls[i].Number))
		}
	}
	return urls, unlessDenied(err)
}
