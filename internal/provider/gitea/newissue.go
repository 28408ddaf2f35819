package gitea

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// clocksDiffer is more than the database's clock and the server's differ.
const clocksDiffer = 10 * time.Minute

// OpenIssue implements provider.Opener.
func (c *client) OpenIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error) {
	for _, login := range draft.Assignees {
		if err := c.checkAssignable(ctx, draft.Repository, login); err != nil {
			return nil, err
		}
	}
	labels, err := c.draftedLabels(ctx, draft)
	if err != nil {
		return nil, err
	}
	fields := map[string]any{"title": draft.Title, "body": provider.MarkedBody(draft), "labels": labels, "assignees": draft.Assignees}
	var i issue
	if _, err := c.shortening().call(ctx, http.MethodPost, "/repos/"+draft.Repository+"/issues", fields, &i); err != nil {
		return nil, err
	}
	return c.opened(draft, &i), provider.CheckOpened(draft, i.Number, namesOf(i.Labels), loginsOf(i.Assignees))
}

// draftedLabels returns the ids of a new issue's labels, with that of its status.
func (c *client) draftedLabels(ctx context.Context, draft *trigger.NewIssue) (ids []int64, _ error) {
	s, err := c.statuses(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range draft.Labels {
		l, err := c.plainLabel(ctx, draft.Repository, s, name)
		if err != nil {
			return nil, err
		}
		ids = append(ids, l.ID)
	}
	status, err := c.StatusOf(ctx, draft.Column)
	if status == "" {
		return ids, err
	}
	l, err := c.statusLabel(ctx, draft.Repository, s, status)
	return append(ids, l.ID), err
}

// FindIssue implements provider.Opener. It lists the newest issues, because the index for searches lags.
func (c *client) FindIssue(ctx context.Context, draft *trigger.NewIssue) (oldest *tracker.External, _ error) {
	since := draft.Began.Add(-clocksDiffer)
	for n := 1; n <= pagesMax; n++ {
		var page []issue
		path := fmt.Sprintf("/repos/%s/issues?state=all&type=issues&%s&limit=%d&page=%d", draft.Repository, sinceParam(since), issuesPerPage, n)
		if err := c.shortening().get(ctx, path, &page); err != nil {
			return nil, err
		}
		for i := range page {
			if strings.Contains(page[i].Body, provider.Marker(draft.Key)) && (oldest == nil || page[i].Number < oldest.Number) {
				oldest = c.opened(draft, &page[i])
			}
		}
		if len(page) == 0 || page[len(page)-1].CreatedAt.Before(since) {
			return oldest, nil
		}
	}
	return nil, rejected("%s has too many new issues to tell whether this one was opened: look there, and run the trigger again if it is missing", draft.Repository)
}

func (c *client) opened(draft *trigger.NewIssue, i *issue) *tracker.External {
	return &tracker.External{Provider: c.Hook.Provider, Repo: draft.Repository, Number: i.Number, ID: decimal(i.ID)}
}
