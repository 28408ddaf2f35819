package trigger

// MayFollowUp reports whether the row can be a FollowUp: it launches a bot for a card, has no order, and is no feed's.
func (e *Effect) MayFollowUp() bool {
	return !e.Feed && e.Job().ForBot() && e.CardID != "" && e.OrderKey == ""
}

// ReportsRun reports whether the event is about a bot's run.
func (e *Event) ReportsRun() bool {
	switch e.Kind {
	case KindRunSucceeded, KindRunFailed, KindRunLost, KindRunNeedsInput:
		return true
	}
	return false
}

// FollowsRun reports whether a run has caused the event: it reports the run, or a change by the run or its `then`.
func (e *Event) FollowsRun() bool {
	return e.ReportsRun() || e.ByRun != "" || (e.Action != nil && e.Action.Launch != "" && !e.IsUndo())
}
