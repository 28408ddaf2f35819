package github

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// newComment translates a comment.
func newComment(r *Repository, c *githubapi.IssueComment) provider.Comment {
	by := author(userOf(c.By), cmp.Or(c.Association, "NONE"), r)
	return provider.Comment{ID: c.ID, At: c.At, Body: c.Body, URL: c.URL, By: by, Edited: c.Edited}
}

// ParseComment decodes the body of an `issue_comment` delivery into the comment and a snapshot of its
// issue. It returns ErrUnused for triggerd's own comments, and for edits and deletions: a card's comments
// never change, and an edit that overtakes its comment must not take that one's place.
func ParseComment(hookID string, body []byte) (*tracker.Comment, *IssueDelivery, error) {
	var b struct {
		envelope
		Issue   *Issue `json:"issue"`
		Comment struct {
			ID          int64     `json:"id"`
			Body        string    `json:"body"`
			URL         string    `json:"html_url"`
			User        User      `json:"user"`
			Association string    `json:"author_association"`
			CreatedAt   time.Time `json:"created_at"`
		} `json:"comment"`
	}
	c := &b.Comment
	switch err := decode(body, &b); {
	case err != nil:
		return nil, nil, err
	case b.Action != "" && b.Action != actionCreated:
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
	issue.comment = &comment
	return new(comment.OnCard(hookID, issue.external())), issue, nil
}
