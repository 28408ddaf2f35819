package engine

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withFiringComment returns a card's comments with the tracker's comment of an event as it was when it fired. The
// trigger has matched that text and a hold shows it, so a later edit or deletion must not change it.
func withFiringComment(comments []tracker.Comment, e *trigger.Event) []tracker.Comment {
	if e.CommentID == "" || e.Comment == nil || e.Comment.URL == "" {
		return comments
	}
	text := tracker.ClipWithin(e.Comment.Text, tracker.CommentMaxBytes)
	if i := slices.IndexFunc(comments, func(c tracker.Comment) bool { return c.ID == e.CommentID }); i >= 0 {
		if c := &comments[i]; c.Body != text {
			c.Body = text
			c.Account = e.Account
			c.Command = false
		}
		return comments
	}
	comments = append(comments, tracker.Comment{
		ID: e.CommentID, Actor: e.Actor, Account: e.Account, At: e.TrackerAt, ReceivedAt: e.At, Body: text, URL: e.Comment.URL,
	})
	slices.SortStableFunc(comments, func(a, b tracker.Comment) int { return a.At.Compare(b.At) })
	return comments
}
