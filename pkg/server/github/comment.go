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

// newComment translates a comment. It returns false for one that triggerd has posted.
func newComment(hookID string, r *Repository, c *githubapi.IssueComment) (tracker.Comment, bool) {
	author := userOf(c.By)
	author.Login = cmp.Or(tracker.Clip(author.Login, tracker.AssigneeMaxBytes), ghost)
	url := c.URL
	if !tracker.IsWebURL(url) || len(url) > tracker.TextMaxBytes {
		url = r.HTMLURL
	}
	return tracker.Comment{
		ID: Provider + "-" + c.ID, At: c.At, Body: c.Body, URL: url,
		Actor:   author.person().Actor(hookID),
		Account: account(hookID, author, cmp.Or(c.Association, "NONE"), r),
	}, !provider.IsOwnComment(c.Body)
}

// Comment translates a comment on the issue. It returns false for one that triggerd has posted.
func (f *Found) Comment(hookID string, c *githubapi.IssueComment) (tracker.Comment, bool) {
	return newComment(hookID, repositoryOf(&f.Repository), c)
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
	comment, ok := newComment(hookID, b.Repository, &githubapi.IssueComment{
		ID: strconv.FormatInt(c.ID, 10), Body: c.Body, URL: c.URL, Association: c.Association, At: c.CreatedAt,
		By: githubapi.Account{Login: c.User.Login, Bot: c.User.isBot()},
	})
	if !ok {
		return nil, nil, fmt.Errorf("%w: triggerd posted this comment", ErrUnused)
	}
	return &comment, issue, nil
}
