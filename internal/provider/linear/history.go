package linear

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// historyUsual is how many entries historyFields reads.
const historyUsual = 20

var _ provider.HistoryReader = (*client)(nil)

// ReadHistory implements provider.HistoryReader.
func (c *client) ReadHistory(ctx context.Context, x *tracker.External, q provider.HistoryQuery) (*provider.History, error) {
	since := q.Start().UTC()
	r, err := c.callPart(ctx, queryIssues, vars{"ids": []string{x.ID}, "first": 1, "since": since})
	inParts := err != nil && !provider.EndsPoll(ctx, err) // a field that is not needed may have failed
	if inParts {
		r, err = c.call(ctx, querySnapshot, vars{"issue": x.ID})
	}
	if err != nil || len(r.Issues.Nodes) == 0 {
		return nil, err
	}
	i := &r.Issues.Nodes[0]
	if inParts || len(i.History.Nodes) >= historyUsual {
		i.History.Nodes, err = allPages(ctx, c, queryLongHistory, vars{"issue": x.ID}, func(i *issue) list[entry] { return i.History })
		if err != nil {
			return nil, err
		}
	}
	if inParts || i.Comments.PageInfo.HasNextPage {
		i.Comments.Nodes, err = allPages(ctx, c, queryComments, vars{"issue": x.ID, "since": since}, func(i *issue) list[comment] { return i.Comments })
		if err != nil {
			return nil, err
		}
	}
	past := i.report(c.Hook)
	past.Revisions = i.revisions()
	news := past.From(q.News)
	for n := range i.History.Nodes {
		past.LastEntryAt = duration.Later(past.LastEntryAt, i.History.Nodes[n].UpdatedAt)
	}
	for _, own := range slices.DeleteFunc(i.Comments.Nodes, func(c comment) bool { return !isOwnComment(c.ID) }) {
		translated := own.translate()
		translated.Own = true
		past.Comments = append(past.Comments, translated)
	}
	return &provider.History{News: news, Past: &past}, nil
}

// allPages reads one of an issue's lists from its beginning.
func allPages[T any](ctx context.Context, c *client, document string, v vars, of func(*issue) list[T]) (all []T, _ error) {
	for {
		r, err := c.callPart(ctx, document, v)
		if err != nil {
			return nil, err
		}
		page := of(&r.Issue)
		all = append(all, page.Nodes...)
		if !page.PageInfo.HasNextPage {
			return all, nil
		}
		v["after"] = page.PageInfo.EndCursor
	}
}
