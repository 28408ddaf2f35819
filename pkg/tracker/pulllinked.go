package tracker

import (
	"cmp"
	"time"
)

// The actors of the events about links that a tracker's report causes.
var (
	byLinks  = Actor{Kind: ActorSystem, ID: "links"}
	byImport = Actor{Kind: ActorSystem, ID: "import"}
)

// Predates reports whether the pull request was merged before a time, or is open and has not changed since.
func (pr *PullRequest) Predates(since time.Time) bool {
	if pr.State == PullMerged {
		return pr.MergedAt.Before(since)
	}
	return pr.State == PullOpen && pr.UpdatedAt.Before(since)
}

// ChangesOpenPulls reports whether the event has changed the number of its card's open pull requests. What an
// import finds is no change.
func (e *BoardEvent) ChangesOpenPulls() bool {
	if e.Before == nil || e.After == nil {
		return false
	}
	return e.Before.OpenPulls != e.After.OpenPulls && e.Actor != byImport
}

// TrackLink is the step before TrackFeedback. It records the trust of a linked pull request's author, and returns
// a KindPullLinked if the link is news and wanted returns true. Otherwise it returns a KindLinksChanged if that
// trust changes OpenPulls. The mark outlasts the link, so linking or opening the pull request again is no news.
func (c *Card) TrackLink(pr *PullRequest, wanted func() bool) (event *BoardEvent, changed bool) {
	link := c.Link(pr.URL)
	if link == nil {
		return nil, false
	}
	openBefore := c.OpenPulls()
	first := c.pullMark(link.Key) == nil
	mark := c.markOf(link, pr.Feedback)
	was := *mark
	mark.Author = cmp.Or(pr.Author.Presumed, Trusted)

	since := c.newsSince(pr.Feedback)
	imported := !link.Reported && pr.Predates(since)
	open := pr.State == PullOpen && cmp.Or(link.State, PullOpen) == PullOpen
	news := false
	switch {
	case first:
		news = open && !imported
		mark.Unannounced = !news
	case mark.Unannounced: // a later change of an imported pull request is no new link
		news = open && !pr.Feedback.OpenedAt.Before(since)
		mark.Unannounced = !news
	}

	notice := &Notice{Name: pr.Title, Result: string(PullOpen), URL: pr.URL, PullRequest: pr.URL, FromRun: new(link.Reported)}
	event = &BoardEvent{Kind: KindLinksChanged, Actor: byLinks, Notice: notice}
	if !c.Counts(link) {
		event.Account = pr.Author
	}
	switch {
	case news && wanted():
		event.Kind = KindPullLinked
		event.OccurredAt = pr.UpdatedAt
		notice.Commit = pr.Feedback.Head
	case c.OpenPulls() == openBefore:
		return nil, mark.Author != was.Author || mark.Unannounced != was.Unannounced
	case imported:
		event.Actor = byImport
	}
	return event, true
}
