package inbound

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// changePollBudget is after how much of a turn pollDuringImport leaves the rest to the import.
const changePollBudget = 10 * time.Second

// noteInterruption starts pollDuringImport if the turn ends before an import does.
func (t *Turn) noteInterruption() {
	unfinished := func(c trigger.HookCursor) bool { return !c.Imported }
	importing := slices.ContainsFunc(t.Follow.Cursors, unfinished) || slices.ContainsFunc(t.Follow.PullImports, unfinished)
	if !importing || t.Memory.earlyCursors != nil {
		return
	}
	for _, c := range t.Follow.Cursors {
		if !c.Imported {
			c.Cursor = ""
		}
		t.Memory.earlyCursors = append(t.Memory.earlyCursors, c)
	}
}

// pollDuringImport applies the changed issues before a turn continues an import, as webhooks would. It stores no cursor,
// so a later poll reads them again, and reports a repository that fails.
func (h *Handler) pollDuringImport(ctx context.Context, t *Turn) error {
	if !t.Fast {
		return nil
	}
	cursors := t.Memory.earlyCursors
	slices.SortStableFunc(cursors, func(a, b trigger.HookCursor) int { return a.ReadAt.Compare(b.ReadAt) })
	for i := 0; i < len(cursors) && h.Store.Now().Sub(t.began) < changePollBudget; {
		more, err := h.applyEarly(ctx, t, &cursors[i])
		if endsPoll(ctx, err) {
			return err
		}
		if !more {
			i++
		}
	}
	return nil
}

// applyEarly applies the page of changes after a cursor, and reports whether another follows.
func (h *Handler) applyEarly(ctx context.Context, t *Turn, cursor *trigger.HookCursor) (more bool, _ error) {
	cursor.ReadAt = h.Store.Now()
	q := provider.Query{Repository: cursor.Repository, Cursor: cursor.Cursor, Since: cursor.Since.Truncate(time.Second), SkipImport: true}
	page, err := t.client.Changed(ctx, q)
	if err != nil {
		return false, err
	}
	before := t.Imported
	err = h.applyPage(ctx, t, &page, cursor.ReadAt, false)
	t.Follow.Import.Done += int(t.Imported - before) // the import counts only the cards that it creates
	if err != nil {
		return false, err
	}
	cursor.Cursor = page.Cursor
	return page.More, nil
}
