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
	uncounted := p.Additions == nil || *p.Additions+p.Deletions == 0 // Forgejo has 0 for unknown
	if uncounted && p.State != stateClosed {
		if p.Head.SHA, err = c.fetchedHead(ctx, x, p.Head.SHA); err != nil {
			return nil, err
		}
	}
	f := p.feedback()
	if err := unlessDenied(c.readReviews(ctx, t, p, f)); err != nil {
		return nil, err
	}
	return p.own(t, f), nil
}

// fetchedHead returns the head that the pull request's own repository has, or else the branch's. Until the server has
// fetched a fork's new commit, it counts no lines. Rules for a push need them, and the fetch updates the pull request.
func (c *client) fetchedHead(ctx context.Context, x *tracker.External, ofBranch string) (string, error) {
	var refs []struct{ Object struct{ SHA string } }
	err := c.get(ctx, fmt.Sprintf("/repos/%s/git/refs/pull/%d/head", x.Repo, x.Number), &refs)
	if len(refs) == 0 {
		return ofBranch, unlessDenied(err)
	}
	return refs[0].Object.SHA, nil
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
	read := &pull.Pages // the server computes the whole difference for each page
	for {
		var page []changedFile
		path := fmt.Sprintf("/repos/%s/pulls/%d/files?limit=%d&page=%d", x.Repo, x.Number, pageMax, read.Count+1)
		resp, err := c.call(ctx, http.MethodGet, path, nil, &page)
		if err != nil {
			return nil, err
		}
		if len(page) > 0 && page[0].isOutdated(pull) {
			return nil, &trigger.LaunchError{Message: c.Hook.Title() + " lists those of another commit so far", Definite: true}
		}
		read.Count++
		for _, file := range page {
			read.Paths = append(read.Paths, file.Path)
		}
		switch total, known := totalOf(resp); {
		case max(total, len(read.Paths)) > tracker.PullFilesMax:
			return &tracker.PullFiles{TooMany: true}, nil
		case len(page) == 0, known && len(read.Paths) >= total:
			return &tracker.PullFiles{Paths: read.Paths}, nil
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
