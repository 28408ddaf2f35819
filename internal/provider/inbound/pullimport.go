package inbound

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A hook of a provider.Tracker can begin to create cards for pull requests long after it was connected. Those then get
// an import of their own, and their earlier history fires nothing.

// alignPullImports gives each cursor an import of pull requests, if the hook creates cards for them.
func (t *Turn) alignPullImports() {
	earlier := t.Follow.PullImports
	t.Follow.PullImports = nil
	if !t.Hook.PullRequests {
		return
	}
	for _, c := range t.Follow.Cursors {
		next := trigger.HookCursor{Repository: c.Repository, Since: t.Hook.UpdatedAt}
		if at := indexOfCursor(earlier, c.Repository); at >= 0 {
			next = earlier[at]
		} else if c.Cursor == "" { // the import of the issues will include them
			next.Imported = true
		}
		t.Follow.PullImports = append(t.Follow.PullImports, next)
	}
}

func indexOfCursor(cursors []trigger.HookCursor, repo string) int {
	return slices.IndexFunc(cursors, func(c trigger.HookCursor) bool { return strings.EqualFold(c.Repository, repo) })
}

// pullCardsSince returns since when the pull requests of a repository get cards.
func (f Feed) pullCardsSince(repo string) time.Time {
	if at := indexOfCursor(f.Follow.PullImports, repo); at >= 0 {
		return f.Follow.PullImports[at].Since
	}
	return f.Hook.UpdatedAt
}

// readRepository applies the changes after a cursor, and then continues the import of its pull requests.
func (h *Handler) readRepository(ctx context.Context, t *Turn, cursor *trigger.HookCursor) error {
	err := h.readChanges(ctx, t, cursor, false)
	at := indexOfCursor(t.Follow.PullImports, cursor.Repository)
	if err != nil || at < 0 || t.Follow.PullImports[at].Imported {
		return err
	}
	return h.readChanges(ctx, t, &t.Follow.PullImports[at], true)
}
