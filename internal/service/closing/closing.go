// Package closing says whether a move closes an issue, and whether the issue has had its warning. It does no I/O.
package closing

import (
	"github.com/triggerd/triggerd/internal/service/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The stored names of two fields in tracker.Upstream.
const (
	stateField = "state"
	labelField = "label"
)

// IsOpenIssue reports whether a card follows an issue that was open when triggerd last heard of it. card may be nil.
func IsOpenIssue(card *tracker.Card) bool {
	if card == nil || card.External == nil || card.External.PullRequest {
		return false
	}
	return card.Upstream.Facts[stateField].Value == ""
}

// Hook returns the connection that would close a card's issue; nil if none would, or the issue is closed.
func Hook(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	if !IsOpenIssue(card) {
		return nil
	}
	found := writestate.HookFor(hooks, card.Snapshot(), (*trigger.Hook).HasToken)
	if found == nil || found.Writes.Moves == trigger.Off {
		return nil
	}
	return found
}

// Closes reports whether a move to a column closes an open issue. column may be nil. Each terminal status does so on
// Linear, and may do so through the workflow of a GitHub project.
func Closes(hook *trigger.Hook, column *tracker.Column) bool {
	if column == nil {
		return false
	}
	statusCloses := hook.Provider == "linear" || hook.Project != ""
	return column.ID == hook.Columns.Closed || column.ID == hook.Columns.NotPlanned || (statusCloses && column.Terminal)
}
