package inbound

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadWhole is CatchUp without the blockers, but fails unless it has applied the card's issue with its new comments.
func (h *Handler) ReadWhole(ctx context.Context, hook *trigger.Hook, card *tracker.Card) error {
	_, err := h.ReadHistory(ctx, closing.Query{Hook: hook, Card: card, Since: h.Store.Now()})
	return err
}

// ReadHistory is ReadWhole, and also returns the issue's history. What is no news is not applied, and so fires nothing.
func (h *Handler) ReadHistory(ctx context.Context, q closing.Query) (*closing.History, error) {
	withoutBlockers := *q.Hook
	withoutBlockers.Blockers = nil
	f, err := h.readingFeed(&withoutBlockers)
	if err != nil {
		return nil, err
	}
	f.Hook = q.Hook
	asked := f.Store.Now()
	found, err := f.requestHistory(ctx, q)
	if err != nil {
		return nil, err
	}
	if f.Follow, err = f.followOf(context.WithoutCancel(ctx), f.Hook, []provider.Report{*found.News}); err != nil {
		return nil, err
	}
	a := f.applier(found.News)
	a.polled = true
	a.idleFrom = q.IdleFrom
	if err := a.apply(ctx, a.found(asked)); err != nil {
		return nil, err
	}
	if err := f.checkNewLabels(ctx, f.Hook, &a.report.Issue); err != nil {
		return nil, err
	}
	markBots(f.Hook, found.Past)
	past := mirror.Past{Mapping: a.m, Hook: f.Hook, Report: found.Past, OmitsPushes: found.OmitsPushes}
	if pull := found.News.Issue.Pull; pull != nil {
		past.Reviews = pull.Feedback.Reviews
	}
	if past.Card, _, err = a.card(ctx); past.Card == nil {
		return &closing.History{}, err
	}
	return past.History(), nil
}

// requestHistory reads the issue of a card. It gives the news of a pull request all reviews.
func (f Feed) requestHistory(ctx context.Context, q closing.Query) (*provider.History, error) {
	reader, ok := f.Reader.(provider.HistoryReader)
	if !ok {
		return nil, fmt.Errorf("triggerd can't read the history of an issue on %s", f.Hook.Title())
	}
	follow, err := f.followOf(ctx, f.Hook, nil)
	if err != nil {
		return nil, err
	}
	news := connectedAt(f.Hook, follow, q.Card.External.Repo).Truncate(time.Second)
	found, err := reader.ReadHistory(ctx, q.Card.External, provider.HistoryQuery{News: news, Since: q.Since, Labels: q.Labels, CardCreatedAt: q.Card.CreatedAt})
	if err != nil {
		return nil, err
	}
	if found == nil || f.applier(found.News).scope().ID != q.Card.ID {
		return nil, &trigger.LaunchError{Message: f.Hook.Title() + " does not show the issue", Status: http.StatusNotFound, Definite: true}
	}
	issue := &found.News.Issue
	if pulls := f.ownPullReader(); pulls != nil && issue.PullRequest && !found.HasReviews {
		issue.Pull, err = pulls.ReadOwnPull(ctx, &issue.External)
	}
	return found, err
}
