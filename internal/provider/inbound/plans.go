package inbound

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// plan returns the changes for an issue's card. card is nil if there is none, and deleted is then since when.
type plan func(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change

// connectedAt returns when a hook began to follow a repository.
func connectedAt(hook *trigger.Hook, follow *trigger.HookFollow, repository string) time.Time {
	for _, c := range follow.Cursors {
		if entry := (trigger.HookSpec{Repositories: []string{c.Repository}}); entry.Follows(repository) {
			return c.Since
		}
	}
	return hook.UpdatedAt
}

// deletion returns the change for an issue that was deleted; nil if it was not.
func deletion(r *provider.Report) []*mirror.Change {
	if i := slices.IndexFunc(r.Actions, func(x provider.Action) bool { return x.Kind == provider.Deleted }); i >= 0 {
		return []*mirror.Change{{Action: provider.Deleted, Sender: r.Actions[i].By}}
	}
	return nil
}

// ChangesIssue reports whether a webhook is about the issue itself, and not about a comment, a blocker or a push.
func ChangesIssue(r *provider.Report) bool {
	if len(r.Actions) == 0 || changesBlocker(r) {
		return false
	}
	return r.Actions[0].Kind != provider.Commented && r.Actions[0].Kind != provider.PullChanged
}

// delivered is the plan for a webhook.
func (a *applier) delivered(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change {
	r := a.report
	// Anybody can comment, so that brings back no closed issue and no deleted card.
	staysCardless := card == nil && !ChangesIssue(r) && (now.Issue.Closed || !deleted.IsZero())
	switch {
	case staysCardless, r.Single && card != nil && !ChangesIssue(r):
		return nil
	case r.Single:
		return []*mirror.Change{mirror.Single(a.deliveryID, now, r.Actions)}
	case r.Partial, deletion(r) != nil:
		return deletion(r)
	}
	return mirror.Delivered(a.deliveryID, now, r.Actions, card != nil)
}

// clockLag returns how far the tracker's clock is behind the database's. Without that correction, a snapshot that was
// read between two quick changes would count as later than both.
func (f Feed) clockLag() time.Duration { return provider.ClockLag(f.Reader, f.Store.Now()) }

// found returns the plan for a report that was asked for at a time.
func (a *applier) found(asked time.Time) plan {
	r := a.report
	connected := connectedAt(a.Hook, a.Follow, r.Issue.Repo)
	if r.Issue.PullRequest && r.Pull == nil {
		connected = a.pullCardsSince(r.Issue.Repo)
	}
	if r.Issue.UpdatedAt.Nanosecond() == 0 {
		connected = connected.Truncate(time.Second) // the tracker's times have no fractions
	}
	a.news = cmp.Or(r.News, &provider.Period{Since: connected, CommentsSince: connected})
	a.asked = asked
	a.history = r.Actions
	return func(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change {
		if gone := deletion(r); gone != nil || (r.Partial && r.Project == nil) {
			return gone
		}
		now.Asked = asked.Add(-a.clockLag())
		found := &mirror.Found{Now: now, Since: duration.Later(a.news.Since, deleted), Until: a.news.Until, InferMove: a.news.InferMove}
		found.History = slices.DeleteFunc(slices.Clone(r.Actions), func(x provider.Action) bool { return x.At.Before(found.Since) })
		unchanged := r.Issue.UpdatedAt.Before(found.Since)
		if r.News != nil { // a move on a project does not update the issue, and entries before Since explain later ones
			unchanged = len(found.History) == 0
			found.History = r.Actions
		}
		onProject := r.Project != nil && r.Project.OnProject
		needsChange := !a.wanted && (!deleted.IsZero() || (r.Issue.Closed && !onProject))
		if card == nil && needsChange && unchanged {
			return nil
		}
		m := a.m
		m.DeletedSince = deleted
		return mirror.Missed(m, card, found)
	}
}
