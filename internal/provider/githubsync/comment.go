package githubsync

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// newComment translates a comment.
func newComment(r *Repository, c *githubapi.IssueComment) provider.Comment {
	by := author(userOf(c.By), cmp.Or(c.Association, "NONE"), r)
	return provider.Comment{ID: c.ID, At: c.At, Body: c.Body, URL: c.URL, By: by, Edited: c.Edited, EditedAt: c.EditedAt}
}

// revisionsOf returns what an issue's details say about edits and deletions; nil if they have no list of comments.
func revisionsOf(comments []provider.Comment, details githubapi.Details) *provider.Revisions {
	if len(comments) == 0 && !details.Complete {
		return nil
	}
	r := provider.ListedComments(comments)
	r.Complete = details.Complete
	r.CompleteAfter = details.CompleteAfter
	return r
}

// commentBody is the body of an `issue_comment` delivery.
type commentBody struct {
	envelope
	Issue   *Issue `json:"issue"`
	Comment struct {
		ID          int64     `json:"id"`
		Body        string    `json:"body"`
		URL         string    `json:"html_url"`
		User        User      `json:"user"`
		Association string    `json:"author_association"`
		CreatedAt   time.Time `json:"created_at"`
		UpdatedAt   time.Time `json:"updated_at"`
	} `json:"comment"`
	Changes struct {
		Body struct{ From string } `json:"body"`
	} `json:"changes"`
}

// parse decodes a body, and returns its comment and a snapshot of its issue. It returns ErrUnused for other actions.
func (b *commentBody) parse(body []byte, actions ...string) (*provider.Comment, *IssueDelivery, error) {
	c := &b.Comment
	switch err := decode(body, b); {
	case err != nil:
		return nil, nil, err
	case b.Action != "" && !slices.Contains(actions, b.Action):
		return nil, nil, ErrUnused
	case c.ID <= 0:
		return nil, nil, &InputError{"comment.id: is missing"}
	case c.CreatedAt.IsZero():
		return nil, nil, &InputError{"comment.created_at: is missing"}
	}
	issue, err := b.snapshot(b.Issue)
	if err != nil {
		return nil, nil, err
	}
	comment := newComment(b.Repository, &githubapi.IssueComment{
		ID: strconv.FormatInt(c.ID, 10), Body: c.Body, URL: c.URL, Association: c.Association, At: c.CreatedAt,
		By: githubapi.Account{Login: c.User.Login, Bot: c.User.isBot()},
	})
	if provider.IsOwnComment(c.Body) {
		return nil, nil, fmt.Errorf("%w: triggerd posted this comment", ErrUnused)
	}
	return &comment, issue, nil
}

// ParseComment decodes the body of an `issue_comment` delivery into the comment and a snapshot of its
// issue. It returns ErrUnused for triggerd's own comments, and for edits and deletions (see ParseCommentRevision).
func ParseComment(hookID string, body []byte) (*tracker.Comment, *IssueDelivery, error) {
	comment, issue, err := new(commentBody).parse(body, actionCreated)
	if err != nil {
		return nil, nil, err
	}
	issue.comment = comment
	return new(comment.OnCard(hookID, issue.external())), issue, nil
}

// ParseCommentRevision decodes the body of an `issue_comment` delivery about an edit or a deletion, for
// IssueDelivery.Report. It returns ErrUnused for triggerd's own comments, and for other actions.
func ParseCommentRevision(body []byte) (*IssueDelivery, error) {
	var b commentBody
	comment, issue, err := b.parse(body, actionEdited, actionDeleted)
	if err != nil {
		return nil, err
	}
	if b.Action == actionDeleted {
		issue.Action = actionEdited // the issue itself is not gone
		issue.revisions = provider.DeletedComment(*comment)
		return issue, nil
	}
	editor := comment.By
	if b.Sender.Login != editor.Login {
		editor = b.Sender.person() // editing another's comment takes write access
	}
	comment.EditedAt = b.Comment.UpdatedAt
	issue.revisions = provider.EditedComment(*comment, editor, b.Changes.Body.From)
	return issue, nil
}
