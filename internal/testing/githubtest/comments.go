package githubtest

import "slices"

// CommentWith returns the first comment with a text.
func (i *Issue) CommentWith(text string) *Comment {
	return get(i, func() *Comment {
		return i.comments[slices.IndexFunc(i.comments, func(c *Comment) bool { return c.Text == text })]
	})
}

// EditComment replaces the text of a comment.
func (i *Issue) EditComment(by string, c *Comment, text string) {
	i.locked(by, func(by *account) { c.edit(by, text) })
}

// DeleteComment deletes a comment. It does not update the issue, because nothing promises that.
func (i *Issue) DeleteComment(by string, c *Comment) {
	i.locked(by, func(by *account) {
		i.comments = slices.DeleteFunc(i.comments, func(other *Comment) bool { return other == c })
		i.Repo.emit("issue_comment", "deleted", by, func() object { return object{"issue": i.object(), "comment": c.object()} })
	})
}
