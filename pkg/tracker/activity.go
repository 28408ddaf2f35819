package tracker

import (
	"cmp"
	"time"
)

// KindActivity stands in a subscription for each event that IsActivity. The log has the kind only for a comment that
// was edited before it was read.
const KindActivity Kind = "card.activity"

// MinorActivity is the Notice.Result of a KindPlanningChanged that reports an entry of an issue's history for which the
// card has no other event, such as a request for review. Versions up to 0.8.0 take it for no activity, and fire nothing.
const MinorActivity = "minor_activity"

// IsMinor reports whether the event is MinorActivity, or an action's response to that. Neither launches a bot.
func (e *BoardEvent) IsMinor() bool {
	return e.FollowsMinor || (e.Notice != nil && e.Notice.Result == MinorActivity)
}

// IsActivity reports whether the event postpones a trigger with idle: a change or comment by a person or a run, or
// the linking of a pull request, and a push or review on it. On a pull request's own card, so is a new draft state or base.
// So is MinorActivity.
func (e *BoardEvent) IsActivity() bool {
	switch e.Kind {
	case "", KindReordered, KindProjected, KindImported, KindDeleted:
		return false
	}
	if e.MayBeOwn {
		return false
	}
	if e.OwnPull {
		return false // another event reports the activity, whether or not a trigger wants this one
	}
	if e.Kind == KindPlanningChanged && e.Notice != nil {
		return e.Notice.Result == PullUpdated || e.Notice.Result == MinorActivity
	}
	if e.Notice != nil && (e.NewPull || e.Notice.Review != "" || e.Notice.Result == PullUpdated) {
		return true
	}
	return e.Action == nil && (e.ByPerson() || e.ByRun != "")
}

// CountsFrom returns the time from which an activity postpones idle, given the time at which triggerd found it.
// MinorActivity may be found days later, so it counts from the end of its own second.
func (e *BoardEvent) CountsFrom(found time.Time) time.Time {
	dated := e.Notice != nil && e.Notice.Result == MinorActivity && !e.OccurredAt.IsZero()
	if own := e.OccurredAt.Truncate(time.Second).Add(time.Second); dated && own.Before(found) {
		return own.UTC()
	}
	return found
}

// LastActive returns the time of the card's latest activity. Earlier versions don't record that, so any of their
// writes counts.
func (c *Card) LastActive() time.Time {
	if c.ActiveRev != c.Rev {
		return c.UpdatedAt
	}
	return c.ActiveAt
}

// LastActedOn returns the time of the card's latest change by an action; zero if it has had none. Earlier versions don't
// record that, so any of their writes counts, except the card's creation.
func (c *Card) LastActedOn() time.Time {
	if c.ActedRev != c.Rev && c.Rev > 1 {
		return c.UpdatedAt
	}
	return c.ActedAt
}

// trackActions updates ActedAt. Its arguments are those of TrackActivity.
func (c *Card) trackActions(was *Card, e *BoardEvent) {
	switch {
	case was == nil:
		c.ActedAt = time.Time{}
	case e != nil && e.Action != nil:
		c.ActedAt = c.UpdatedAt
	default:
		c.ActedAt = was.LastActedOn()
	}
	c.ActedRev = c.Rev
}

// TrackActivity updates ActiveAt and ActedAt. Each write of a card must call it, with Rev and UpdatedAt set to those of
// the write. was is the card before the write; it and e may be nil.
func (c *Card) TrackActivity(was *Card, e *BoardEvent) {
	c.trackActions(was, e)
	now := c.UpdatedAt
	c.ActiveRev = c.Rev
	var imported time.Time
	if e != nil {
		imported = e.Change.ActiveAt
	}
	if was == nil {
		c.noteActivity(cmp.Or(imported, c.Upstream.Floor, now), now) // an import sets Floor to the last update
	} else {
		c.noteActivity(imported, now)
		c.noteActivity(was.LastActive(), now)
	}
	switch {
	case e == nil:
	case e.IsActivity():
		c.noteActivity(e.CountsFrom(now), now)
	case e.NewComment != nil && e.NewComment.Actor.Kind == ActorHuman: // it was imported without an event
		c.noteActivity(e.NewComment.At, now)
	}
	c.trackDormancy(e)
}

// noteActivity moves ActiveAt forward to a time, but not beyond now.
func (c *Card) noteActivity(at, now time.Time) {
	if at.After(now) {
		at = now
	}
	if at.After(c.ActiveAt) {
		c.ActiveAt = at.UTC().Truncate(time.Millisecond)
	}
}

// TrackPullActivity records the pushes and reviews of a linked pull request, whoever opened it. Call it after
// TrackFeedback. If there was new activity, it returns an event that reports it.
func (c *Card) TrackPullActivity(pr *PullRequest, now time.Time) (event *BoardEvent, changed bool) {
	mark := c.pullMark(LinkKey(pr.URL))
	tracksOwn := c.PullRequest.Known() && c.External.IsPull(pr.URL)
	if mark == nil || c.Link(pr.URL) == nil || tracksOwn {
		return nil, false
	}
	f := pr.Feedback
	was := c.ActiveAt
	if f.Head != "" && f.Head != mark.Head {
		pushedAt := now
		if mark.Head == "" {
			pushedAt = f.OpenedAt
		}
		c.noteActivity(pushedAt, now)
		mark.Head = f.Head
		changed = true
	}
	for i := range f.Reviews {
		if at := f.Reviews[i].At; !at.After(now) { // a future time would count again at each reading
			c.noteActivity(at, now)
		}
	}
	if !c.ActiveAt.After(was) {
		return nil, changed
	}
	if c.ActiveAt.Before(c.CreatedAt) { // it is part of an import
		return nil, true
	}
	notice := &Notice{Name: pr.Title, Result: PullUpdated, URL: pr.URL, PullRequest: pr.URL}
	event = &BoardEvent{Kind: KindLinksChanged, Actor: byLinks, Notice: notice}
	if pushed := changed; pushed && !c.Counts(c.Link(pr.URL)) {
		event.Account = pr.Author
	}
	return event, true
}
