// Package closing says whether an action closes or locks an issue, and whether the issue has had its warning. It does no I/O.
package closing

import (
	"github.com/triggerd/triggerd/internal/service/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The stored names of some fields in tracker.Upstream.
const (
	stateField = "state"
	labelField = "label"
	lockField  = "lock"
)

// IsOpen reports whether a card follows an issue or a pull request that was open when triggerd last heard of it. card may be nil.
func IsOpen(card *tracker.Card) bool {
	if card == nil || card.External == nil {
		return false
	}
	return card.Upstream.Facts[stateField].Value == ""
}

// Hook returns the connection that would close a card's issue; nil if none would, or the issue is closed.
func Hook(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	if !IsOpen(card) {
		return nil
	}
	found := writestate.HookFor(hooks, card.Snapshot(), (*trigger.Hook).HasToken)
	if found == nil || found.Writes.Moves == trigger.Off {
		return nil
	}
	return found
}

// ByMove returns the connection through which an action's move may close a card's issue, or nil. namesPulls is that of
// the trigger's on.cards, and to may be nil. On a GitHub project, a workflow may close an issue in any terminal status.
func ByMove(hooks []trigger.Hook, card *tracker.Card, to *tracker.Column, namesPulls bool) *trigger.Hook {
	hook := Hook(hooks, card)
	if hook == nil || to == nil {
		return nil
	}
	pull := writestate.PullOf(card.Snapshot(), namesPulls)
	if pull != nil {
		pull.Merged = false // the card has yet to learn of the merge's close, which the look before closing finds
	}
	byWorkflow := pull == nil && hook.Project != "" && to.Terminal
	if byWorkflow || writestate.Closes(hook, pull, to) {
		return hook
	}
	return nil
}

// ByLock returns the connection that would lock a card's issue; nil if none would, or the issue is locked. card may be nil.
func ByLock(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	if card == nil || card.External == nil || card.Upstream.Facts[lockField].Value != "" {
		return nil
	}
	found := writestate.HookFor(hooks, card.Snapshot(), (*trigger.Hook).HasToken)
	if found == nil || !writestate.HasLocks(found) {
		return nil
	}
	return found
}
