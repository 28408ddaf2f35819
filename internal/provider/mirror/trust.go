package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// attribute records what possible outsiders did, on the card and on the event (W15, outsiders). was is the
// card before the delivery; it and e may be nil.
func (g *merge) attribute(was *tracker.Card, e *tracker.BoardEvent) {
	d := g.d
	if d.Issue.Author.Login != "" { // a project's delivery has no author
		g.card.Author = g.account(d.Issue.Author)
		g.card.OpenedBy = tracker.Clip(d.Issue.Author.Login, tracker.AssigneeMaxBytes)
	}
	author := g.card.Author
	var sender tracker.Account // otherwise, changing another person's issue requires access
	if g.Outsiders.ChangeOthers {
		sender = g.account(d.Sender)
	} else if author.IsZero() {
		return
	}
	edited := g.noteEdit(was, sender)
	switch {
	case e == nil || e.Kind == tracker.KindImported:
	case e.Actor.ID != "" && e.Actor.ID == author.Login:
		e.Account = author
	case e.Actor.ID != "":
		if e.Actor.ID == d.Sender.Login || was == nil { // a new card already has the sender's change
			e.Account = sender
		}
		e.TrackerAt = g.actionTime()
	case g.Outsiders.ChangeOthers: // nothing says who made the change, and it may have been one of these
		e.Account = cmp.Or(sender, g.card.TextAuthor())
	case edited, g.isAuthorsEdit():
		e.Account = author
	case was != nil && g.stateOf(was) != g.stateOf(g.card):
		e.Account = author // nothing says who closed or reopened it, and the author can do both
	case was != nil && (len(e.Added) > 0 || was.Planning != g.card.Planning) && was.Upstream.Seen.Before(d.Issue.CreatedAt.Add(window.Form)):
		e.Account = author // nothing says who added them, and it may have been the issue's form
	case e.ToColumn != "" && g.actionTime().Before(d.Issue.CreatedAt.Add(window.Form)):
		e.Account = author // nothing says who moved the new issue, and it may have been a project's workflow
	}
	if e != nil && e.Account.IsZero() && !g.card.TextAuthor().IsZero() {
		e.Contains = slices.DeleteFunc(e.Contains, func(k tracker.Kind) bool { return k != e.Kind && g.mayBeAuthors(k, was) })
	}
}

// mayBeAuthors reports whether the issue's author may have made a kind of change that another person's delivery
// reveals. It must not fire triggers in that person's name. was may be nil.
func (g *merge) mayBeAuthors(kind tracker.Kind, was *tracker.Card) bool {
	if kind != tracker.KindLabeled && kind != tracker.KindAssigned {
		return kind == tracker.KindEdited || kind == tracker.KindMoved
	}
	formPending := was == nil || was.Upstream.Seen.Before(g.d.Issue.CreatedAt.Add(window.Form))
	return formPending && g.card.Author.Presumed == tracker.Outsider
}

// isAuthorsEdit reports whether the delivery is that of the author's latest edit. Whatever else its snapshot
// reveals was done before that edit.
func (g *merge) isAuthorsEdit() bool {
	return g.d.Sender.Login == g.card.Author.Login && !g.card.AuthorEdit.At.Before(g.actionTime())
}

// account returns a person's account; the zero value for one who is never an outsider.
func (g *merge) account(p provider.Person) tracker.Account {
	a := p.Account(g.HookID, g.d.Issue.Repo)
	a.ChoosesColumn = !a.IsZero() && g.Outsiders.ChooseColumn
	return a
}

// mayBeFromForm reports whether another person's delivery shows a new label, assignee or planning value that an
// outsider's form may have set. It is left to its own delivery, because this one's event would
// attribute it to the sender. A bot's delivery reports no such change anyway.
func (g *merge) mayBeFromForm(key, value string) bool {
	author, sender := g.card.Author, g.d.Sender
	return author.Presumed == tracker.Outsider && sender.Login != "" && sender.Login != author.Login && !g.d.ByBot() && g.d.Action != provider.Changed &&
		(isListed(key) || isPlanning(key)) && value != "" && g.fact(key).Value == "" && g.card.Upstream.Seen.Before(g.d.Issue.CreatedAt.Add(window.Form))
}

// noteEdit records a possible outsider's latest edit on the card, and reports whether the delivery brought
// its text. An edit by an unknown person counts as that of the sender, if set, or else as the author's.
func (g *merge) noteEdit(was *tracker.Card, sender tracker.Account) bool {
	d, edit := g.d, &g.card.AuthorEdit
	if sender.IsZero() && g.card.TextAuthor().IsZero() {
		return false
	}
	at := d.edits.authorAt
	byAction := d.Action == provider.Edited && (d.OldTitle != nil || d.OldBody != nil)
	byAuthor := byAction && (!sender.IsZero() || d.Sender.Login == g.card.Author.Login)
	if byAuthor {
		at = duration.Later(at, g.actionTime())
	}
	if was == nil {
		edit.Presumed = d.edits.unexplainedAt.After(at)
	}
	if edit.Presumed {
		edit.KnownAt = duration.Later(edit.KnownAt, at)
	}
	if was == nil {
		at = duration.Later(at, d.edits.unexplainedAt)
	}
	title := was != nil && was.Title != g.card.Title
	body := was != nil && was.Body != g.card.Body
	attached := was != nil && g.card.GainedAttachment(was) // no tracker says who attached or renamed a file
	unexplained := title && d.OldTitle == nil || body && d.OldBody == nil && !d.edits.bodyKnown || attached
	if unexplained {
		at = duration.Later(at, d.Issue.UpdatedAt)
	}
	brought := unexplained || (title || body) && (byAuthor || !byAction && !at.IsZero())
	if brought || byAuthor && was == nil {
		edit.Rev = g.card.Rev + 1
	}
	if (brought || byAuthor) && !sender.IsZero() && sender.Login != g.card.Author.Login {
		edit.By = sender
	}
	// Without new text, a report that is close in time is another report of the same edit.
	if brought || at.After(edit.At.Add(window.Skew)) {
		edit.At = duration.Later(edit.At, at)
	}
	return brought
}

// noteEditor records who has changed the card's text, as far as the tracker says.
func (g *merge) noteEditor(was *tracker.Card) {
	d := g.d
	var editor provider.Person
	switch {
	case d.OldBody != nil && d.Issue.Body == g.card.Body && g.card.EditedBy == editor.Actor(g.HookID):
		editor = d.Sender // another delivery's snapshot has overtaken this one
	case was.Body == g.card.Body && was.Title == g.card.Title:
		return
	case d.Action == provider.Edited, d.Action == provider.Changed:
		editor = d.Sender
	case was.Body != g.card.Body:
		editor = d.edits.bodyBy
	}
	g.card.EditedBy = editor.Actor(g.HookID)
}

// edits is what an issue's history says about edits of its title and body.
type edits struct {
	// authorAt is the end of the second of the author's latest edit, so that it counts as later than
	// other changes in that second.
	authorAt time.Time
	// bodyKnown says that the history names the person who last edited the body.
	bodyKnown bool
	// bodyBy is that person, or a bot.
	bodyBy provider.Person
	// unexplainedAt is the time of the issue's latest change, if that may have been an edit of the body which
	// the history does not list. It matters for a new card, whose body can't be compared with an earlier one.
	unexplainedAt time.Time
}

// edits reads the history. The tracker names only the body's last editor, so a bot's edit may hide the author's.
func (f *Found) edits() (out edits) {
	if f.Now.Partial {
		return out
	}
	issue := &f.Now.Issue
	explained := issue.CreatedAt
	for _, p := range f.History {
		if p.By.Login != issue.Author.Login {
			explained = duration.Later(explained, p.At)
		}
		known := p.By.Login != "" && !p.By.Bot
		if p.Kind == provider.Edited {
			out.bodyKnown = known
			out.bodyBy = p.By
		}
		if p.Kind == provider.Edited && !known || (p.Kind == provider.Edited || p.Kind == provider.Renamed) && p.By.Login == f.Now.Issue.Author.Login {
			out.authorAt = duration.Later(out.authorAt, p.At.Truncate(time.Second).Add(time.Second-time.Millisecond))
		}
	}
	// Only GitHub, whose status is not inline, reports every edit of a body.
	if s := f.Now.Status; s != nil && s.Inline && issue.UpdatedAt.Sub(explained) >= time.Second {
		out.unexplainedAt = issue.UpdatedAt
	}
	return out
}
