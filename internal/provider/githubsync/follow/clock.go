package follow

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sightings is what a replica has learned of GitHub's clock.
type sightings struct {
	// newest has the latest update in each repository, by its id.
	newest map[int64]newestUpdate
	// ownClock takes the place of Poller.Clock if that is not set.
	ownClock *provider.Clock
}

// newestUpdate is the time of a repository's latest update, as a query has reported it that was sent at askedAt.
type newestUpdate struct{ at, askedAt time.Time }

// clock returns the estimate of GitHub's clock.
func (t *turn) clock() *provider.Clock {
	if t.Clock != nil {
		return t.Clock(t.Hook)
	}
	if t.ownClock == nil {
		t.ownClock = &provider.Clock{Database: t.Store}
	}
	if t.GitHubNow != nil {
		t.ownClock.NoteDate(t.GitHubNow(t.Hook))
	}
	return t.ownClock
}

func (t *turn) gitHubNow(*trigger.Hook) time.Time { return t.clock().TrackerNow() }

// settled returns the time on GitHub's clock up to which a list that was requested at a time is complete.
func (t *turn) settled(at time.Time) time.Time {
	return second(at.Add(-t.settle - provider.ClockLag(t.feed().Reader, t.Store.Now())))
}

// readLatest is githubapi.Client.Changed since the previous poll. It includes the repositories that noteNewest moves back.
func (t *turn) readLatest(ctx context.Context, c *githubapi.Client, repos []githubapi.Repository) (changed []githubapi.Repository, _ error) {
	askedAt := t.Store.Now()
	all, err := c.Latest(ctx, repos, t.Hook.PullRequests || t.Hook.LinkPullRequests)
	for i := range all {
		r := &all[i]
		if !r.Incomplete {
			t.noteNewest(r, askedAt)
		}
		if r.MayHaveChanged(earlier(t.SeenAt, t.place(r.ID).Since).Add(-window.GitHubOverlap)) {
			changed = append(changed, r.Repository)
		}
	}
	return changed, err
}

// noteNewest records a repository's latest update. If that is new, but dated before the repository's position, the
// position was ahead of GitHub's clock. noteNewest then moves it back.
func (t *turn) noteNewest(r *githubapi.LatestUpdate, askedAt time.Time) {
	if t.newest == nil {
		t.newest = make(map[int64]newestUpdate)
	}
	previous, known := t.newest[r.ID]
	if known && !r.At.After(previous.at) {
		t.newest[r.ID] = newestUpdate{at: previous.at, askedAt: askedAt}
		return
	}
	t.newest[r.ID] = newestUpdate{at: r.At, askedAt: askedAt}
	if !known {
		t.clock().NoteItem(r.At)
		return
	}
	change := provider.Sighting{At: r.At, Known: previous.at, PolledAt: previous.askedAt}
	t.clock().NoteChange(change)
	if !change.IsBackdated() {
		return
	}
	since := change.NewsSince(t.Store.Now())
	inbound.BackdateNews(t.HookFollow, since, previous.askedAt)
	if change.At.Before(t.place(r.ID).Since) {
		t.setPlace(from(r.ID, since))
	}
}

// noteListed records the last update on a page of issues. readLatest leaves out a repository that is behind the others.
func (t *turn) noteListed(id int64, update newestUpdate) {
	t.clock().NoteItem(update.at)
	previous, known := t.newest[id]
	if known && t.place(id).Since.Before(t.SeenAt) && update.at.After(previous.at) {
		t.newest[id] = update
	}
}
