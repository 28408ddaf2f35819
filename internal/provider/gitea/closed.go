package gitea

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
)

var _ provider.ClosedLister = (*client)(nil)

// ClosedItems implements provider.ClosedLister. It has none for an archived repository, where nothing can be locked.
func (c *client) ClosedItems(ctx context.Context, repo, position string) (items []provider.ClosedItem, next string, _ error) {
	if archived, err := c.Archived(ctx, repo); archived || err != nil {
		return nil, "", err
	}
	at := cursorOf(provider.Query{Cursor: position})
	path := fmt.Sprintf("/repos/%s/issues?state=closed&limit=%d&page=%d", repo, issuesPerPage, at.Pages+1)
	if !c.Hook.PullRequests {
		path += "&type=issues"
	}
	var page []struct {
		issue
		ClosedAt time.Time `json:"closed_at"`
	}
	resp, err := c.shortening().call(ctx, http.MethodGet, path, nil, &page)
	if err != nil {
		return nil, "", err
	}
	for n := range page {
		i := &page[n]
		if i.State != stateClosed || (i.Locked != nil && *i.Locked) {
			continue
		}
		r, err := c.closedReport(ctx, repo, &i.issue)
		if err != nil {
			return nil, "", err
		}
		items = append(items, provider.ClosedItem{Report: r, ClosedAt: i.ClosedAt})
	}
	at.Size = cmp.Or(at.Size, len(page))
	if at, _ = at.next(provider.Query{}, resp, len(page)); at.Size == 0 { // the cursor of a new list
		return items, "", nil
	}
	text, err := json.Marshal(at)
	return items, string(text), err
}

// closedReport returns the snapshot of a closed item, with its author's access and the fields of a pull request.
func (c *client) closedReport(ctx context.Context, repo string, i *issue) (_ *provider.Report, err error) {
	t := translator{hook: c.Hook, repo: cmp.Or(i.Repository.FullName, repo)}
	if t.statuses, err = c.statuses(ctx); err != nil {
		return nil, err
	}
	if t.trusted, err = c.trusted(ctx, repo, []string{i.User.Login}); provider.EndsPoll(ctx, err) {
		return nil, err
	}
	r := t.cardReport(i)
	if i.Pull == nil {
		return &r, nil
	}
	p, _, err := c.pullRequest(ctx, repo, i.Number)
	if provider.EndsPoll(ctx, err) {
		return nil, err
	}
	if p != nil { // the server can fail for an old pull request whose commits are gone
		r.Issue.Pull = p.own(t, p.feedback())
	}
	return &r, nil
}
