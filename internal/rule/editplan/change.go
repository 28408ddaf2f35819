package editplan

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Part is a part of a change. Its value names it in a sentence.
type Part string

// The parts of a change.
const (
	Move      Part = "the move"
	Labels    Part = "the change of labels"
	Assignees Part = "the change of assignees"
	Comment   Part = "the comment"
	Text      Part = "the new text"
	Due       Part = "the due date"
	Lock      Part = "the change of the lock"
	Blockers  Part = "the change of blockers"
	Deletion  Part = "the deletion"
)

// options has the option of a connection's writes for each part that can be written.
var options = map[Part]string{Move: "moves", Labels: "labels", Assignees: "assignees", Comment: "comments"}

// PartOf returns the part that a field of an action changes.
func PartOf(field actionfield.Field) Part {
	for part, option := range options {
		if field.Writes == option {
			return part
		}
	}
	return map[string]Part{history.Due: Due, history.Lock: Lock}[field.Sets]
}

// Change is a change that is made to an issue's card in triggerd.
type Change struct {
	Parts []Part
	// From and To are the columns of a Move. In a forecast, either may be unknown.
	From, To        string
	ByAction, ByRun bool
	// Pull is nil for an issue.
	Pull *Pull
}

// ChangeOf returns an event's change. It has no parts for a local card, or if the tracker has reported the event.
func ChangeOf(e *tracker.BoardEvent) (c Change) {
	before, after := e.Before, e.After
	if before == nil || after == nil {
		return c
	}
	if after.External == nil || e.Actor.Via != "" {
		return c
	}
	c = Change{From: before.ColumnID, To: after.ColumnID, Pull: PullOf(after, meansPull(e)), ByAction: e.Action != nil, ByRun: e.ByRun != ""}
	if e.Kind == tracker.KindDeleted {
		c.Parts = []Part{Deletion}
		return c
	}
	edited := e.Kind == tracker.KindEdited || slices.Contains(e.Contains, tracker.KindEdited)
	c.add(Move, e.Moved())
	c.add(Labels, !sameNames(before.Labels, after.Labels))
	c.add(Assignees, !slices.Equal(before.Assignees, after.Assignees))
	c.add(Comment, e.CommentID != "")
	c.add(Text, edited && !e.DueOnly)
	c.add(Due, before.Due != after.Due)
	c.add(Lock, e.ChangesLock())
	c.add(Blockers, !sameNames(before.BlockedBy, after.BlockedBy))
	return c
}

func (c *Change) add(part Part, changed bool) {
	if changed {
		c.Parts = append(c.Parts, part)
	}
}

func sameNames(a, b []string) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(name string) bool { return !tracker.ContainsFold(b, name) })
}

// WhyNeverWritten returns why a part of the change stays on the board with any configuration, or "".
func (c *Change) WhyNeverWritten(part Part) string {
	switch {
	case part == Text:
		return "triggerd writes no titles or descriptions to the tracker"
	case part == Due:
		return "triggerd writes no due dates to the tracker"
	case part == Blockers:
		return "triggerd writes no blockers to the tracker"
	case part == Deletion:
		return "triggerd deletes no issues"
	case part == Assignees && !c.ByAction:
		return "triggerd writes only the assignees that triggers change"
	case part == Comment && !c.ByAction && !c.ByRun:
		return "triggerd posts only the comments of triggers and runs"
	}
	return ""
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

// Noun returns "pull request", or "issue" if p is nil.
func (p *Pull) Noun() string {
	if p == nil {
		return "issue"
	}
	return "pull request"
}
