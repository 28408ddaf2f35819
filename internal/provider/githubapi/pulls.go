package githubapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A review keeps its place from when it was pending, so the last one need not be the latest.
const summaryFragment = `
fragment summary on PullRequest {
  number state title createdAt updatedAt closedAt mergedAt lastEditedAt isDraft additions deletions
  headRefName headRefOid baseRefName baseRefOid authorAssociation author { ...who } mergedBy { ...who }
  timelineItems(last: 1, itemTypes: [CLOSED_EVENT]) { nodes { ... on ClosedEvent { actor { ...who } } } }
  submissions: reviews(last: 100, ` + submitted + `) { nodes { submittedAt } }
}` + actorFragment

// pullNode is a pull request in GraphQL.
type pullNode struct {
	PullStamp
	Number, Additions, Deletions                int64
	IsDraft                                     bool
	Title, Body, AuthorAssociation              string
	HeadRefName, BaseRefName, BaseRefOid        string
	CreatedAt, ClosedAt, MergedAt, LastEditedAt time.Time
	Author, MergedBy                            *actor
	TimelineItems                               struct{ Nodes [1]struct{ Actor *actor } }
	Submissions                                 struct {
		Nodes [100]struct{ SubmittedAt time.Time }
	}
}

func (p *pullNode) fits() bool {
	return fits(p.ID, p.HeadRefOid, p.BaseRefOid, p.Author.account().Login, p.MergedBy.account().Login)
}

func (p *pullNode) details(r Repository, defaultBranch string) *PullDetails {
	d := &PullDetails{
		PullStamp: p.PullStamp, Pull: Pull{p.BaseRefName, defaultBranch, p.MergedAt, p.LastEditedAt, p.MergedBy.account()},
		Repository: r, Number: p.Number, Title: p.Title, Body: p.Body, Association: p.AuthorAssociation,
		Branch: p.HeadRefName, BaseCommit: p.BaseRefOid, By: p.Author.account(), ClosedBy: p.TimelineItems.Nodes[0].Actor.account(),
		CreatedAt: p.CreatedAt, ClosedAt: p.ClosedAt, Draft: p.IsDraft, Additions: p.Additions, Deletions: p.Deletions,
	}
	for _, review := range p.Submissions.Nodes {
		d.ReviewedAt = duration.Later(d.ReviewedAt, review.SubmittedAt)
	}
	return d
}

// PullSummaries returns up to PullsMax pull requests of a repository in the order of their ids, with one request. They
// lack the body, the default branch and most of the stamp. An entry is nil if the token can't see it.
func (c *Client) PullSummaries(ctx context.Context, r Repository, nodeIDs []string) ([]*PullDetails, error) {
	const text = `query($ids: [ID!]!) { nodes(ids: $ids) { ...summary } }` + summaryFragment
	got, err := query[struct{ Nodes [PullsMax]*pullNode }](ctx, c, text, map[string]any{"ids": nodeIDs})
	if err != nil {
		return nil, err
	}
	all := make([]*PullDetails, len(nodeIDs))
	for i, p := range got.Nodes[:len(all)] {
		if p != nil && p.fits() {
			all[i] = p.details(r, "")
		}
	}
	return all, nil
}

// Diff names the changes of a pull request by its head commit and its base branch.
type Diff struct {
	Repo       string
	Number     int64
	Head, Base string
}

func (d Diff) path() string { return fmt.Sprintf("repos/%s/pulls/%d", d.Repo, d.Number) }

var errOtherDiff = &trigger.LaunchError{Message: "the pull request has a newer commit or another base", Definite: true}

// PullFiles returns the paths of a diff. It continues after the pages that were read, and adds to those. It fails if the
// pull request has another diff by now.
func (c *Client) PullFiles(ctx context.Context, d Diff, read *provider.FilePages) (*tracker.PullFiles, error) {
	count, err := c.countFiles(ctx, d)
	if count > tracker.PullFilesMax { // the list would end there without notice
		return &tracker.PullFiles{TooMany: true}, nil
	}
	if err == nil {
		err = c.listFiles(ctx, d, read)
	}
	if exceedsLimits(read.Paths) || errors.Is(err, errTooLarge) {
		return &tracker.PullFiles{TooMany: true}, nil
	}
	if err == nil {
		_, err = c.countFiles(ctx, d) // no page says which commit it belongs to
	}
	if errors.Is(err, errOtherDiff) {
		*read = provider.FilePages{}
	}
	if err != nil {
		return nil, err
	}
	return &tracker.PullFiles{Paths: read.Paths}, nil
}

// listFiles adds the remaining paths. GitHub responds with 422 if it takes too long to generate a page, whatever the
// number of files. A smaller page or a later attempt may succeed.
func (c *Client) listFiles(ctx context.Context, d Diff, read *provider.FilePages) (err error) {
	for _, size := range []int{100, 50, 10} {
		err = c.listFilePages(ctx, d, read, size)
		if !hasStatus(err, http.StatusUnprocessableEntity) && !errors.Is(err, errTooLarge) {
			return err
		}
	}
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Status == http.StatusUnprocessableEntity {
		return &trigger.LaunchError{Message: "GitHub could not generate the diff", Said: failure.Said, Status: failure.Status, Definite: true}
	}
	return err
}

// listFilePages adds pages of a size, until they exceed a card's limits.
func (c *Client) listFilePages(ctx context.Context, d Diff, read *provider.FilePages, size int) error {
	for done := len(read.Paths) / size; done < pagesMax; done++ {
		path := fmt.Sprintf("%s/files?page=%d&per_page=%d", d.path(), done+1, size)
		page, header, err := do[[100]struct{ Filename string }](ctx, c, textsMaxBytes, http.MethodGet, path, nil)
		if err != nil {
			return err
		}
		read.Count++
		read.Paths = slices.Clip(read.Paths[:min(len(read.Paths), done*size)]) // smaller pages may have had a part of this one
		for _, file := range page {
			if file.Filename != "" {
				read.Paths = append(read.Paths, file.Filename)
			}
		}
		if exceedsLimits(read.Paths) || nextPage(header) == "" {
			return nil
		}
	}
	return errEndless
}

func exceedsLimits(paths []string) bool {
	return len(paths) > tracker.PullFilesMax || length(paths...) > tracker.PullFilesMaxBytes
}

// countFiles returns the number of paths in a diff, or errOtherDiff.
func (c *Client) countFiles(ctx context.Context, d Diff) (int, error) {
	pull, err := get[struct {
		Head, Base struct{ Ref, SHA string }
		Files      int `json:"changed_files"`
	}](ctx, c, d.path())
	if err != nil {
		return 0, err
	}
	if pull.Head.SHA != d.Head || pull.Base.Ref != d.Base {
		return 0, errOtherDiff
	}
	return pull.Files, nil
}
