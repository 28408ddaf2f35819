// Package window has all time windows with which triggerd guesses what a tracker does not say. Each one is wrong for
// some issue. Don't add another: ask the tracker, as internal/provider/inbound/doubt.go does.
package window

import "time"

// Two reports may be about the same change.
const (
	// Skew is how much a tracker's times for one change usually differ: that of the webhook, that in the issue's
	// history, and that in the response to a request. The pieces of one edit are as far apart.
	Skew = 2 * time.Second
	// Late is how much later than its change a report can be dated. Half a minute has been observed on GitHub.
	Late = time.Minute
	// ByHand is how long a person may take to set several labels or assignees, which are then one edit for card.activity.
	ByHand = 15 * time.Second
)

// An issue may be new.
const (
	// NewFor is how long after its creation an issue without a card counts as new, because the webhook of the
	// creation may be lost.
	NewFor = 10 * time.Minute
	// Form is how long after an issue's creation the tracker may set the labels and assignees of its form.
	Form = time.Minute
	// Workflow is how long GitHub's own workflow may take to give an issue its first status on a project.
	Workflow = 5 * time.Second
)

// A report may be about triggerd's own write.
const (
	// Request is how long a request without a response may still take effect.
	Request = time.Minute
	// WriteWait is more than a write waits for its next attempt. An older note of a waiting write was abandoned.
	WriteWait = 2 * time.Hour
)

// A tracker's lists lag behind its changes.
const (
	// GitHubOverlap is how much earlier than the last poll ended the next one begins, because GitHub's clock and
	// the database's differ.
	GitHubOverlap = time.Minute
	// LinearOverlap and GiteaOverlap cover changes that become visible later than their time says.
	LinearOverlap = 30 * time.Second
	GiteaOverlap  = 10 * time.Second
	// ClockError is how far a new cursor, or one of an earlier release, may be ahead of the tracker's clock.
	ClockError = 2 * time.Hour
	// Webhook is the longest time for which a catch-up leaves a change to its webhook, which has the payload.
	Webhook = time.Minute
	// History replaces Webhook in GitHub's frequent polls, which await only the entry that says who made a change.
	History = 4 * time.Second
	// ProjectList is how long after its addition an item may be missing from the list of a GitHub project.
	ProjectList = 5 * time.Minute
	// GiteaUpdate is how long Gitea may update a comment or a merged pull request by itself, which is no edit.
	GiteaUpdate = 5 * time.Second
	// Oldest is how old a missed change may be and still fire. The log keeps events for as long, so it is known
	// which cards were deleted since.
	Oldest = 7 * 24 * time.Hour
)

// An action may not know enough yet.
const (
	// Pieces is how long a state trigger's action waits for the rest of an edit. A tracker reports the swap of two
	// labels as two changes, and the state between them was never meant.
	Pieces = 3 * time.Second
	// Opposed is how far in the future an earlier action may be due, and still delay a later one that opposes it.
	// That covers the retries of its look-up.
	Opposed = 90 * time.Second
	// PollWait is the longest time from a late poll to the next check of an idle timer that waits for the poll.
	PollWait = 30 * time.Second
)
