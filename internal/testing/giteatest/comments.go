package giteatest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// EditComment replaces the text of the first comment that has the text from.
func (i *Issue) EditComment(tb testing.TB, by, from, to string) {
	tb.Helper()
	i.Repo.Do(tb, by, http.MethodPatch, i.commentPath(tb, from), Object{"body": to}, nil)
}

// DeleteComment deletes the first comment with a text.
func (i *Issue) DeleteComment(tb testing.TB, by, text string) {
	tb.Helper()
	i.Repo.Do(tb, by, http.MethodDelete, i.commentPath(tb, text), nil, nil)
}

func (i *Issue) commentPath(tb testing.TB, text string) string {
	tb.Helper()
	var comments []entry
	i.Do(tb, Owner, http.MethodGet, "/comments", nil, &comments)
	at := slices.IndexFunc(comments, func(e entry) bool { return e.Body == text })
	require.NotEqual(tb, -1, at, "no comment says %q", text)
	return i.Repo.Path(fmt.Sprint("issues/comments/", comments[at].ID))
}

// deleteComment does not update the issue.
func deleteComment(c *call) any {
	if c.PathValue("kind") != "comments" {
		return failure(http.StatusNotFound)
	}
	for _, c.issue = range c.repo.issues {
		if at := slices.IndexFunc(c.issue.timeline, func(e *entry) bool { return e.ID == c.number("id") }); at >= 0 {
			e := c.issue.timeline[at]
			c.issue.timeline = slices.Delete(c.issue.timeline, at, at+1)
			c.issue.Comments--
			c.send("issue_comment", "deleted", Object{"comment": e})
			return nil
		}
	}
	return failure(http.StatusNotFound)
}
