package inbound

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readAhead keeps issues on schedule while a poll is busy with pull requests: until stop is called, it applies the
// changed issues at each interval. It stores no cursor, so the next poll reads them again, and reports any error.
func (h *Handler) readAhead(ctx context.Context, t *Turn) (stop func()) {
	readsPulls := t.Hook.LinkPullRequests || t.Hook.PullRequests
	if _, ok := t.client.(provider.IssueLister); !ok || !readsPulls || t.Interval == 0 {
		return func() {}
	}
	ahead := &Turn{Hook: t.Hook, Follow: &trigger.HookFollow{}, applying: t.applying}
	cursors := slices.DeleteFunc(slices.Clone(t.Follow.Cursors), func(c trigger.HookCursor) bool { return !c.Imported })
	waiting, cancel := context.WithCancel(ctx)
	var reader sync.WaitGroup
	reader.Go(func() {
		for retry.Sleep(waiting, t.Interval) == nil {
			for i := 0; i < len(cursors) && waiting.Err() == nil; i++ {
				err := task.Run(nil, func() error { return h.readPageAhead(ctx, ahead, &cursors[i]) })
				if endsPoll(ctx, err) {
					return
				}
			}
		}
	})
	return func() {
		cancel()
		reader.Wait()
		t.Imported += ahead.Imported
		t.countChanges(ahead.Changes, ahead.Follow.MissedAt)
	}
}

// readPageAhead applies a page of a repository's changed issues. It only counts in t.
func (h *Handler) readPageAhead(ctx context.Context, t *Turn, cursor *trigger.HookCursor) error {
	client, err := h.Client(t.Hook)
	lister, ok := client.(provider.IssueLister)
	if !ok {
		return err
	}
	asked := h.Store.Now()
	reports, err := lister.ChangedIssues(ctx, provider.Query{Repository: cursor.Repository, Cursor: cursor.Cursor, Since: cursor.Since.Truncate(time.Second)})
	if err != nil || len(reports) == 0 {
		return err
	}
	follow, err := h.followOf(ctx, t.Hook, nil) // learning a status would change the state that the poll holds
	if err != nil {
		return err
	}
	for i := range reports {
		status := reports[i].Issue.Status.ID
		hasColumn := status == "" || slices.ContainsFunc(follow.Statuses, func(s trigger.HookStatus) bool { return s.ID == status })
		lacksHistory := isUnread(follow, &reports[i].Issue.External)
		if lacksHistory || !hasColumn {
			continue
		}
		if err := t.apply(ctx, h.feed(t.Hook, follow, client).applier(&reports[i]), asked); endsPoll(ctx, err) {
			return err
		}
	}
	return nil
}
