package gitea

import (
	"context"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// allComments reads an issue's comments with their files. A failure must not hold up the rest, so it only leaves
// complete unset.
func (c *client) allComments(ctx context.Context, x tracker.External, i *issue) (comments []entry, complete bool) {
	if i.Comments == 0 {
		return nil, true
	}
	resp, err := c.shortening().call(ctx, http.MethodGet, issuePath(&x)+"/comments", nil, &comments)
	if err != nil {
		return nil, false
	}
	total, known := totalOf(resp)
	if !known {
		total = i.Comments
	}
	return comments, len(comments) >= total
}

// revisions returns the comments of a report's timeline, and then those of the list, which is read later.
func (t translator) revisions(report *provider.Report, listed []entry, complete bool) *provider.Revisions {
	all := slices.Clone(report.Comments)
	for i := range listed {
		all = append(all, t.comment(&listed[i]))
	}
	r := provider.ListedComments(all)
	r.Complete = complete
	r.OmitsCommands = report.Pull != nil
	return r
}

// parseRevision translates the edit or the deletion of a comment.
func (p *payload) parseRevision(t translator, d *provider.Delivery) {
	r := provider.Report{Issue: provider.Issue{External: t.external(p.Issue)}, Partial: true}
	t.addressLinks(&r)
	hasFiles := t.getsCard(p.Issue) && len(p.Comment.Assets) > 0
	if p.Action == "edited" && hasFiles && t.hook.HasToken() { // the API attaches files afterwards
		d.LookUp = []tracker.External{r.Issue.External}
	}
	switch c, was := t.comment(p.Comment), p.Changes.Body; {
	case provider.IsOwnComment(c.Body):
	case p.Action == "deleted":
		r.Revisions = provider.DeletedComment(c)
	case was != nil && was.From != c.Body:
		c.EditedAt = p.Comment.UpdatedAt.UTC()
		r.Revisions = provider.EditedComment(c, t.person(p.Sender), was.From)
	}
	if r.Revisions != nil {
		d.Reports = []provider.Report{r}
	} else if d.LookUp == nil {
		d.Ignored = "it changes no comment that a card can have"
	}
}
