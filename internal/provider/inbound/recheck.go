package inbound

import (
	"context"
	"strconv"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EventFeedback is the event of a row that reads a pull request.
const EventFeedback = "pull_request_feedback"

// scheduleRecheck stores a row that reads a pull request when other checks stop delaying its failed ones. Nothing
// changes on the forge then, so neither a webhook nor a poll would. Each reading stores the same row.
func (c *Cards) scheduleRecheck(ctx context.Context, from PullSource, url string) error {
	hook := from.Hook
	stored, err := links.Links{Store: c.Store}.Feedback(ctx, hook.TenantID, url)
	if err != nil || stored == nil {
		return err
	}
	due := stored.Feedback.ChecksDelayedUntil()
	if due.IsZero() {
		return nil
	}
	envelope := provider.Envelope{Event: EventFeedback, ID: "checks-" + strconv.FormatInt(due.UnixMilli(), 10)}
	row := lookUpRow(ctx, &Request{Hook: hook, Envelope: envelope, Body: from.Recheck}, c.Store.Now())
	row.NotBefore = due
	if _, err := c.Store.EffectMaterialize(ctx, hook.TenantID, []trigger.Effect{row}); err != nil {
		return err
	}
	return c.Store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: hook.TenantID, Lane: row.Lane, Due: due}})
}

// recheck is the attempt at such a row. Unlike a webhook's look-up, it leaves no failure to the polls.
func (h *Handler) recheck(ctx context.Context, hook *trigger.Hook, url string) error {
	if !hook.HasToken() || !hook.LinkPullRequests {
		return nil
	}
	follow, err := h.followOf(ctx, hook, nil)
	if err != nil {
		return err
	}
	client, err := h.Client(hook)
	if err != nil {
		return err
	}
	a := h.feed(hook, follow, client).applier(pullReport(url))
	return RereadOnOverlap(func() error {
		asked := h.Store.Now()
		read, err := a.readPull(ctx)
		if read == nil {
			return err
		}
		return a.trackPull(ctx, *read, asked)
	})
}
