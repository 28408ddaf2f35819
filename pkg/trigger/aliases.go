package trigger

// IsThen reports whether the row's Job is JobThen. It needs only the row's id.
func (e *Effect) IsThen() bool { return ThenLaunchID(e.ID) != "" }

// IsDelivery reports whether the row's Job is JobLookUp. It needs only the row's hook and its event's kind.
func (e *Effect) IsDelivery() bool { return e.HookID != "" && e.Event.Kind == KindDelivery }
