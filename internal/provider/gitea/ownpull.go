package gitea

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var _ provider.OwnPullReader = (*client)(nil)

func (p *pullRequest) isDraft() bool { return p.Draft || draftTitle.MatchString(p.Title) }

// own translates a pull request for its own card.
func (p *pullRequest) own(t translator, f *tracker.PullFeedback) *provider.OwnPull {
	own := &provider.OwnPull{PullRequest: *t.pull(&p.issue), NoSize: p.Additions == nil}
	own.Feedback = f
	own.Fields = tracker.PullFields{
		Draft: p.isDraft(), Merged: p.Merged, Base: f.Base, Head: f.Branch, Additions: *cmp.Or(p.Additions, new(int64)), Deletions: p.Deletions,
	}
	return own
}

// ReadOwnPull implements provider.OwnPullReader.
func (c *client) ReadOwnPull(ctx context.Context, x *tracker.External) (*provider.OwnPull, error) {
	p, t, err := c.pullRequest(ctx, x.Repo, x.Number)
	if p == nil {
		return nil, err
	}
	f := p.feedback()
	if err := unlessDenied(c.readReviews(ctx, t, p, f)); err != nil {
		return nil, err
	}
	return p.own(t, f), nil
}

type changedFile struct {
	Path     string `json:"filename"`
	Contents string `json:"contents_url"`
}

// isOutdated reports whether the file is listed for another commit than the head of an open pull request. The server
// reports the head of the branch at once, and updates the pull request's files in the background.
func (f changedFile) isOutdated(pull *provider.OwnPull) bool {
	_, commit, known := strings.Cut(f.Contents, "?ref=")
	return known && commit != pull.Feedback.Head && pull.State == tracker.PullOpen
}

// PullFiles implements provider.OwnPullReader.
func (c *client) PullFiles(ctx context.Context, x *tracker.External, pull *provider.OwnPull) (*tracker.PullFiles, error) {
	var paths []string
	for n := 1; ; n++ {
		var page []changedFile
		resp, err := c.call(ctx, http.MethodGet, fmt.Sprintf("/repos/%s/pulls/%d/files?limit=%d&page=%d", x.Repo, x.Number, pageMax, n), nil, &page)
		if err != nil {
			return nil, err
		}
		for _, file := range page {
			if file.isOutdated(pull) {
				return nil, &trigger.LaunchError{Message: c.Hook.Title() + " lists those of another commit so far", Definite: true}
			}
			paths = append(paths, file.Path)
		}
		switch total, known := totalOf(resp); {
		case max(total, len(paths)) > tracker.PullFilesMax:
			return &tracker.PullFiles{TooMany: true}, nil
		case len(page) == 0, known && len(paths) >= total:
			return &tracker.PullFiles{Paths: paths}, nil
		}
	}
}

// parseOwnPull adds what the webhook of a pull request means for its own card. verdict is set for a review.
func (p *payload) parseOwnPull(t translator, d *provider.Delivery, verdict tracker.Verdict) {
	if !t.hook.PullRequests || p.Pull == nil {
		return
	}
	var own provider.Delivery
	p.parseIssue(t, &own)
	for i := range own.Reports {
		r := &own.Reports[i]
		r.Issue.Pull = p.Pull.own(t, p.feedback(t, verdict))
		if p.Action == "synchronized" {
			r.Issue.Pull.Push = tracker.PushNewHead
		}
	}
	d.Ignored = ""
	d.Reports = append(d.Reports, own.Reports...)
	if d.LookUp == nil {
		d.LookUp = own.LookUp
	}
}
