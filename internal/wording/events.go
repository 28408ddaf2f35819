package wording

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Change has the texts of one kind of change to a card. They may contain {from}, {to}, {added},
// {removed}, {notice} and {result}.
type Change struct {
	// Card follows the card's name, and Actor the name of who made the change.
	Card, Actor string
}

// ChangeOf returns the texts of an event. from is the column that the card has left; "" if that is unknown.
func ChangeOf(kind tracker.Kind, from string) Change {
	if kind == tracker.KindMoved && from == "" {
		return Change{"moved to {to}", "moved it to {to}"}
	}
	return Changes[kind]
}

// Changes has the texts of each kind of event about a card.
var Changes = map[tracker.Kind]Change{
	tracker.KindCreated:         {"was created in {to}", "created it in {to}"},
	tracker.KindMoved:           {"moved from {from} to {to}", "moved it from {from} to {to}"},
	tracker.KindLabeled:         {"got the label {added}", "added {added}"},
	tracker.KindUnlabeled:       {"lost the label {removed}", "removed {removed}"},
	tracker.KindAssigned:        {"was assigned to {added}", "assigned it to {added}"},
	tracker.KindUnassigned:      {"is no longer assigned to {removed}", "unassigned {removed}"},
	tracker.KindEdited:          {"was edited", "edited the description"},
	tracker.KindCommented:       {"has a new comment", "commented"},
	tracker.KindDeleted:         {"was deleted", "deleted it"},
	tracker.KindReordered:       {"was reordered in its column", "moved it within its column"},
	tracker.KindPromoted:        {"was assigned to a bot", "assigned a bot to it"},
	tracker.KindBlockersChanged: {"got other blockers", "changed its blockers"},
	trigger.KindTimerStarted:    {"already matched a new trigger", "started counting, because the card already matched a new trigger"},
	tracker.KindLinksChanged:    {"got other links", "changed its links"},
	tracker.KindMerged:          {"had its pull request merged", "merged its pull request"},
	tracker.KindReview:          {Card: "was reviewed: {result}"},
	tracker.KindCheckRun:        {Card: "got a result of {notice}: {result}"},
	tracker.KindWorkflowRun:     {Card: "got a result of {notice}: {result}"},
}
