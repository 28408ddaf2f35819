package trigger

// Job is what a row does. It is derived from the stored fields, and is finer than the stored EffectKind.
type Job int

const (
	// JobUnknown is the job of a row whose kind only a newer version knows (R2, unknown kinds).
	JobUnknown Job = iota
	// JobLaunch launches a bot.
	JobLaunch
	// JobPromotion writes a bot onto a card. A row does not store its subscription's Mode, so a launch
	// also has this job while it is checked for outsiders in LanePromotions (Effect.Screening).
	JobPromotion
	// JobDo applies a subscription's `do`.
	JobDo
	// JobThen applies an action of `then`. The row has a Cue and a LaunchID.
	JobThen
	// JobProjection copies a card's column to another board.
	JobProjection
	// JobWriteBack writes an event's changes to the card's tracker.
	JobWriteBack
	// JobProgress posts the status of the launch in LaunchID to the card's tracker.
	JobProgress
	// JobLookUp applies a webhook that needs a call to its tracker.
	JobLookUp
	// JobEvent matches an event again: a poison event, or a custom event that waits for its card.
	JobEvent
)

// Job returns what the row does. Every View has the fields that it reads.
func (e *Effect) Job() Job {
	switch e.Kind {
	case KindLaunch, "":
		if e.Lane == LanePromotions || e.Outcome == OutcomePromoted || e.Outcome == OutcomeAlreadyPromoted {
			return JobPromotion
		}
		return JobLaunch
	case KindAction:
		if e.Cue != nil {
			return JobThen
		}
		return JobDo
	case KindProjection:
		switch {
		case e.HookID == "":
			return JobProjection
		case e.Event.Kind == KindDelivery:
			return JobLookUp
		case e.LaunchID != "":
			return JobProgress
		}
		return JobWriteBack
	case KindEvent:
		return JobEvent
	}
	return JobUnknown
}

// ForBot reports whether the job is a launch or a promotion.
func (j Job) ForBot() bool { return j == JobLaunch || j == JobPromotion }

// IsAction reports whether the job applies a CardAction.
func (j Job) IsAction() bool { return j == JobDo || j == JobThen }

// ForHook reports whether the job calls the tracker of the row's hook (Outward).
func (j Job) ForHook() bool { return j == JobWriteBack || j == JobProgress || j == JobLookUp }

// IsThen reports whether the row's Job is JobThen. It needs only the row's id.
func (e *Effect) IsThen() bool { return ThenLaunchID(e.ID) != "" }

// IsDelivery reports whether the row's Job is JobLookUp. It needs only the row's hook and its event's kind.
func (e *Effect) IsDelivery() bool { return e.HookID != "" && e.Event.Kind == KindDelivery }
