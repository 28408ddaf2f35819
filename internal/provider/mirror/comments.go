package mirror

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// earlyEditsMax is how many edits a card keeps for comments that it lacks.
const earlyEditsMax = 8

// Reviser applies the edits and deletions of a report to a card's comments.
type Reviser struct {
	Hook   *trigger.Hook
	Report *provider.Report
	// Asked is when the tracker was asked for the report; zero if a webhook brought it.
	Asked time.Time
	// ClockLag is how far the tracker's clock is behind the clock of Asked.
	ClockLag time.Duration
	// IsOutsider verifies an editor who is presumed to be an outsider.
	IsOutsider func(tracker.Account) (bool, error)
}

// Revise changes the card, and returns its stored comments as they are then.
func (r Reviser) Revise(card *tracker.Card, stored []tracker.Comment) (_ []tracker.Comment, changed bool, _ error) {
	c := &conversation{Reviser: r, card: card, stored: append([]tracker.Comment{}, stored...)}
	revisions := r.Report.Revisions
	for _, deleted := range revisions.Deleted {
		c.remove(r.onCard(deleted))
	}
	listed := make(map[string]bool)
	for i := range revisions.Texts {
		text := r.onCard(revisions.Texts[i].Comment)
		listed[text.ID] = true
		if err := c.edit(text, &revisions.Texts[i]); err != nil {
			return nil, false, err
		}
	}
	for _, have := range card.Comments(c.stored) {
		if !listed[have.ID] && r.wouldList(&have) {
			c.remove(have)
		}
	}
	return c.stored, c.changed, nil
}

// onCard returns a comment with its text as a card stores it.
func (r Reviser) onCard(c provider.Comment) tracker.Comment {
	out := c.OnCard(r.Hook.ID, &r.Report.Issue.External)
	_, addressed := tracker.OwnCommand(c.Body)
	out.Command = r.Hook.TakesCommands() && addressed
	out.Excerpt = len(c.Body) > tracker.CommentMaxBytes
	out.Body = storedText(c.Body)
	return out
}

func storedText(body string) string {
	return tracker.ClipWithin(strings.ToValidUTF8(body, "\ufffd"), tracker.CommentMaxBytes)
}

// wouldList reports whether the report has to list a comment that still exists. A card also has local comments, those
// of its pull requests, and the commands in their reviews.
func (r Reviser) wouldList(c *tracker.Comment) bool {
	revisions, issue := r.Report.Revisions, &r.Report.Issue
	if !revisions.Complete || !c.At.After(revisions.CompleteAfter) {
		return false
	}
	if !r.Asked.After(c.ReceivedAt.Add(window.Skew)) {
		return false // the list may be older than the comment
	}
	if revisions.OmitsCommands && (c.Excerpt || len(tracker.TypedCommands(c.Body)) > 0) {
		return false
	}
	id, fromTracker := strings.CutPrefix(c.ID, issue.Provider+"-")
	inReview := strings.HasPrefix(id, "review-") || strings.HasPrefix(id, "inline-")
	if !fromTracker || inReview || c.URL == "" {
		return false
	}
	_, pull := tracker.ParsePullURL(c.URL)
	_, listedPull := tracker.ParsePullURL(issue.URL)
	if listedPull == "" {
		return pull == "" && r.Report.Pull == nil
	}
	return tracker.LinkKey(pull) == tracker.LinkKey(listedPull)
}

// supersedes reports whether a text is later than the one that a card has. Some trackers count whole seconds. Within
// one, a webhook has to replace the card's text, and a list has to be requested after that second.
func (r Reviser) supersedes(text, have *tracker.Comment, from string) bool {
	if text.EditedAt.After(have.EditedAt) {
		return true
	}
	writtenAt := duration.Later(text.At, text.EditedAt)
	switch {
	case text.Body == have.Body, writtenAt.Before(have.EditedAt):
		return false
	case r.Asked.IsZero():
		return storedText(from) == have.Body
	}
	return r.Asked.Add(-r.ClockLag).After(writtenAt.Add(window.Skew))
}

// conversation is one card whose comments are being revised.
type conversation struct {
	Reviser
	card    *tracker.Card
	stored  []tracker.Comment
	changed bool
}

// sameAs returns the test for another version of a comment. Pull requests on other servers can have the same ids.
func sameAs(c *tracker.Comment) func(tracker.Comment) bool {
	return func(other tracker.Comment) bool { return other.ID == c.ID && other.At.Unix() == c.At.Unix() }
}

// remove removes a comment, and keeps a late report from adding it, also if the card has never had it.
func (c *conversation) remove(comment tracker.Comment) {
	all := c.card.Comments(c.stored)
	if i := slices.IndexFunc(all, sameAs(&comment)); i >= 0 {
		comment = all[i]
	} else if c.card.HasComment(c.stored, &comment) {
		return
	}
	c.stored = c.card.RemoveComment(c.stored, &comment)
	c.card.Upstream.EarlyEdits = slices.DeleteFunc(c.card.Upstream.EarlyEdits, sameAs(&comment))
	c.changed = true
}

func (c *conversation) edit(text tracker.Comment, revision *provider.Revision) error {
	editor := cmp.Or(revision.Editor, revision.By).Account(c.Hook.ID, c.Report.Issue.Repo)
	all := c.card.Comments(c.stored)
	i := slices.IndexFunc(all, sameAs(&text))
	switch {
	case i < 0 && c.Asked.IsZero() && c.mayArrive(&text):
		c.keepEarly(text, editor, revision.From)
		return nil
	case i < 0, !c.supersedes(&text, &all[i], revision.From):
		return nil
	case all[i].Command && !c.Hook.TakesComment(revision.Body):
		c.remove(all[i])
		return nil
	}
	comment := &all[i]
	if comment.Body != text.Body {
		if err := c.checkEditor(comment, editor); err != nil {
			return err
		}
	}
	setText(comment, &text)
	c.stored = c.card.ReplaceComment(c.stored, comment)
	c.changed = true
	return nil
}

// checkEditor makes a comment an outsider's if an outsider has edited it, such as an author who has lost access
// (W15, outsiders). No edit makes a comment trusted.
func (c *conversation) checkEditor(comment *tracker.Comment, editor tracker.Account) error {
	if comment.ByOutsider() || editor.Presumed != tracker.Outsider {
		return nil
	}
	outsider, err := c.IsOutsider(editor)
	if outsider {
		comment.Account = editor
		comment.KnownOutsider = true
	}
	return err
}

func setText(comment, text *tracker.Comment) {
	comment.Body = text.Body
	comment.Excerpt = text.Excerpt
	comment.Command = text.Command
	comment.EditedAt = duration.Later(comment.EditedAt, text.EditedAt)
}

// mayArrive reports whether the card would take a comment that it lacks.
func (c *conversation) mayArrive(text *tracker.Comment) bool {
	botOnLinkedPull := c.Report.Pull != nil && text.Actor.Kind == tracker.ActorBot
	return !botOnLinkedPull && c.Hook.TakesComment(text.Body) && !c.card.HasComment(c.stored, text)
}

// keepEarly keeps an edit that may have overtaken its comment. The comment still has to fire with its own text.
func (c *conversation) keepEarly(text tracker.Comment, editor tracker.Account, from string) {
	edits := c.card.Upstream.EarlyEdits
	if i := slices.IndexFunc(edits, sameAs(&text)); i >= 0 && !c.supersedes(&text, &edits[i], from) {
		return
	}
	text.Account = editor
	edits = append(slices.DeleteFunc(edits, sameAs(&text)), text)
	c.card.Upstream.EarlyEdits = edits[max(0, len(edits)-earlyEditsMax):]
	c.changed = true
}

// IsEarlyEdit reports whether a comment that is new to a card has the text of an edit.
func IsEarlyEdit(card *tracker.Card, comment *tracker.Comment) bool {
	edits := card.Upstream.EarlyEdits
	i := slices.IndexFunc(edits, sameAs(comment))
	return i >= 0 && edits[i].Body == storedText(comment.Body)
}

// ApplyEarlyEdit gives a comment that the card has just counted the text of an edit that has overtaken it.
func ApplyEarlyEdit(card *tracker.Card, comment *tracker.Comment) {
	i := slices.IndexFunc(card.Upstream.EarlyEdits, sameAs(comment))
	if i < 0 {
		return
	}
	edit := card.Upstream.EarlyEdits[i]
	card.Upstream.EarlyEdits = slices.Delete(card.Upstream.EarlyEdits, i, i+1)
	if edit.EditedAt.Before(comment.EditedAt) {
		return
	}
	if edit.ByOutsider() && edit.Account.Login != comment.Actor.ID && !comment.ByOutsider() { // the author has just been verified
		comment.Account = edit.Account
	}
	if edit.EditedAt.After(comment.EditedAt) {
		card.CommentBytes += len(edit.Body) - len(comment.Body)
		edit.Command = edit.Command || comment.Command // the event of a command must get no text
		setText(comment, &edit)
	}
}
