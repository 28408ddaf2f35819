package mirror

import (
	"time"

	"github.com/triggerd/triggerd/internal/duration"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// formDelay is how long after an issue's creation the tracker may set the labels and assignees of its form.
const formDelay = time.Minute

// attribute records what the issue's author did, on the card and on the event (W15, outsiders).
// Nobody else can be an outsider: changing another person's issue requires access. was is the card
// before the delivery; it and e may be nil.
func (g *merge) attribute(was *tracker.Card, e *tracker.BoardEvent) {
	d := g.d
	if d.Issue.Author.Login != "" { // a project's delivery has no author
		g.card.Author = d.Issue.Author.Account(g.HookID, d.Issue.Repo)
		g.card.OpenedBy = tracker.Clip(d.Issue.Author.Login, tracker.AssigneeMaxBytes)
	}
	author := g.card.Author
	if author.IsZero() {
		return
	}
	edited := g.noteEdit(was)
	switch {
	case e == nil || e.Kind == tracker.KindImported:
	case e.Actor.ID == author.Login:
		e.Account = author
	case e.Actor.ID != "":
		e.TrackerAt = g.actionTime()
	case edited:
		e.Account = author
	case was != nil && was.Upstream.Facts[fieldState].Value != g.card.Upstream.Facts[fieldState].Value:
		e.Account = author // nothing says who closed or reopened it, and the author can do both
	case len(e.Added) > 0 && was != nil && was.Upstream.Seen.Before(d.Issue.CreatedAt.Add(formDelay)):
		e.Account = author // nothing says who added them, and it may have been the issue's form
	case e.ToColumn != "" && g.actionTime().Before(d.Issue.CreatedAt.Add(formDelay)):
		e.Account = author // nothing says who moved the new issue, and it may have been a project's workflow
	}
}

// mayBeFromForm reports whether another person's delivery shows a new label or assignee that an
// outsider's form may have set. It is left to its own delivery, because this one's event would
// attribute it to the sender. A bot's delivery reports no such change anyway.
func (g *merge) mayBeFromForm(key, value string) bool {
	author, sender := g.card.Author, g.d.Sender
	return author.Presumed == tracker.Outsider && sender.Login != "" && sender.Login != author.Login && !g.d.ByBot() && g.d.Action != provider.Changed &&
		isListed(key) && value != "" && g.fact(key).Value == "" && g.card.Upstream.Seen.Before(g.d.Issue.CreatedAt.Add(formDelay))
}

// noteEdit records the author's latest edit on the card, and reports whether the delivery brought
// its text. An edit by an unknown person counts as the author's.
func (g *merge) noteEdit(was *tracker.Card) bool {
	d, edit := g.d, &g.card.AuthorEdit
	at := d.edits.authorAt
	byAction := d.Action == provider.Edited && (d.OldTitle != nil || d.OldBody != nil)
	byAuthor := byAction && d.Sender.Login == g.card.Author.Login
	if byAuthor {
		at = duration.Later(at, g.actionTime())
	}
	title := was != nil && was.Title != g.card.Title
	body := was != nil && was.Body != g.card.Body
	unexplained := title && d.OldTitle == nil || body && d.OldBody == nil && !d.edits.bodyKnown
	if unexplained {
		at = duration.Later(at, d.Issue.UpdatedAt)
	}
	brought := unexplained || (title || body) && (byAuthor || !byAction && !at.IsZero())
	if brought {
		edit.Rev = g.card.Rev + 1
	}
	// Without new text, a report that is close in time is another report of the same edit.
	if brought || at.After(edit.At.Add(Skew)) {
		edit.At = duration.Later(edit.At, at)
	}
	return brought
}

// edits is what an issue's history says about edits of its title and body.
type edits struct {
	// authorAt is the end of the second of the author's latest edit, so that it counts as later than
	// other changes in that second.
	authorAt time.Time
	// bodyKnown says that the history names the person who last edited the body.
	bodyKnown bool
}

// edits reads the history. The tracker names only the body's last editor, so a bot's edit may hide the author's.
func (f *Found) edits() (out edits) {
	if f.Now.Partial {
		return out
	}
	for _, p := range f.History {
		known := p.By.Login != "" && !p.By.Bot
		if p.Kind == provider.Edited {
			out.bodyKnown = known
		}
		if p.Kind == provider.Edited && !known || (p.Kind == provider.Edited || p.Kind == provider.Renamed) && p.By.Login == f.Now.Issue.Author.Login {
			out.authorAt = duration.Later(out.authorAt, p.At.Truncate(time.Second).Add(time.Second-time.Millisecond))
		}
	}
	return out
}
