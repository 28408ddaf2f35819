package tracker

import (
	"cmp"
	"slices"
	"time"
)

// PullUpdated is the Notice.Result of an event that reports activity on a pull request, and that no trigger can name.
const PullUpdated = "updated"

// OwnPullMark is what a card remembers about the pull request that it is.
type OwnPullMark struct {
	// Head is the latest commit. Ended is set if the pull request was closed or merged then.
	Head  string `json:"head,omitempty"`
	Ended bool   `json:"ended,omitempty"`
	// ClosedAt is the time of that close.
	ClosedAt time.Time `json:"closed_at,omitempty,omitzero"`
	// UpdatedAt is the tracker's time of the latest report. AskedAt, the database's time of its request, breaks ties.
	UpdatedAt time.Time `json:"updated_at,omitempty,omitzero"`
	AskedAt   time.Time `json:"asked_at,omitempty,omitzero"`
	// Since is when the news begins: earlier reviews and closes fire nothing.
	Since time.Time `json:"since,omitempty,omitzero"`
	// ReviewedAt is the time of the latest review or reply that has counted as activity.
	ReviewedAt time.Time `json:"reviewed_at,omitempty,omitzero"`
	// Push is the result of the KindPushed that is still to be emitted.
	Push string `json:"push,omitempty"`
	// Seen is like PullMark.Fired. It has a second entry for each event that was emitted.
	Seen []string `json:"seen,omitempty"`
}

// These are parts of the entries of OwnPullMark.Seen.
const (
	mergeKey      = "merge"
	emittedPrefix = "emitted "
)

// TrackOwnFeedback is TrackFeedback for the pull request that the card is. It records reviews, closes and the merge up
// to the first whose kind is wanted, and returns that event; nil if none is left.
func (c *Card) TrackOwnFeedback(pr *PullRequest, wanted func(Kind) bool) *BoardEvent {
	all := c.ownNews(pr)
	linked := cmp.Or(c.pullMark(LinkKey(pr.URL)), &PullMark{})
	for _, news := range all {
		if slices.Contains(c.OwnPull.Seen, news.key) {
			continue
		}
		emits := !slices.Contains(linked.Fired, news.key) && wanted(news.event.Kind)
		if emits {
			news.also = emittedPrefix + news.key
		}
		mark := PullMark{Fired: c.OwnPull.Seen}
		mark.record(news, all)
		c.OwnPull.Seen = mark.Fired
		if emits {
			return news.event
		}
	}
	return nil
}

// ownNews returns all events of the card's own pull request, in order.
func (c *Card) ownNews(pr *PullRequest) []pullNews {
	ended := &Link{State: PullClosed} // which has no events of checks and conflicts
	if c.PullRequest.Merged {
		ended.State = PullMerged
	}
	all := pr.news(ended, &PullMark{}, c.OwnPull.Since)
	if pr.State == PullMerged && !pr.MergedAt.Before(c.OwnPull.Since) {
		notice := &Notice{Name: pr.Title, Result: string(PullMerged), URL: pr.URL}
		all = append(all, pullNews{key: mergeKey, event: pr.mergeEvent(notice)})
	}
	for _, news := range all {
		e := news.event
		e.OwnPull = true
		e.Notice.PullRequest = ""
		e.Notice.FromRun = nil
		mayBeAuthor := e.Actor.ID == "" || e.Actor.Kind == ActorSystem || e.Actor.ID == c.Author.Login
		if e.Kind == KindPullClosed && mayBeAuthor {
			e.Account = c.Author
		}
	}
	return all
}

// mergeEvent has no Account: merging requires write access.
func (pr *PullRequest) mergeEvent(notice *Notice) *BoardEvent {
	return &BoardEvent{Kind: KindMerged, Actor: pr.MergedBy, TrackerAt: pr.MergedAt, OccurredAt: pr.MergedAt, Notice: notice}
}

// emittedOwn reports whether the card is the pull request, and has had an event before it linked itself.
func (c *Card) emittedOwn(pr *PullRequest, key string) bool {
	return slices.Contains(c.OwnPull.Seen, emittedPrefix+key) && c.External.IsPull(pr.URL)
}
