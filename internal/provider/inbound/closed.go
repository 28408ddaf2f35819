package inbound

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ClosedSource reads a hook's tracker for a ClosedImport.
type ClosedSource interface {
	provider.ClosedLister
	Repositories() []string
	// SettledUntil returns the time before which no change in a repository is left for a poll to report. It is zero
	// while the import has to wait.
	SettledUntil(repo string) time.Time
}

// ClosedImport is one turn's part in giving dormant cards to closed items. It runs after the poll, and each of its
// pages can be repeated.
type ClosedImport struct {
	Feed
	Source ClosedSource
	// Interval and Note are as in Turn.
	Interval time.Duration
	Note     func(what string, err error)
}

// Run continues the import for a part of the interval. If it has run out of time, again is the longest wait for the next turn.
func (c *ClosedImport) Run(ctx context.Context) (again time.Duration, _ error) {
	if !c.Hook.ImportClosed {
		c.Follow.Closed = nil
		return 0, nil
	}
	c.alignCursors()
	until := c.Store.Now().Add(min(compareShare, c.Interval/2))
	for i := range c.Follow.Closed.Cursors {
		cursor := &c.Follow.Closed.Cursors[i]
		for !cursor.Imported {
			advanced, err := c.importPage(ctx, cursor)
			if err != nil {
				if endsPoll(ctx, err) {
					return 0, err
				}
				c.Note("the closed items of "+cursor.Repository, err)
			}
			if !advanced {
				break
			}
			if c.Store.Now().After(until) {
				return compareAgain, nil
			}
		}
	}
	return 0, nil
}

// alignCursors gives each repository a cursor, and drops the others. A change of pull_requests restarts all.
func (c *ClosedImport) alignCursors() {
	last := cmp.Or(c.Follow.Closed, &trigger.HookClosedImport{})
	kept := make(map[string]trigger.HookCursor)
	if last.Pulls == c.Hook.PullRequests {
		for _, cursor := range last.Cursors {
			kept[strings.ToLower(cursor.Repository)] = cursor
		}
	}
	next := &trigger.HookClosedImport{Pulls: c.Hook.PullRequests, Done: last.Done}
	for _, repo := range c.Source.Repositories() {
		cursor := kept[strings.ToLower(repo)]
		cursor.Repository = repo
		next.Cursors = append(next.Cursors, cursor)
	}
	c.Follow.Closed = next
}

// errUnsettled says that an item has a change which a poll may still report. A card would hide that change.
var errUnsettled = errors.New("the item has changed since the last poll")

// importPage imports the page at a cursor, and moves the cursor unless the page has to be read again.
func (c *ClosedImport) importPage(ctx context.Context, cursor *trigger.HookCursor) (advanced bool, _ error) {
	settled := c.Source.SettledUntil(cursor.Repository)
	if settled.IsZero() {
		return false, nil
	}
	asked := c.Store.Now()
	part, cancel := provider.Share(ctx)
	defer cancel()
	items, next, err := c.Source.ClosedItems(part, cursor.Repository, cursor.Cursor)
	if err != nil {
		return false, err
	}
	creators := make(map[string]tracker.Changer, len(items))
	for _, item := range items {
		a := c.applier(item.Report)
		creators[a.scope().ID] = a.createDormant(ctx, item.ClosedAt, asked, settled)
	}
	if complete, err := c.create(ctx, creators); !complete {
		return false, err
	}
	cursor.Cursor = next
	cursor.Imported = next == ""
	return true, nil
}

// create applies a change to each card, by its id, and reports whether none has to be repeated.
func (c *ClosedImport) create(ctx context.Context, creators map[string]tracker.Changer) (complete bool, _ error) {
	if len(creators) == 0 {
		return true, nil
	}
	results, err := c.Board.ChangeEach(ctx, c.Hook.TenantID, slices.Sorted(maps.Keys(creators)), func(id string) tracker.Changer { return creators[id] })
	complete = true
	for _, result := range results {
		switch {
		case result.Written:
			c.Follow.Closed.Done++
		case errors.Is(result.Err, errUnsettled):
			complete = false
		case errors.As(result.Err, new(*tracker.FieldError)):
			c.Note("a closed item", result.Err)
		default:
			err = cmp.Or(err, result.Err)
		}
	}
	return complete && err == nil, err
}

// createDormant returns the change that gives the report's item a card, unless it has or had one.
func (a *applier) createDormant(ctx context.Context, closedAt, asked, settled time.Time) tracker.Changer {
	issue := &a.report.Issue
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			return nil, nil, nil
		}
		if removed, err := a.wasRemoved(ctx); removed || err != nil {
			return nil, nil, err
		}
		snapshot, err := mirror.SnapshotOf(a.report)
		if err != nil {
			return nil, nil, err
		}
		if !issue.UpdatedAt.Before(settled) {
			return nil, nil, errUnsettled
		}
		snapshot.Asked = asked
		card, event, err := mirror.Merge(a.m, (&mirror.Found{Now: snapshot, Since: asked}).Snapshot())(nil, now)
		if card != nil {
			card.Position = tracker.PositionAt(issue.CreatedAt)
			card.MakeDormant(cmp.Or(closedAt, issue.UpdatedAt), mirror.Importer(a.Hook.ID))
		}
		return card, event, err
	}
}

// wasRemoved reports whether the report's issue is gone, or a person has deleted its card.
func (a *applier) wasRemoved(ctx context.Context) (bool, error) {
	if gone, err := a.Gone(ctx, a.Hook.TenantID, a.scope().ID); gone || err != nil {
		return gone, err
	}
	deleted, err := DeletedSince(ctx, a.Store, a.Hook.TenantID, a.scope().ID)
	return !deleted.IsZero(), err
}

// importClosed continues the ClosedImport of a provider.Tracker.
func (h *Handler) importClosed(ctx context.Context, t *Turn) error {
	lister, ok := t.client.(provider.ClosedLister)
	if !ok {
		return nil
	}
	source := trackerClosedSource{trackerSource{t.client, t, h}, lister}
	c := ClosedImport{Feed: h.feed(t.Hook, t.Follow, t.client), Source: source, Interval: t.Interval, Note: t.Note}
	again, err := c.Run(ctx)
	t.Again = Sooner(again, t.Again)
	return err
}

// trackerClosedSource is the ClosedSource of a provider.Tracker.
type trackerClosedSource struct {
	trackerSource
	provider.ClosedLister
}

func (s trackerClosedSource) SettledUntil(repo string) time.Time {
	cursor := s.cursorOf(repo)
	if !cursor.Imported {
		return time.Time{}
	}
	return duration.Later(cursor.Since.Truncate(time.Second), s.PolledUntil(cursor.Cursor))
}
