package wording

import (
	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// SetsLock says in the imperative how a card gets a lockstate.Text: "lock the conversation as spam".
func SetsLock(state string) string { return lockWords("lock", state) }

// ChangedLock is SetsLock in the past tense.
func ChangedLock(state string) string { return lockWords("locked", state) }

func lockWords(verb, state string) string {
	locked, reason := lockstate.Parse(state)
	words := verb + " the conversation"
	switch {
	case !locked:
		return "un" + words
	case reason != "":
		return words + " as " + reason
	}
	return words
}

// NewLock returns the lockstate.Text that an event has given its card; "" if it left the lock alone.
func NewLock(e *tracker.BoardEvent) string {
	if !e.ChangesLock() {
		return ""
	}
	return lockstate.Text(e.After.Locked, e.After.LockReason)
}
