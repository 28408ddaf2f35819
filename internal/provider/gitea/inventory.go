package gitea

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// OpenIssues implements provider.Inventory. A page is its number, and the count of the issues before it.
func (c *client) OpenIssues(ctx context.Context, repo, page string) (reports []provider.Report, next string, _ error) {
	number, count := 1, 0
	_, _ = fmt.Sscan(page, &number, &count) // the first page is empty
	var issues []issue
	path := fmt.Sprintf("/repos/%s/issues?state=open&limit=%d&page=%d", repo, pageMax, number)
	if !c.Hook.PullRequests {
		path += "&type=issues"
	}
	resp, err := c.shortening().call(ctx, http.MethodGet, path, nil, &issues)
	if err != nil {
		return nil, "", err
	}
	for i := range issues {
		r, err := c.snapshot(ctx, repo, &issues[i])
		if err != nil {
			return nil, "", err
		}
		reports = append(reports, *r)
	}
	count += len(issues)
	if total, known := totalOf(resp); len(issues) > 0 && (!known || count < total) {
		next = fmt.Sprint(number+1, count)
	}
	return reports, next, nil
}

// snapshot translates an issue without further requests.
func (c *client) snapshot(ctx context.Context, repo string, i *issue) (*provider.Report, error) {
	s, err := c.statuses(ctx)
	if err != nil {
		return nil, err
	}
	t := translator{hook: c.Hook, repo: cmp.Or(i.Repository.FullName, repo), statuses: s}
	r := t.cardReport(i)
	r.NoStatus = c.Hook.StatusLabels == "" || t.hasSeveralStatuses(i)
	return &r, nil
}

// Locate implements provider.Inventory.
func (c *client) Locate(ctx context.Context, card *tracker.Card) (*provider.Report, error) {
	x := card.External
	var i issue
	switch err := c.shortening().get(ctx, issuePath(x), &i); {
	case hasStatus(err, http.StatusNotFound):
		return nil, c.whyMissing(ctx, card)
	case err != nil:
		return nil, err
	case i.id() != x.ID: // another repository has taken the name
		return nil, provider.ErrIssueHidden
	}
	return c.snapshot(ctx, x.Repo, &i)
}

// whyMissing returns the error of Locate after the status 404.
func (c *client) whyMissing(ctx context.Context, card *tracker.Card) error {
	if err := c.checkIssuesReadable(ctx, card.External.Repo); err != nil {
		return err
	}
	if card.External.PullRequest { // they have a permission of their own, and can be turned off
		if err := c.shortening().get(ctx, firstPullPath(card.External.Repo), nil); err != nil {
			return err
		}
	}
	var repo struct {
		CreatedAt time.Time `json:"created_at"`
	}
	if err := c.get(ctx, "/repos/"+card.External.Repo, &repo); err != nil {
		return err
	}
	if repo.CreatedAt.After(duration.Later(card.CreatedAt, card.Upstream.Seen)) { // another repository has taken the name
		return provider.ErrIssueHidden
	}
	return provider.ErrIssueGone
}

// checkIssuesReadable fails unless the token can read a repository's issues. Without the type, the list succeeds for
// a token that sees only pull requests, and if issues are turned off.
func (c *client) checkIssuesReadable(ctx context.Context, repo string) error {
	return c.shortening().get(ctx, "/repos/"+repo+"/issues?type=issues&limit=1&page=1", new([]issue))
}

// Labels implements provider.Inventory.
func (c *client) Labels(ctx context.Context, repo string) ([]string, error) {
	labels, err := c.labels(ctx, repo)
	return namesOf(labels), err
}

func namesOf(labels []label) (names []string) {
	for _, l := range labels {
		names = append(names, l.Name)
	}
	return names
}

// PolledUntil implements provider.Inventory.
func (*client) PolledUntil(cursor string) time.Time {
	return cursorOf(provider.Query{Cursor: cursor}).Since
}
