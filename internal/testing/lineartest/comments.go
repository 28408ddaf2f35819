package lineartest

import (
	"maps"
	"slices"
)

// EditComment replaces the text of the first comment that has the text from. It does not update the issue.
func (i *Issue) EditComment(member, from, to string) {
	i.s.as(member, func() {
		comment := find(i.o["comments"].([]Object), "body", from)
		was := pick(comment, "body", "editedAt")
		maps.Copy(comment, Object{"body": to, "editedAt": i.s.now()})
		i.s.notify("Comment", "update", commentData(i.o, comment), was)
	})
}

// DeleteComment deletes the first comment with a text. It does not update the issue.
func (i *Issue) DeleteComment(member, text string) {
	i.s.as(member, func() {
		comments := i.o["comments"].([]Object)
		comment := find(comments, "body", text)
		same := func(other Object) bool { return other["id"] == comment["id"] }
		i.o["comments"] = slices.DeleteFunc(comments, same)
		i.s.comments = slices.DeleteFunc(i.s.comments, same)
		i.s.notify("Comment", "remove", commentData(i.o, comment), nil)
	})
}

// Archive archives the issue with its comments.
func (i *Issue) Archive() {
	i.locked(func() {
		i.o["archivedAt"] = i.s.now()
		for _, comment := range i.o["comments"].([]Object) {
			comment["archivedAt"] = i.o["archivedAt"]
		}
	})
}
