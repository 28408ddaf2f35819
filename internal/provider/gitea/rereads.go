package gitea

import (
	"context"
	"encoding/json"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
)

// Polls overlap, so about four of them list each update. Times are whole seconds, and the server finishes some changes
// in the background. So polls read an issue until its update has settled, and then skip it while it looks the same.

// readingsMax is how many issues a cursor remembers. Further ones are read by each poll that lists them.
const readingsMax = 100

// position is the stored form of a cursor. It is stored only once its page is applied.
type position struct {
	cursor
	Read readings `json:"read,omitempty"`
}

// readings has the issues in the overlap, by their ids.
type readings map[int64]reading

// reading is what polls have read of an issue.
type reading struct {
	// Snapshot is the digest of the listed issue, which has looked so since SeenAt on the database's clock.
	Snapshot  uint64    `json:"snapshot"`
	SeenAt    time.Time `json:"seen_at"`
	UpdatedAt time.Time `json:"updated_at"`
	// Comments is the digest of the issue's comments, if nothing but a comment has happened.
	Comments uint64 `json:"comments,omitempty"`
	Settled  bool   `json:"settled,omitempty"`
}

func digestOf[T *issue | []entry](v T) uint64 {
	sum := fnv.New64a()
	_ = json.NewEncoder(sum).Encode(v) //nolint:errchkjson // it was decoded from JSON
	return sum.Sum64()
}

// keepSince drops the issues that were last updated before a time, and those beyond readingsMax.
func (known readings) keepSince(since time.Time) {
	maps.DeleteFunc(known, func(_ int64, r reading) bool { return r.UpdatedAt.Before(since.Truncate(time.Second)) })
	ids := slices.Sorted(maps.Keys(known))
	for _, id := range ids[min(len(ids), readingsMax):] {
		delete(known, id)
	}
}

// listing is a page of changed issues.
type listing struct {
	repo string
	// at is a time that the server's clock had reached when it listed them, and since is where their timelines begin.
	at, since time.Time
	// received is when the list arrived, on the database's clock.
	received time.Time
	known    readings
}

// listing describes a response that has just arrived. A Date header that is ahead must not make an update look settled.
func (c *client) listing(q provider.Query, resp provider.Response, since time.Time) listing {
	l := listing{repo: q.Repository, at: resp.At, since: since, received: c.Clock.Now(), known: positionOf(q).Read}
	if latest := l.received.Add(-provider.ClockLag(c, l.received)); l.at.After(latest) {
		l.at = latest
	}
	return l
}

// readListed returns the report of a listed issue; nil if earlier polls have read all of it. It updates l.known.
func (c *client) readListed(ctx context.Context, l listing, i *issue) (*provider.Report, error) {
	last, listedBefore := l.known[i.ID]
	next := reading{Snapshot: digestOf(i), SeenAt: l.received, UpdatedAt: i.UpdatedAt}
	age := l.at.Sub(i.UpdatedAt)
	if last.Snapshot == next.Snapshot { // the Date header may be behind
		age = max(age, l.received.Sub(last.SeenAt))
	}
	switch {
	case last.Snapshot != next.Snapshot:
	case last.Settled:
		return nil, nil //nolint:nilnil // as documented
	case last.Comments == 0:
		next.SeenAt = last.SeenAt
	case c.hasSameComments(ctx, l, i, last.Comments):
		last.Settled = age > window.Skew
		l.known[i.ID] = last
		return nil, nil //nolint:nilnil // as documented
	}
	r, h, err := c.completeWithHistory(ctx, l.repo, i, l.since)
	switch {
	case err != nil, c.Hook.ReadsComments() && !h.complete:
	case listedBefore: // a card takes a contradicting report only if that is clearly later
		next.Settled = age >= window.GiteaUpdate && l.received.Sub(next.SeenAt) > window.Skew
	case h.isOnlyComments(i):
		next.Comments = digestOf(h.comments)
		next.Settled = age > window.Skew
		if i.Pull != nil && age < time.Second { // an inline reply in that second shows only in the reviews, which are read next
			if retry.Sleep(ctx, time.Second-c.Clock.Now().Sub(l.received)) != nil {
				next.Comments = 0
			}
		}
	default:
		next.Settled = age >= window.GiteaUpdate
	}
	l.known[i.ID] = next
	return r, err
}

// hasSameComments reports whether still nothing has happened to an issue but the comments with a digest.
func (c *client) hasSameComments(ctx context.Context, l listing, i *issue, digest uint64) bool {
	h, err := c.readHistory(ctx, translator{hook: c.Hook, repo: l.repo}.external(i), i, l.since)
	return err == nil && h.isOnlyComments(i) && digestOf(h.comments) == digest
}

// isOnlyComments reports whether a comment has updated the issue, and nothing else has happened shortly before.
func (h history) isOnlyComments(i *issue) bool {
	recent := func(at time.Time) bool { return i.UpdatedAt.Sub(at) <= window.GiteaUpdate }
	isOther := func(e entry) bool { return e.Type != "comment" && recent(e.CreatedAt) }
	explains := func(e entry) bool { return i.UpdatedAt.Sub(e.CreatedAt) <= time.Second }
	return !recent(i.CreatedAt) && !slices.ContainsFunc(h.timeline, isOther) && slices.ContainsFunc(h.timeline, explains)
}
