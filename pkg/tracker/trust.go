package tracker

import "time"

// Trust says whether a person may start bots.
type Trust string

const (
	// Trusted people have triage or write access on the tracker.
	Trusted Trust = "trusted"
	// Outsider is a person who is known to lack that access.
	Outsider Trust = "outsider"
)

// Account is a person on an external tracker who may be an outsider. The zero value stands for
// anyone whose access is not in question: bots, users of the board, and people who did something
// that requires access.
type Account struct {
	Login  string `json:"login,omitempty"`
	HookID string `json:"hook_id,omitempty"`
	Repo   string `json:"repo,omitempty"`
	// Presumed is what the tracker reported together with the change. It applies if the tracker
	// can't be asked.
	Presumed Trust `json:"presumed,omitempty"`
	// ChoosesColumn is set if the tracker lets outsiders choose the column of an issue. Only the replicas of
	// 0.12.0 act on it.
	ChoosesColumn bool `json:"chooses_column,omitempty"`
}

// IsZero reports whether nobody's access is in question.
func (a Account) IsZero() bool { return a.Login == "" }

// TextEdit is the latest edit of a card's title or body by a possible outsider.
type TextEdit struct {
	// Rev is the card's revision that received the text. It is 0 if the card was created with it.
	Rev int64 `json:"rev,omitempty"`
	// At is when the edit was made, by the tracker's clock.
	At time.Time `json:"at,omitempty,omitzero"`
	// By is the latest editor other than Card.Author, on a tracker that lets outsiders edit others' issues.
	By Account `json:"by,omitempty,omitzero"`
	// Presumed is set if At began as the time of an update that the history does not explain. KnownAt is then
	// the time of the latest edit that the tracker has reported, if any.
	Presumed bool      `json:"-" bson:"presumed,omitempty"`
	KnownAt  time.Time `json:"-" bson:"known_at,omitempty"`
}

// Follows reports whether the edit was made after the event. The tracker's times decide, because
// changes can arrive out of order. If they are equal or unknown, the order of arrival does.
func (t TextEdit) Follows(e *BoardEvent) bool {
	if e.TrackerAt.IsZero() || t.At.IsZero() || t.At.Equal(e.TrackerAt) {
		return t.Rev > e.CardRev
	}
	return t.At.After(e.TrackerAt)
}
