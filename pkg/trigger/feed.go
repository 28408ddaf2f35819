package trigger

// LaunchState is a keyed card in a feed's launch, from one read (W39, the feed). It omits no field, so that an
// application can store it as it is.
type LaunchState struct {
	Key string `json:"key"`
	// Version is that of the application's latest change that the card has.
	Version int64 `json:"version"`
	// Rev orders the states of one version.
	Rev       int64    `json:"rev"`
	Column    string   `json:"column"`
	Labels    []string `json:"labels"`
	Assignees []string `json:"assignees"`
	// Due is a date such as 2027-03-31, or empty.
	Due    string `json:"due"`
	Locked bool   `json:"locked"`
}

// ListedWithCard reports whether a query by EffectQuery.CardIDs returns the row. A feed has a row for each change,
// which would crowd the card's other rows out of a limited read.
func (e *Effect) ListedWithCard() bool { return !e.Feed || e.State == StateFailed }
