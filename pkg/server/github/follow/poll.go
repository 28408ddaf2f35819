package follow

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PollDefault is how often GitHub is polled for a hook that gets no webhooks.
const PollDefault = 15 * time.Second

const (
	// pollSettle replaces timing.settle while polling. No webhook is awaited, only the history entry that
	// says who made a change.
	pollSettle = 4 * time.Second
	// pointGap is the least time between polls for each point that an idle poll costs. That makes 900 of the
	// 5,000 points an hour. The periodic full reads cost less than 100.
	pointGap = 4 * time.Second
	// pageGap is the least time between two full reads of a changing project, for each of its pages.
	pageGap = 2 * time.Second
)

// polls reports whether the hook has to be polled. Only webhooks since the latest missed change count.
// Without a public address, webhooks from before this replica started don't count either.
func (f *Follower) polls(ctx context.Context, hook *trigger.Hook, follow *trigger.HookFollow, started time.Time) (bool, error) {
	if f.Poll == 0 {
		return false, nil
	}
	state, err := trigger.HookStateOf(ctx, f.Store, hook.TenantID, trigger.HookDeliveriesID(hook.ID))
	if err != nil {
		return false, err
	}
	since := follow.MissedAt
	if f.NoAddress != nil && f.NoAddress(hook) && started.After(since) {
		since = started
	}
	return github.Polls(hook, state, since), nil
}

// pollWait returns the time until the next poll. It grows for hooks that follow very much.
func (t *turn) pollWait() time.Duration {
	lists := 2 * len(t.repos) // issues and pull requests
	points := (lists+99)/100 + (len(t.cursors)+githubapi.ProbePages-1)/githubapi.ProbePages
	if t.hook.Blockers {
		points++
	}
	return max(t.Poll, time.Duration(points)*pointGap)
}

// pollItems reports whether this poll can keep the project's items as they were last read. An error makes
// it report false, so that the full read runs into it and explains it.
func (t *turn) pollItems(ctx context.Context) (keep bool) {
	pages := len(t.cursors)
	age := t.began.Sub(t.fullAt)
	switch {
	case t.items == nil || !t.ItemsImported || t.after != "" || t.revision != t.hook.Revision || age >= max(t.every, time.Duration(pages)*itemsEvery):
		return false
	case age < time.Duration(pages)*pageGap:
		return true
	}
	c, err := t.client(ctx, t.hook.Project)
	if err != nil {
		return false
	}
	changed, err := c.ProjectChanged(ctx, t.ProjectID, t.cursors, t.settled(t.itemsAt).Add(-overlap))
	if changed || err != nil {
		return false
	}
	t.itemsAt = t.began
	return true
}
