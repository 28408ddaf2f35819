package githubapi

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// A query has to name each type of event whose time and actor it wants. This file names all that change no field of an
// issue, except for these:
//
//   - mentions, subscriptions and references from elsewhere;
//   - a force-push, which has its own event;
//   - deployments, which follow a push, and would hide it;
//   - the events of projects, which a token may not see, and which triggerd's own writes cause.

// otherEvents has those types without their suffix.
var otherEvents = []struct {
	names     string
	onlyPulls bool
	// mark is the comment by which query omits the types for an older server.
	mark string
}{
	{names: "CommentDeleted Connected ConvertedToDiscussion Disconnected MarkedAsDuplicate Pinned Transferred UnmarkedAsDuplicate Unpinned UserBlocked"},
	{onlyPulls: true, names: `AutoMergeDisabled AutoMergeEnabled AutoRebaseEnabled AutoSquashEnabled BaseRefChanged ConvertToDraft HeadRefDeleted
		HeadRefRestored ReadyForReview ReviewDismissed ReviewRequestRemoved ReviewRequested`},
	{onlyPulls: true, names: "AutomaticBaseChangeFailed AutomaticBaseChangeSucceeded BaseRefDeleted BaseRefForcePushed"},
	{onlyPulls: true, names: "AddedToMergeQueue RemovedFromMergeQueue", mark: "# recent schema"},
	{names: "ParentIssueAdded ParentIssueRemoved SubIssueAdded SubIssueRemoved", mark: "# recent schema"},
	{names: "BlockedByAdded BlockedByRemoved BlockingAdded BlockingRemoved IssueCommentPinned IssueCommentUnpinned", mark: "# newest schema"},
	{onlyPulls: true, names: "AddedToStack RemovedFromStack", mark: "# newest schema"},
}

// withOtherEvents replaces the placeholders in a query for histories.
func withOtherEvents(query string) string {
	var ofIssues, ofPulls, fields strings.Builder
	for _, group := range otherEvents {
		for name := range strings.FieldsSeq(group.names) {
			fmt.Fprintf(&fields, "... on %sEvent { createdAt actor { ...who } } %s\n", name, group.mark)
			line := strings.ToUpper(strings.ReplaceAll(wordsOf(name), " ", "_")) + "_EVENT " + group.mark + "\n"
			ofPulls.WriteString(line)
			if !group.onlyPulls {
				ofIssues.WriteString(line)
			}
		}
	}
	return strings.NewReplacer("<issue events>", ofIssues.String(), "<pull events>", ofPulls.String(), "<event fields>", fields.String()).Replace(query)
}

// wordsOf returns "review requested" for ReviewRequested.
func wordsOf(name string) string {
	var words strings.Builder
	for i, r := range name {
		if i > 0 && unicode.IsUpper(r) {
			words.WriteByte(' ')
		}
		words.WriteRune(unicode.ToLower(r))
	}
	return words.String()
}

// other returns the entry as an event that changes no field of an issue.
func (p *Past) other(eventType string) *Past {
	out := &Past{Action: "touched", Value: wordsOf(strings.TrimSuffix(eventType, "Event")), By: p.By, At: p.At}
	switch eventType {
	case "BaseRefChangedEvent":
		out.Action = "retargeted"
	case "ConvertToDraftEvent", "ReadyForReviewEvent":
		out.Action = "drafted"
	case "AutomaticBaseChangeFailedEvent", "AutomaticBaseChangeSucceededEvent", "BaseRefDeletedEvent", "BaseRefForcePushedEvent":
		out.Automatic = true
	case "CommentDeletedEvent", "ConnectedEvent", "DisconnectedEvent", "BlockingAddedEvent", "BlockingRemovedEvent",
		"ParentIssueAddedEvent", "ParentIssueRemovedEvent", "ReviewRequestRemovedEvent":
		out.ByAnybody = true
	}
	return out
}

// IsOther reports whether the entry changes no field of an issue.
func (p *Past) IsOther() bool {
	return slices.Contains([]string{"touched", "retargeted", "drafted"}, p.Action)
}
