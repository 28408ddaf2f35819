package follow

import (
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Polls overlap by a minute, because GitHub can show a comment, a review or a push later than the update of its issue.
// So five frequent polls list each update. They read the issue until they have found what caused the update, and once
// more before the overlap ends, for whatever else was late.

// updates has the issues in the overlap, by their node ids. Losing it costs only requests.
type updates map[string]*update

// update is what polls have read about the latest update of an issue.
type update struct {
	at time.Time
	// since is from when on changes counted for the first poll that listed the issue.
	since time.Time
	// readUntil is up to when the latest reading has applied the issue's history.
	readUntil time.Time
	// oldHead is the commit that the card had before the update.
	oldHead string
	// explained is set once a reading has shown a change at that time.
	explained bool
	// reviewedAt is the time of the latest review that was read after its second had settled.
	reviewedAt time.Time
}

// forgetUpdates drops the issues that the next poll doesn't list.
func (t *turn) forgetUpdates() {
	oldest := t.SeenAt.Add(-window.GitHubOverlap - time.Second)
	maps.DeleteFunc(t.updates, func(_ string, u *update) bool { return u.at.Before(oldest) })
}

// noteUpdate records that a poll has listed an issue, and reports whether the poll can do without reading the issue
// again. If not, the issue's news includes the time of the polls that skipped it. card may be nil.
func (t *turn) noteUpdate(f *githubsync.Found, card *tracker.Card) (known bool) {
	onlyIssues := t.Fast && t.Hook.Project == "" // a move on a project updates no issue
	if !onlyIssues || f.Issue == nil || f.Until.IsZero() {
		return false
	}
	nextOverlap := f.Until.Add(-window.GitHubOverlap)
	u := t.updates[f.Issue.NodeID]
	switch {
	case u == nil && f.Issue.UpdatedAt.Before(nextOverlap):
		return false
	case u == nil:
		u = &update{since: earlier(f.Since, f.Issue.UpdatedAt)}
	}
	same := u.at.Equal(f.Issue.UpdatedAt)
	lastChance := nextOverlap.After(u.since)
	if same && u.explained && !lastChance {
		return true
	}
	if !u.readUntil.IsZero() {
		f.Since = earlier(f.Since, u.readUntil)
	}
	if same {
		return false
	}
	u.at = f.Issue.UpdatedAt
	u.explained = false
	if card != nil {
		u.oldHead = card.OwnPull.Head
	}
	if t.updates == nil {
		t.updates = make(updates)
	}
	t.updates[f.Issue.NodeID] = u
	return false
}

// updateOf returns the update that a poll has listed; nil if it is not remembered, or if the issue awaits a retry.
func (t *turn) updateOf(f *githubsync.Found) *update {
	if f.Issue == nil || f.Until.IsZero() || t.skips(f.Repository.ID, f.Number()) {
		return nil
	}
	if u := t.updates[f.Issue.NodeID]; u != nil && u.at.Equal(f.Issue.UpdatedAt) {
		return u
	}
	return nil
}

// noteReading records what was applied of an issue.
func (t *turn) noteReading(f *githubsync.Found, details *githubapi.Details) {
	u := t.updateOf(f)
	if u == nil {
		return
	}
	u.readUntil = f.Until
	pull := details.Pull
	if pull != nil && pull.ReviewedAt.Before(f.Until) {
		u.reviewedAt = pull.ReviewedAt
	}
	if !u.at.Before(f.Until) { // more may happen in that second
		return
	}
	changes := []time.Time{f.Issue.CreatedAt, u.reviewedAt}
	for i := range f.History {
		changes = append(changes, f.History[i].At)
	}
	for i := range details.Comments {
		changes = append(changes, details.Comments[i].At)
	}
	pushed := pull != nil && u.oldHead != "" && pull.HeadRefOid != u.oldHead
	u.explained = pushed || slices.ContainsFunc(changes, func(at time.Time) bool { return u.at.Sub(at) <= window.Skew })
}

// reviewsSince returns the time after which a review of a pull request has yet to be read.
func (t *turn) reviewsSince(f *githubsync.Found) time.Time {
	since := f.Since.Add(-window.GitHubOverlap)
	if u := t.updateOf(f); u != nil && u.reviewedAt.After(since) {
		return u.reviewedAt
	}
	return since
}
