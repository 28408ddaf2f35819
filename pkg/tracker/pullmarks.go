package tracker

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// firedMax limits PullMark.Fired. It is far more than one PullFeedback can name.
	firedMax = 4 * ReviewsMax
	// pullMarksMax limits Card.Pulls, which also has the marks of removed links.
	pullMarksMax = 2 * linksMax
)

// Counts reports whether a link is a pull request that a run reported or a trusted person opened. Any other
// has no events but its merge, and contributes to no prompt.
func (c *Card) Counts(l *Link) bool {
	switch mark := c.pullMark(l.Key); {
	case l.Reported:
		return true
	case mark != nil:
		return mark.Author == Trusted
	}
	return l.State != "" && l.Author.Presumed != Outsider
}

// OpenPulls returns how many of the pull requests that count are open. One that a run has reported is open
// until its tracker says otherwise.
func (c *Card) OpenPulls() (n int) {
	for i := range c.Links {
		if l := &c.Links[i]; cmp.Or(l.State, PullOpen) == PullOpen && c.Counts(l) {
			n++
		}
	}
	return n
}

// IsOtherPull reports whether a URL is within a linked pull request that no run has reported, and that is not the card itself.
func (c *Card) IsOtherPull(url string) bool {
	_, pull := ParsePullURL(url)
	link := c.Link(pull)
	return link != nil && !link.Reported && !c.External.IsPull(pull)
}

// IsPull reports whether the card's issue is the pull request with a URL. x may be nil.
func (x *External) IsPull(url string) bool { return x != nil && LinkKey(x.URL) == LinkKey(url) }

// OtherPulls returns the open pull requests that trusted people have opened for the card themselves.
func (c *Card) OtherPulls() (urls []string) {
	for i := range c.Links {
		if l := &c.Links[i]; l.State == PullOpen && c.Counts(l) && c.IsOtherPull(l.Value) {
			urls = append(urls, l.Value)
		}
	}
	return urls
}

// Watches reports whether a link is an open pull request that counts, or whose author was not looked up yet.
func (c *Card) Watches(l *Link) bool {
	return l.State == PullOpen && (c.Counts(l) || c.pullMark(l.Key) == nil)
}

// AwaitsReview reports whether a link is an open pull request that a run reported, and whose head commit has no verdict.
func (c *Card) AwaitsReview(l *Link) bool {
	mark := c.pullMark(l.Key)
	return l.Reported && cmp.Or(l.State, PullOpen) == PullOpen && (mark == nil || !mark.Reviewed)
}

func (c *Card) pullMark(key string) *PullMark {
	if i := slices.IndexFunc(c.Pulls, func(m PullMark) bool { return m.Key == key }); i >= 0 {
		return &c.Pulls[i]
	}
	return nil
}

// TrackFeedback takes one step towards the feedback of a linked pull request: it records the next event
// that the card has not had, and returns it. So the event and its mark are one write. Repeat it until changed
// is false. The Presumed of pr.Author must have been looked up.
func (c *Card) TrackFeedback(pr *PullRequest) (event *BoardEvent, changed bool) {
	link, f := c.Link(pr.URL), pr.Feedback
	if link == nil {
		return nil, false
	}
	since := c.newsSince(f)
	mark := c.markOf(link, f)
	was := *mark
	mark.Author = cmp.Or(pr.Author.Presumed, Trusted)
	mark.Reviewed = slices.ContainsFunc(f.Reviews, func(r Review) bool { return r.HasVerdict() && !f.Outdates(&r) })
	if f.Merge == MergeClean {
		mark.OldConflict = ""
	}
	if c.Counts(link) {
		all := pr.news(link, mark, since)
		for _, news := range all {
			if !slices.Contains(mark.Fired, news.key) && !c.emittedOwn(pr, news.key) {
				mark.record(news, all)
				event = news.event
				break
			}
		}
	}
	if event != nil && event.Kind == KindPullClosed {
		link.State = PullClosed
		link.EndedAt = f.ClosedAt
	}
	return event, event != nil || mark.Author != was.Author || mark.OldConflict != was.OldConflict || mark.Reviewed != was.Reviewed
}

// newsSince returns the time before which nothing in the feedback fires.
func (c *Card) newsSince(f *PullFeedback) time.Time {
	if c.Upstream.Since.After(f.Since) { // an earlier card of the issue had those events
		return c.Upstream.Since
	}
	return f.Since
}

// markOf returns the mark of a link, which it adds if the card has none.
func (c *Card) markOf(link *Link, f *PullFeedback) *PullMark {
	mark := c.pullMark(link.Key)
	if mark == nil {
		mark = c.addPullMark(link.Key)
		if f.OpenedAt.Before(c.newsSince(f)) {
			mark.OldConflict = f.Head
		}
	}
	return mark
}

// addPullMark adds a mark. On a full card, it replaces that of a removed link, preferably one without events.
func (c *Card) addPullMark(key string) *PullMark {
	for _, fired := range []bool{false, true} {
		i := slices.IndexFunc(c.Pulls, func(m PullMark) bool { return c.Link(m.Key) == nil && len(m.Fired) > 0 == fired })
		if i >= 0 && len(c.Pulls) >= pullMarksMax {
			c.Pulls = slices.Delete(c.Pulls, i, i+1)
		}
	}
	c.Pulls = append(c.Pulls, PullMark{Key: key})
	return &c.Pulls[len(c.Pulls)-1]
}

// pullNews is an event, and its entry in PullMark.Fired.
type pullNews struct {
	key   string
	event *BoardEvent
	// also is a further entry, which events may share.
	also string
}

// record adds the entries of an event to Fired. The oldest that no current news needs make room.
func (m *PullMark) record(news pullNews, current []pullNews) {
	fired := append(slices.Clone(m.Fired), news.key)
	if news.also != "" && !slices.Contains(fired, news.also) {
		fired = append(fired, news.also)
	}
	over := len(fired) - firedMax
	m.Fired = slices.DeleteFunc(fired, func(key string) bool {
		if over <= 0 || slices.ContainsFunc(current, func(n pullNews) bool { return n.key == key }) {
			return false
		}
		over--
		return true
	})
}

// news returns all events of the feedback from a time on, in order.
func (pr *PullRequest) news(link *Link, mark *PullMark, since time.Time) (all []pullNews) {
	f := pr.Feedback
	add := func(kind Kind, key string, by Actor, at time.Time, n Notice) {
		n.Name = cmp.Or(n.Name, pr.Title)
		n.URL = cmp.Or(n.URL, pr.URL)
		n.Commit = cmp.Or(n.Commit, f.Head)
		n.PullRequest = pr.URL
		n.FromRun = new(link.Reported)
		by = cmp.Or(by, Actor{Kind: ActorSystem, ID: "links"})
		all = append(all, pullNews{key: key, event: &BoardEvent{Kind: kind, Actor: by, TrackerAt: at, OccurredAt: at, Notice: &n}})
	}
	for i := range f.Reviews {
		r := &f.Reviews[i]
		afterEnd := pr.State != PullOpen && r.At.After(f.ClosedAt)
		if kind := r.Kind(); kind != "" && !r.At.Before(since) && !afterEnd {
			_, result, _ := strings.Cut(string(kind), ".")
			add(kind, "review "+r.ID, r.Actor, r.At, Notice{Result: result, URL: r.URL, Commit: r.Commit, Review: r.ID})
		}
	}
	if pr.State == PullClosed && link.State != PullMerged && !f.ClosedAt.Before(since) {
		add(KindPullClosed, "close "+strconv.FormatInt(f.ClosedAt.Unix(), 10), f.ClosedBy, f.ClosedAt, Notice{Result: string(PullClosed)})
	}
	if pr.State != PullOpen || cmp.Or(link.State, PullOpen) != PullOpen || f.Head == "" {
		return all
	}
	if failed, key, commitKey := mark.unreported(f.Head, f.FailedChecks()); len(failed) > 0 {
		at := slices.MaxFunc(failed, func(a, b Check) int { return a.FinishedAt.Compare(b.FinishedAt) }).FinishedAt
		if !at.Before(since) {
			add(KindChecksFailed, key, Actor{}, at, Notice{Name: checkNames(failed), Result: "failure", URL: failed[0].URL})
			all[len(all)-1].also = commitKey
		}
	}
	if f.Merge == MergeConflict && mark.OldConflict != f.Head {
		add(KindConflicted, "conflict "+f.Head, Actor{}, time.Time{}, Notice{Result: "conflicted"})
	}
	return all
}

func checkNames(checks []Check) string {
	names := make([]string, len(checks))
	for i := range checks {
		names[i] = checks[i].Name
	}
	return ClipWithin(strings.Join(names, ", "), LabelMaxBytes)
}
