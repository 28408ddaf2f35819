package writestate

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// IsClosingColumn reports whether a column is the hook's for completed or for not planned issues.
func IsClosingColumn(hook *trigger.Hook, columnID string) bool {
	return columnID != "" && (columnID == hook.Columns.Closed || columnID == hook.Columns.NotPlanned)
}

// Pull has what decides whether a move closes or reopens a pull request.
type Pull struct {
	Merged bool
	// Meant is set if a person moves the card, or the action of a trigger whose on.cards includes pull requests.
	Meant bool
}

// PullOf returns the Pull of a card; nil if the card is no pull request.
func PullOf(card *tracker.Snapshot, meant bool) *Pull {
	if !card.External.IsPullRequest() {
		return nil
	}
	return &Pull{Merged: card.PullRequest.Merged, Meant: meant}
}

// meansPull returns Pull.Meant for a change that was made in triggerd. A script with a token acts for a person.
func meansPull(e *tracker.BoardEvent) bool {
	if e.Action != nil || e.ByRun != "" {
		return e.NamesPulls
	}
	return e.ByPerson() || len(e.Cause.Chain) == 0
}

// WhyStateStays returns why a hook neither closes nor reopens the pull request; "" if it does, or p is nil.
func (p *Pull) WhyStateStays(hook *trigger.Hook) string {
	switch {
	case p == nil:
	case p.Merged:
		return "the pull request is merged"
	case hook.Writes.ClosePullRequests != trigger.On:
		return "the connection " + hook.Name() + " has writes.close_pull_requests: off"
	case !p.Meant:
		return "only the action of a trigger with on.cards: pull_requests or all closes or reopens a pull request"
	}
	return ""
}

// Closes reports whether a hook closes an open issue or pull request whose card moves to a column. On Linear, each
// terminal status does so. pull is nil for an issue.
func Closes(hook *trigger.Hook, pull *Pull, to *tracker.Column) bool {
	byStatus := hook.Provider == "linear" && to.Terminal
	return pull.WhyStateStays(hook) == "" && (byStatus || IsClosingColumn(hook, to.ID))
}

// Reopens is the opposite of Closes. On a GitHub project, another status leaves a completed issue closed.
func Reopens(hook *trigger.Hook, pull *Pull, from, to *tracker.Column) bool {
	if to.Terminal || IsClosingColumn(hook, to.ID) {
		return false
	}
	if pull != nil {
		return pull.WhyStateStays(hook) == ""
	}
	return hook.Project == "" || from.ID == hook.Columns.NotPlanned
}
