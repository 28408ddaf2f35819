package tracker

import "time"

// factsMax is how many facts are stored for an issue.
const factsMax = 512

// Upstream mirrors the issue on GitHub that a card stands for, as far as deliveries
// have reported it. The card itself can differ, because people and triggers change it
// here. Only a change of the mirror changes the card (ADR 20). Only package mirror
// writes it.
type Upstream struct {
	// Seen is the time of the newest snapshot.
	Seen time.Time `json:"seen,omitempty,omitzero"`
	// Floor is the time at which all fields without a Fact were known to be empty.
	Floor time.Time `json:"floor,omitempty,omitzero"`
	// Since is when an earlier card of the issue was deleted. No event reports what happened before that.
	Since time.Time `json:"since,omitempty,omitzero"`
	// Facts has the last known change of each field, by the field's key.
	Facts map[string]Fact `json:"facts,omitempty"`
	// Sent has the latest changes that triggerd has written to GitHub, oldest first.
	Sent []Sent `json:"sent,omitempty"`
	// Confirmed is also updated by each write of the card.
	Confirmed Confirmed `json:"confirmed,omitempty,omitzero"`
	// UnexplainedAt is the latest update of the issue that has counted as activity because nothing explained it.
	UnexplainedAt time.Time `json:"unexplained_at,omitempty,omitzero"`
	// NotPlanned is set while the issue is closed as not planned, if its connection had no column for that.
	NotPlanned bool `json:"not_planned,omitempty"`
	// EarlyEdits are the latest edits of comments that the card lacks so far. Their Account is the editor's.
	EarlyEdits []Comment `json:"early_edits,omitempty"`
}

// Sent is a change that triggerd writes to the issue on GitHub. It began on the card, so what GitHub
// reports of it changes the mirror only (ADR 21).
type Sent struct {
	Field string `json:"field"` // "label", or the key of the Fact
	Value string `json:"value,omitempty"`
	Off   bool   `json:"off,omitempty"` // the label is taken off
	Row   string `json:"row"`           // who writes it
	// GitHub made the change between At and Until. Until is zero as long as it is not known to have
	// made it.
	At    time.Time `json:"at"`
	Until time.Time `json:"until,omitempty,omitzero"`
	// Waits says that the request was not sent yet: others have their turn first.
	Waits bool `json:"waits,omitempty"`
	// NotPlanned says that the issue is closed as not planned. Value is "closed", which older versions recognize.
	NotPlanned bool `json:"not_planned,omitempty"`
}

// OwnWrite is the Delivery of what triggerd has written itself.
const OwnWrite = "triggerd"

// Fact is the last known change of one field of an issue.
type Fact struct {
	Value string    `json:"value,omitempty"` // empty if the label or assignee was removed
	At    time.Time `json:"at,omitempty,omitzero"`
	// Delivery is the id of the delivery whose action reported the change. It is empty if a
	// snapshot or the history did, and OwnWrite if GitHub's answer to a request did.
	Delivery string `json:"delivery,omitempty"`
	// Seq is the id of the latest entry about the field in the history, if those ids increase.
	Seq int64 `json:"seq,omitempty"`
	// Quiet says that the card has the value, but no event has reported it.
	Quiet bool `json:"quiet,omitempty"`
	// FormerName is the name that a label or an assignee had before it was last renamed.
	FormerName string `json:"former_name,omitempty"`
	// Told is the latest status that an event has reported, and ToldAt the time of that change. They stay when
	// the item leaves the project, because an item that is restored has its old status.
	// For a planning field that the card has learned late, changes up to ToldAt are no news.
	// For a label, an assignee, the state and the lock, ToldAt keeps the time of the change once a snapshot has raised At.
	Told   string    `json:"told,omitempty"`
	ToldAt time.Time `json:"told_at,omitempty,omitzero"`
}

func (u *Upstream) validate() error {
	if len(u.Facts) > factsMax {
		return Fieldf("labels", "must have at most %d changes within a second", factsMax)
	}
	for _, f := range u.Facts {
		if len(f.Value) > LabelMaxBytes {
			return Fieldf("labels, assignees", "must each have at most %d bytes", LabelMaxBytes)
		}
	}
	return nil
}
