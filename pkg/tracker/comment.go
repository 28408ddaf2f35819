package tracker

import (
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Limits of a card's comments (E6, size limits).
const (
	CommentMaxBytes  = 4 << 10
	CommentsMax      = 200
	CommentsMaxBytes = 256 << 10 // of all comments of a card together
	// CommentTextMaxBytes is how much of a comment its event carries, for commands and answers.
	CommentTextMaxBytes = 16 << 10

	// overflowMax is the length at which earlier releases drop comments from Card.Overflow.
	overflowMax = 50
)

// Comment is a comment on a card. Only its tracker can edit or delete it.
type Comment struct {
	ID    string    `json:"id"`
	Actor Actor     `json:"actor"`
	At    time.Time `json:"at"` // database time, or the tracker's if URL is set
	Body  string    `json:"body"`
	// Markdown is Body with its display names escaped, for the web UI. It is empty if that would equal Body.
	Markdown string `json:"markdown,omitempty"`
	// URL is the comment's address on the external tracker that it comes from.
	URL string `json:"url,omitempty"`
	// ReceivedAt is the database time at which it arrived from there.
	ReceivedAt time.Time `json:"received_at,omitempty,omitzero"`
	// EditedAt is the tracker's time of the edit that Body is from; zero if none is known.
	EditedAt time.Time `json:"edited_at,omitempty,omitzero"`
	// Account is set if the author may be an outsider. Its Presumed is the trust that the author had
	// when the comment was added. After an outsider's edit, it is the editor's account.
	Account Account `json:"account,omitempty,omitzero"`
	// KnownOutsider is set if a look-up has confirmed that the author was an outsider.
	KnownOutsider bool `json:"known_outsider,omitempty"`
	// Excerpt is set if Body is only the beginning of the comment.
	Excerpt bool `json:"excerpt,omitempty"`
	// Command is set if the comment is a command to triggerd itself (KindCommand).
	Command bool `json:"command,omitempty"`
}

// ByOutsider reports whether an outsider wrote the comment.
func (c *Comment) ByOutsider() bool { return c.Account.Presumed == Outsider }

// ByTrustedPerson reports whether the comment is what a person other than an outsider has said about the
// card. A command to triggerd is not.
func (c *Comment) ByTrustedPerson() bool {
	return c.Actor.Kind == ActorHuman && !c.ByOutsider() && !c.Command
}

// Text returns the comment as its event carries it.
func (c *Comment) Text() *CommentText {
	return &CommentText{Text: ClipWithin(c.Body, CommentTextMaxBytes), URL: c.URL}
}

// ClipWithin is Clip, with the ellipsis inside the limit.
func ClipWithin(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return Clip(text, n-len("…"))
}

// CommentText is the new comment of an event.
type CommentText struct {
	Text string `json:"text"`
	URL  string `json:"url,omitempty"`
	// AnswerTo is the id of a launch, if the comment answers the question of that launch only.
	AnswerTo string `json:"answer_to,omitempty"`
	// Markdown is an action's comment for the card's tracker: the trigger's text, with its values escaped.
	Markdown string `json:"markdown,omitempty"`
	// Mentions has the ids of the people whom an action's comment mentions by their declared names. It is a pointer, so
	// that the type stays comparable.
	Mentions *[]string `json:"-" bson:"mentions,omitempty"`
}

// Command is a /name at the start of a comment.
type Command struct {
	// Name is in lower case, without the slash.
	Name string `json:"name"`
	// Text is the rest of the comment.
	Text string `json:"text"`
}

// commandStart matches "/fix" before white space or punctuation, but not "/fix.go" or "/fix/it".
var commandStart = lazyregexp.MustCompile(`^/([\pL\pN][\pL\pM\pN_-]*)[:,.!?]*(?:$|[\s\p{Zs}])`)

// ParseCommand returns the command with which a text starts; the zero value if there is none.
func ParseCommand(text string) Command {
	text = trimInvisible(text)
	m := commandStart.FindStringSubmatch(text)
	if m == nil {
		return Command{}
	}
	return Command{Name: Fold(m[1]), Text: strings.TrimSpace(text[len(m[0]):])}
}

func trimInvisible(text string) string {
	return strings.TrimLeftFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// CommandName returns a command as people write it in a trigger, such as "/Fix", as Command.Name has it.
func CommandName(text string) string { return Fold(strings.TrimPrefix(strings.TrimSpace(text), "/")) }

// TakeComment counts a comment of any length, and returns the event that reports it. A long comment is
// stored as an excerpt.
func (c *Card) TakeComment(comment Comment) *BoardEvent {
	e := &BoardEvent{Kind: KindCommented, Actor: comment.Actor, Account: comment.Account, CommentID: comment.ID, Comment: comment.Text()}
	comment.Excerpt = comment.Excerpt || len(comment.Body) > CommentMaxBytes
	comment.Body = ClipWithin(comment.Body, CommentMaxBytes)
	c.CommentCount++
	c.CommentBytes += len(comment.Body)
	e.NewComment = &comment
	return e
}

// Comments returns the card's stored comments and its Overflow, oldest first.
func (c *Card) Comments(stored []Comment) []Comment {
	all := slices.Concat(stored, c.Overflow)
	slices.SortStableFunc(all, byTime)
	return all
}

// HasComment reports whether the comment was added before, also if it was dropped since. It ignores
// the author's trust, which may not be verified yet: for an outsider, also check Dropped.Outsiders.Covers.
func (c *Card) HasComment(stored []Comment, comment *Comment) bool {
	switch {
	case len(c.Overflow) == overflowMax && !comment.At.After(c.Overflow[0].At): // an earlier release may have dropped it
		return true
	case c.Dropped.Trusted.lists(comment.ID), c.Dropped.Outsiders.lists(comment.ID), c.Dropped.Trusted.Covers(comment.At):
		return true
	}
	return slices.ContainsFunc(c.Comments(stored), func(have Comment) bool { return have.ID == comment.ID })
}

func byTime(a, b Comment) int { return a.At.Compare(b.At) }

// AddComment updates the card's counts for a new comment, or returns an error if the
// text is not allowed. If the card is full, the board makes room when it writes the comment.
func (c *Card) AddComment(text string) error {
	switch {
	case text == "":
		return Fieldf("body", "must not be empty")
	case len(text) > CommentMaxBytes:
		return Fieldf("body", "must have at most %d bytes", CommentMaxBytes)
	case !utf8.ValidString(text):
		return Fieldf("body", "must be UTF-8")
	}
	c.CommentCount++
	c.CommentBytes += len(text)
	return nil
}
