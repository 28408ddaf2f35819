package trigger

import "cmp"

// NeedsRetry reports whether the row has failed, and no later run has made that good.
func (e *Effect) NeedsRetry() bool { return e.State == StateFailed && e.MadeGoodBy == "" }

// MakesGood reports whether the row's run has succeeded, and started after a failed launch of the same
// subscription. Both rows must be of one card.
func (e *Effect) MakesGood(failed *Effect) bool {
	if e.Outcome != OutcomeSucceeded || !failed.NeedsRetry() || !failed.Job().ForBot() || e.SubscriptionID != failed.SubscriptionID {
		return false
	}
	requested := failed.CreatedAt
	if n := len(failed.History); n > 0 {
		requested = failed.History[n-1].At
	}
	return cmp.Or(e.AcceptedAt().Compare(cmp.Or(failed.AcceptedAt(), requested)), cmp.Compare(e.ID, failed.ID)) > 0
}
