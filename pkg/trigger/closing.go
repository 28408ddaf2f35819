package trigger

import "time"

// KnownAnswer is what the check before closing an issue has last found of answers to the warning.
type KnownAnswer struct {
	// At is the tracker's time of the latest answer. A release excuses no later one.
	At time.Time `json:"at,omitempty,omitzero"`
	// FoundAt is the database's time of the check.
	FoundAt time.Time `json:"found_at,omitempty,omitzero"`
	// ClearedBy is the id of a subscription that would remove the warning's label.
	ClearedBy string `json:"cleared_by,omitempty"`
	// NeedsApproval is set if that subscription would hold its action for a person.
	NeedsApproval bool `json:"needs_approval,omitempty"`
}

// KnownAnswerStep stores a claimed row's KnownAnswer.
func KnownAnswerStep(known KnownAnswer) Step { return SetField("known_answer", known, StateClaimed) }
