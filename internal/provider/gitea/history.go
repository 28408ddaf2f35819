package gitea

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var _ provider.HistoryReader = (*client)(nil)

// ReadHistory implements provider.HistoryReader.
func (c *client) ReadHistory(ctx context.Context, x *tracker.External, q provider.HistoryQuery) (*provider.History, error) {
	var i issue
	if err := c.shortening().get(ctx, issuePath(x), &i); err != nil {
		return nil, err
	}
	if !i.UpdatedAt.Before(q.News) {
		past, err := c.complete(ctx, x.Repo, &i, q.Start())
		if err != nil {
			return nil, err
		}
		return &provider.History{News: past.From(q.News), Past: past}, nil
	}
	news, err := c.complete(ctx, x.Repo, &i, q.News)
	if err != nil {
		return nil, err
	}
	h := &provider.History{News: news, Past: news}
	if !i.UpdatedAt.Before(q.Start()) {
		h.Past, err = c.readQuiet(ctx, &news.Issue.External, &i, q.Start())
	}
	return h, err
}

// readQuiet reads the timeline of an issue that has no news. One request is enough if it reaches the last update.
func (c *client) readQuiet(ctx context.Context, x *tracker.External, i *issue, since time.Time) (*provider.Report, error) {
	var timeline []entry
	err := c.get(ctx, fmt.Sprintf("%s/timeline?%s&limit=%d", issuePath(x), sinceParam(since), pageMax), &timeline)
	count := len(timeline)
	mayContinue := count == 0 || count >= pageMax || timeline[count-1].CreatedAt.Before(i.UpdatedAt)
	if err == nil && mayContinue {
		timeline, err = c.timeline(ctx, *x, since)
	}
	if err != nil {
		return nil, err
	}
	t := translator{hook: c.Hook, repo: x.Repo}
	if t.statuses, err = c.statuses(ctx); err != nil {
		return nil, err
	}
	var people []string
	for n := range timeline {
		people = append(people, timeline[n].User.Login)
	}
	if t.trusted, err = c.trusted(ctx, x.Repo, people); err != nil {
		return nil, err
	}
	r := t.cardReport(i)
	t.addTimeline(&r, timeline)
	return &r, nil
}
