package tracker

// Confirmed has the fields of a card whose latest local change the tracker has confirmed. Those can't differ from the
// issue on purpose. Each has the value that was written, or the tracker's value that the card has taken since.
type Confirmed struct {
	// Rev is the card's Rev up to which this was kept. After a write by an earlier version, nothing is confirmed.
	Rev     int64            `json:"rev,omitempty"`
	Entries []ConfirmedEntry `json:"entries,omitempty"`
	Move    ConfirmedMove    `json:"move,omitempty,omitzero"`
}

// ConfirmedEntry is a label or an assignee that a card has, or with Off lacks.
type ConfirmedEntry struct {
	Name     string `json:"name"`
	Assignee bool   `json:"assignee,omitempty"`
	Off      bool   `json:"off,omitempty"`
}

// ConfirmedMove is a card's column, with the state and status that stand for it.
type ConfirmedMove struct {
	Column string `json:"column,omitempty"`
	State  string `json:"state,omitempty"`
	// Status is a value of the Fact with the key StatusKey.
	Status    string `json:"status,omitempty"`
	StatusKey string `json:"status_key,omitempty"`
}
