package mirror

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Past translates an issue's history for the check before closing (W33, a mishap closes nothing). Its events are only
// shown to matchers, and never stored.
type Past struct {
	Mapping
	Hook *trigger.Hook
	// Card has had the history's news.
	Card   *tracker.Card
	Report *provider.Report
	// Reviews are anybody's.
	Reviews []tracker.Review
	// OmitsPushes is as in provider.History.
	OmitsPushes bool
}

// History returns the entries that can be answers, and the additions of the card's labels.
func (p *Past) History() *closing.History {
	r := p.Report
	h := &closing.History{UpdatedAt: r.Issue.UpdatedAt, Times: p.times(), Additions: make(map[string]closing.Addition)}
	for _, label := range r.Issue.Labels {
		h.Additions[tracker.Fold(Clean(label.Name))] = p.addition(label.Name)
	}
	form := opening{author: r.Issue.Author.Login, at: r.Issue.CreatedAt}
	writers := p.ownLogins()
	for _, a := range slices.Concat(r.Actions, r.Others) {
		a.Value.Name = Clean(r.NameOf(&a))
		counts := p.isActive(a.By) || p.isReopening(p.Card, r, &a)
		if a.Kind == provider.Reviewed && provider.IsReviewBot(p.Hook, a.By.Login) {
			continue
		}
		if counts && !form.includes(a.By, a.At) && !p.isOwnWrite(&a, writers) {
			h.Entries = append(h.Entries, p.entryOf(&a))
		}
	}
	h.Entries = slices.Concat(h.Entries, p.comments(), p.reviews())
	if at := p.doubtfulPush(h); !at.IsZero() {
		push := p.entryOf(&provider.Action{Kind: provider.Pushed, By: r.Issue.Author, At: at})
		push.GuessedPush = true
		h.Entries = append(h.Entries, push)
	}
	return h
}

// times returns closing.History.Times.
func (p *Past) times() []time.Time {
	r := p.Report
	times := []time.Time{r.Issue.CreatedAt, r.LastEntryAt}
	for _, a := range slices.Concat(r.Actions, r.Others) {
		times = append(times, a.At)
	}
	for i := range r.Comments {
		times = append(times, r.Comments[i].At, r.Comments[i].EditedAt)
	}
	for _, text := range cmp.Or(r.Revisions, &provider.Revisions{}).Texts {
		if isOwnComment(&text.Comment) {
			times = append(times, text.EditedAt)
		}
	}
	for i := range p.Reviews {
		for _, remark := range remarksOf(&p.Reviews[i]) {
			times = append(times, remark.At)
		}
	}
	for _, sent := range p.Card.Upstream.Sent {
		if isAnswered(&sent) {
			times = append(times, sent.At)
		}
	}
	return times
}

// doubtfulPush returns the time of an update that the card has counted as activity, and that no entry explains; zero
// if there is none. Where pushes have no entries, that update counts as one.
func (p *Past) doubtfulPush(h *closing.History) time.Time {
	card, issue := p.Card, &p.Report.Issue
	if !p.OmitsPushes || !issue.PullRequest {
		return time.Time{}
	}
	at := issue.UpdatedAt
	if card.LastActive().Before(card.CreatedAt) { // it is the last update before the import
		at = card.LastActive()
	}
	counted := !at.After(card.LastActive().Add(window.Skew)) && at.After(card.Upstream.UnexplainedAt)
	if !counted || h.Explains(at) {
		return time.Time{}
	}
	return at
}

func isOwnComment(c *provider.Comment) bool { return c.Own || provider.IsOwnComment(c.Body) }

func (p *Past) addition(label string) closing.Addition {
	added := p.Report.LastChange(provider.Labeled, label)
	removedAt := p.Report.LastChange(provider.Unlabeled, label).At
	out := closing.Addition{Entry: placeOf(added), By: added.By.Login}
	for i := range p.Report.Comments {
		c := &p.Report.Comments[i]
		automated := c.By.Login == out.By && (c.By.Bot || isOwnComment(c))
		precedes := c.At.After(removedAt) && !c.At.After(added.At)
		if automated && precedes && !c.At.Before(out.Comment.At) {
			out.Comment = tracker.Entry{At: c.At, Seq: c.Seq}
		}
	}
	return out
}

// ownLogins returns the accounts with which triggerd is known to have written.
func (p *Past) ownLogins() (logins []string) {
	for _, a := range p.Report.Actions {
		if key, w := writeOfAction(p.Card, &a); key != "" && WasSent(p.Card, w, a.At) {
			logins = append(logins, a.By.Login)
		}
	}
	return logins
}

// isOwnWrite reports whether triggerd has caused an entry. Of the writes from before the card, it recognizes those
// that came with a comment.
func (p *Past) isOwnWrite(a *provider.Action, ownLogins []string) bool {
	if key, _ := writeOfAction(p.Card, a); key == "" && a.Kind != provider.Unnamed {
		return false // triggerd makes no such change
	}
	mayBeToken := len(ownLogins) == 0 || slices.Contains(ownLogins, a.By.Login)
	if mayBeToken && mayBeOwn(p.Card, a) {
		return true
	}
	return a.At.Before(p.Card.CreatedAt) && slices.ContainsFunc(p.Report.Comments, func(c provider.Comment) bool {
		return c.By.Login == a.By.Login && c.At.Sub(a.At).Abs() <= window.Late && isOwnComment(&c)
	})
}

// newEntry returns an entry without events.
func (p *Past) newEntry(place tracker.Entry, by provider.Person) closing.Entry {
	e := closing.Entry{Entry: place, Actor: by.Actor(p.HookID), Account: by.Account(p.HookID, p.Report.Issue.Repo)}
	if e.Account.IsZero() && by.Login == p.Card.Author.Login {
		e.Account = p.Card.Author
	}
	return e
}

// isActive reports whether an account's entries are activity.
func (p *Past) isActive(by provider.Person) bool { return !by.Bot || IsBotAuthor(&p.Report.Issue, by) }

// activityEvent fires only the triggers on card.activity.
func activityEvent(result string) tracker.BoardEvent {
	return tracker.BoardEvent{Kind: tracker.KindPlanningChanged, Notice: &tracker.Notice{Result: result}}
}

func (p *Past) entryOf(a *provider.Action) closing.Entry {
	entry := p.newEntry(placeOf(*a), a.By)
	event := tracker.BoardEvent{Kind: kinds[a.Kind]}
	switch a.Kind {
	case provider.Labeled, provider.Assigned:
		event.Added = []string{a.Value.Name}
	case provider.Unlabeled, provider.Unassigned:
		event.Removed = []string{a.Value.Name}
	case provider.Closed:
		event.FromColumn = p.column("", "")
		event.ToColumn = p.ClosedColumn
	case provider.Reopened:
		event.FromColumn = p.ClosedColumn
		event.ToColumn = p.column("", "")
	case provider.Moved:
		event.FromColumn = p.column(a.From, "")
		event.ToColumn = p.column(a.Value.ID, "")
	case provider.Renamed:
		event.Kind = tracker.KindEdited
	case provider.Pushed:
		entry.Events = closing.PushEvents(tracker.PushNewHead)
		return entry
	case provider.Retargeted:
		entry.Events = closing.PushEvents(tracker.PushRetargeted)
		return entry
	case provider.Drafted:
		event = activityEvent(tracker.PullUpdated)
	case provider.Touched, provider.Unnamed, provider.Reviewed:
		event = activityEvent(tracker.MinorActivity)
	default:
	}
	entry.Events = eventsBy(a.By, event)
	return entry
}

// eventsBy returns the events of an entry that is activity. A bot's own event is none.
func eventsBy(by provider.Person, event tracker.BoardEvent) []tracker.BoardEvent {
	if by.Bot {
		return []tracker.BoardEvent{event, activityEvent(tracker.MinorActivity)}
	}
	return []tracker.BoardEvent{event}
}

// comments returns the comments of people and of the author, and the latest edit of each.
func (p *Past) comments() (entries []closing.Entry) {
	for i := range p.Report.Comments {
		c := &p.Report.Comments[i]
		if !p.isActive(c.By) || isOwnComment(c) {
			continue
		}
		event := tracker.BoardEvent{Kind: tracker.KindCommented, Comment: &tracker.CommentText{Text: storedText(c.Body), URL: c.URL}}
		if _, addressed := tracker.OwnCommand(c.Body); addressed && p.Hook.TakesCommands() {
			event = tracker.BoardEvent{Kind: tracker.KindCommand}
		}
		written := p.newEntry(tracker.Entry{At: c.At, Seq: c.Seq}, c.By)
		written.Events = eventsBy(c.By, event)
		entries = append(entries, written)
		if c.Edited {
			entries = append(entries, p.entryOf(&provider.Action{Kind: provider.Touched, By: c.By, At: c.EditedAt}))
		}
	}
	return entries
}

// remarksOf returns a review, and then its inline comments.
func remarksOf(r *tracker.Review) []tracker.Remark {
	all := []tracker.Remark{r.Remark}
	for i := range r.Comments {
		all = append(all, r.Comments[i].Remark)
	}
	return all
}

// writerOf returns who has written a remark.
func writerOf(hook *trigger.Hook, remark *tracker.Remark) provider.Person {
	login := remark.Actor.ID
	listedBot := tracker.ContainsFold(hook.BotAccounts, login) || provider.IsReviewBot(hook, login)
	return provider.Person{Login: login, Bot: listedBot || remark.Actor.Kind != tracker.ActorHuman, Presumed: remark.Account.Presumed}
}

// reviews returns the reviews and inline comments of people and of the author.
func (p *Past) reviews() (entries []closing.Entry) {
	ordered := PullChange{History: p.Report.Others}
	for _, review := range p.Reviews {
		review.ByAuthor = false // as in emitReviews
		for n, remark := range remarksOf(&review) {
			by := writerOf(p.Hook, &remark)
			if !p.isActive(by) || provider.IsOwnComment(remark.Text) {
				continue
			}
			place := tracker.Entry{At: remark.At}
			if remark.At.Equal(review.At) {
				place = ordered.placeOfReview(&review)
			}
			entry := p.newEntry(place, by)
			entry.Events = []tracker.BoardEvent{activityEvent(tracker.PullUpdated)}
			if kind := review.Kind(); n == 0 && kind != "" {
				_, result, _ := strings.Cut(string(kind), ".")
				notice := &tracker.Notice{Result: result, URL: review.URL, Commit: review.Commit, Review: review.ID}
				entry.Events = append(entry.Events, tracker.BoardEvent{Kind: kind, OwnPull: true, Notice: notice})
			}
			entries = append(entries, entry)
		}
	}
	return entries
}
