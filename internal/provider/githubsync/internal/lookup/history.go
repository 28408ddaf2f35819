package lookup

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var _ provider.HistoryReader = Reader{}

// ReadHistory implements provider.HistoryReader. Beyond the requests of Read, it needs at most one for the comments
// of a short history. If it has to infer pushes, it needs two more, and saves two of ReadOwnPull.
func (r Reader) ReadHistory(ctx context.Context, issue *tracker.External, q provider.HistoryQuery) (*provider.History, error) {
	s, err := r.begin(ctx, issue, q.News)
	if err != nil {
		return nil, err
	}
	q.News = s.from
	if found, err := s.readTimeline(ctx, q.Start()); !found {
		return nil, err
	}
	var details githubapi.Details
	timeline := s.report(details)
	wanted := githubapi.DetailsQuery{Comments: true, Since: commentsSince(q, timeline)}
	if mayHidePush(q, timeline) {
		wanted.PullsOf = &s.found.Repository
	}
	if !s.found.Issue.UpdatedAt.Before(wanted.Since) {
		if details, err = s.readDetails(ctx, wanted); err != nil {
			return nil, err
		}
	}
	past := s.report(details)
	news := past.From(s.from.Truncate(time.Second))
	news.News.CommentsSince = s.from
	orderComments(past)
	if wanted.PullsOf != nil {
		if details.Pull == nil {
			return nil, nil
		}
		pushes, err := s.inferPushes(ctx, details.Pull, past)
		if err != nil {
			return nil, err
		}
		past.Others = append(past.Others, pushes...)
		if news.Issue.Pull, err = OwnPull(ctx, s.client, r.Hook, details.Pull, time.Time{}); err != nil {
			return nil, err
		}
	}
	return &provider.History{News: news, Past: past, HasReviews: details.Pull != nil, OmitsPushes: true}, nil
}

// orderComments orders the comments of one second by their ids, which increase. The other entries keep no order.
func orderComments(past *provider.Report) {
	for i := range past.Comments {
		comment := &past.Comments[i]
		if id, err := strconv.ParseInt(comment.ID, 10, 64); err == nil {
			comment.Seq = id
		}
	}
}

// commentsSince returns the time from which a query needs the comments. A warning's comment can precede its label.
func commentsSince(q provider.HistoryQuery, timeline *provider.Report) time.Time {
	times := []time.Time{q.News, q.Since}
	for _, label := range q.Labels {
		times = append(times, timeline.LastChange(provider.Labeled, label).At.Add(-window.Late))
	}
	return slices.MinFunc(times, time.Time.Compare)
}
