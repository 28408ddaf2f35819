package inbound

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A hook stores from when on changes are news, by the database's clock. A tracker whose clock is behind dates later
// changes before those times. So a poll that finds such a change moves them back.

// BackdateNews makes comments, reviews and minor activity news from since on, if the hook already read them at polledAt.
// since is as in provider.Sighting.NewsSince, for the poll that began at polledAt.
func BackdateNews(follow *trigger.HookFollow, since, polledAt time.Time) {
	for _, start := range []*time.Time{&follow.CommentsSince, &follow.PullsSince, &follow.ActivitySince} {
		backdate(start, since, polledAt)
	}
}

// backdateCursor is BackdateNews for a page's NewsSince, which may be zero. It includes the cursor's repository.
func (t *Turn) backdateCursor(cursor *trigger.HookCursor, since time.Time) {
	if since.IsZero() {
		return
	}
	BackdateNews(t.Follow, since, cursor.ReadAt)
	backdate(&cursor.Since, since, cursor.ReadAt)
	if at := indexOfCursor(t.Follow.PullImports, cursor.Repository); at >= 0 {
		backdate(&t.Follow.PullImports[at].Since, since, cursor.ReadAt)
	}
}

func backdate(start *time.Time, since, polledAt time.Time) {
	if start.After(since) && !start.After(polledAt) {
		*start = since
	}
}
