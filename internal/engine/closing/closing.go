// Package closing finds the connection through which an action closes or locks an issue, and says whether the issue has
// had its warning, and whether that was answered. Apart from verifying outsiders, it does no I/O.
package closing

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// labelField begins the keys of labels in tracker.Upstream.
const labelField = "label"

// IsOpen reports whether a card follows an issue or a pull request that was open when triggerd last heard of it. card may be nil.
func IsOpen(card *tracker.Card) bool {
	return card != nil && card.External != nil && editplan.IsOpen(card)
}

// MayBeReopening reports whether a card's issue is closed, and a request that moves the issue is on its way.
func MayBeReopening(card *tracker.Card, now time.Time) bool {
	return !IsOpen(card) && slices.ContainsFunc(card.Upstream.Sent, func(s tracker.Sent) bool {
		moves := s.Field == editplan.WriteState || s.Field == editplan.WriteStatus
		return moves && s.Until.IsZero() && !s.Waits && now.Sub(s.At) < window.Request
	})
}

// writerOf returns the connection that is for a card. It may have no token.
func writerOf(hooks []trigger.Hook, card *tracker.Card) editplan.Connection {
	return editplan.Connection{Hook: editplan.HookOf(hooks, card.Snapshot())}
}

// Hook returns the connection that would close a card's issue; nil if none would, or the issue is closed.
func Hook(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	if !IsOpen(card) {
		return nil
	}
	if n := writerOf(hooks, card); n.WhyNotWritten(editplan.Move) == "" {
		return n.Hook
	}
	return nil
}

// ByMove returns the connection through which an action's move may close a card's issue, or nil. namesPulls is that of
// the trigger's on.cards. It plans without the connection's statuses, so each terminal status may close the issue.
func ByMove(hooks []trigger.Hook, card *tracker.Card, board *tracker.Board, columnID string, namesPulls bool) *trigger.Hook {
	n := editplan.Connection{Hook: Hook(hooks, card), Board: board}
	if n.Hook == nil {
		return nil
	}
	open := *card
	open.PullRequest.Merged = false // the card has yet to learn of the merge's close, which the look before closing finds
	if n.PlanMove(&open, columnID, namesPulls).MayClose {
		return n.Hook
	}
	return nil
}

// ByLock returns the connection that would lock a card's issue; nil if none would, or the issue is locked. card may be nil.
func ByLock(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	if card == nil {
		return nil
	}
	if n := writerOf(hooks, card); n.WritesLock(card) {
		return n.Hook
	}
	return nil
}
