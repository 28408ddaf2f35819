package provider

import (
	"slices"
	"time"
)

// Revisions is what a report says about comments that a card may already have. It adds no comment.
type Revisions struct {
	// Texts has the edit that a webhook reports, or the comments that a request has listed.
	Texts   []Revision
	Deleted []Comment
	// Complete is set if Texts has each comment that was created after CompleteAfter, so that any other was deleted.
	Complete      bool
	CompleteAfter time.Time
	// OmitsCommands is set if a command may be from an inline comment, which has the same kind of id, but is not listed.
	OmitsCommands bool
}

// HasEdits reports whether any of the comments was edited. r may be nil.
func (r *Revisions) HasEdits() bool {
	return r != nil && slices.ContainsFunc(r.Texts, func(text Revision) bool { return !text.EditedAt.IsZero() })
}

// Revision is a comment with its text as of Comment.EditedAt.
type Revision struct {
	Comment
	// Editor is zero if the tracker does not say who has edited the comment.
	Editor Person
	// From is the text that the edit has replaced, if a webhook has that.
	From string
}

// ListedComments returns the Revisions for comments that a request has returned. They are not Complete.
func ListedComments(comments []Comment) *Revisions {
	r := &Revisions{}
	for _, c := range comments {
		r.Texts = append(r.Texts, Revision{Comment: c})
	}
	return r
}

// EditedComment returns the Revisions for the webhook of an edit.
func EditedComment(c Comment, editor Person, from string) *Revisions {
	return &Revisions{Texts: []Revision{{Comment: c, Editor: editor, From: from}}}
}

// DeletedComment returns the Revisions for the webhook of a deletion.
func DeletedComment(c Comment) *Revisions { return &Revisions{Deleted: []Comment{c}} }
