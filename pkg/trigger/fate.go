package trigger

// Fate says what happens to a row before it launches: its new state, and why.
type Fate struct {
	// State is pending if the row may launch, otherwise held, discarded or done.
	State State
	// Reason says what a held row waits for.
	Reason Reason
	// Outcome says how a done row ended.
	Outcome Outcome
}

// Fate returns what happens to the row, given its subscription as it is now, or nil
// if that was deleted. The tail asks when it writes the row, the worker before each
// attempt, and a resume for each held row. So if a replica with old data wrote the
// row, the next component to look corrects it.
//
// A row that has spent a one-shot label is held where another row would end: the
// label is gone, so nothing else would launch for it (W7, one-shot labels).
func (e *Effect) Fate(s *Subscription) Fate {
	spent := e.ConsumeMarked
	switch {
	case s == nil && !spent:
		return Fate{State: StateDone, Outcome: OutcomeSubscriptionGone}
	case e.Job() == JobThen: // its launch has passed these checks
		return Fate{State: StatePending}
	case s != nil && s.discards(e):
		return Fate{State: StateDiscarded}
	case e.LaunchAnyway:
		return Fate{State: StatePending}
	case s == nil:
		return Fate{State: StateHeld, Reason: ReasonDeleted}
	case s.Disabled && spent:
		return Fate{State: StateHeld, Reason: ReasonDisabled}
	case s.Disabled:
		return Fate{State: StateDone, Outcome: OutcomeSubscriptionDisabled}
	case s.Paused && s.PausedBy == StormGuard:
		return Fate{State: StateHeld, Reason: ReasonStorm}
	case s.Paused:
		return Fate{State: StateHeld, Reason: ReasonPaused}
	case s.Approve && !e.Screening(s):
		return Fate{State: StateHeld, Reason: ReasonApproval}
	}
	return Fate{State: StatePending}
}

// discards reports whether a discard of the whole subscription covers the row. It
// does not if an operator has decided about the row since.
func (s *Subscription) discards(e *Effect) bool {
	n := len(e.History)
	return s.Guard.DiscardTo > 0 && e.EventSeq <= s.Guard.DiscardTo && (n == 0 || !e.History[n-1].At.After(s.Guard.DiscardedAt))
}
