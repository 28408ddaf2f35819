package trigger

import "github.com/triggerd/triggerd/internal/model/waitcause"

// Outcome says how a done row ended.
type Outcome string

// The outcomes that this version gives.
const (
	// OutcomeLaunched: the bot accepted, and did not say how its run ended.
	OutcomeLaunched Outcome = "launched"
	// OutcomeSucceeded and OutcomeStopped: the bot reported the end of its run.
	OutcomeSucceeded Outcome = "succeeded"
	OutcomeStopped   Outcome = "stopped"
	// OutcomePromoted: the bot was written onto the card.
	OutcomePromoted Outcome = "promoted"
	// OutcomeAlreadyPromoted: the card had the bot already, so it was not moved to Promotion.ToColumn.
	OutcomeAlreadyPromoted Outcome = "already_promoted"
	// OutcomeApplied: the action was applied. OutcomeMoveSkipped: all of it but its move
	// (Effect.Skipped).
	OutcomeApplied     Outcome = "applied"
	OutcomeMoveSkipped Outcome = "move_skipped"
	// OutcomeUnchanged: the action ran, and had nothing to change.
	OutcomeUnchanged Outcome = "unchanged"
	// OutcomeCardExists: the action created no card, because an unfinished one has the link that its event names.
	OutcomeCardExists Outcome = "card_exists"
	// OutcomeSuperseded: a later action of the same launch, or a later promotion, came first.
	OutcomeSuperseded Outcome = "superseded"
	// OutcomeProjected: the other board shows the column of this event or a later one.
	OutcomeProjected Outcome = "projected"
	// OutcomeWritten: it was written to where the card comes from. OutcomeUpToDate: there was
	// nothing to write.
	OutcomeWritten  Outcome = "written"
	OutcomeUpToDate Outcome = "up_to_date"
	// OutcomeBoardOnly: the connection does not write the change. OutcomePartlyWritten: it has written only a part.
	OutcomeBoardOnly     Outcome = "board_only"
	OutcomePartlyWritten Outcome = "partly_written"
	// OutcomeHookChanged: the hook was deleted, or no longer writes there.
	OutcomeHookChanged Outcome = "hook_changed"
	// OutcomeNoComments: GitHub takes no comments there, because the issue is locked or its author has
	// blocked the account.
	OutcomeNoComments Outcome = "no_comments"
	// OutcomeLookedUp: a webhook that needed a look-up was applied.
	OutcomeLookedUp Outcome = "looked_up"
	// OutcomeMatched: a poison event was replayed, or an event has waited for its card, and its rows were written.
	OutcomeMatched Outcome = "matched"
	// OutcomeOneShotSpent: another row took the one-shot label.
	OutcomeOneShotSpent Outcome = "one_shot_spent"
	// OutcomeLabelTakenOff: a person took the one-shot label off before the launch.
	OutcomeLabelTakenOff        Outcome = "label_taken_off"
	OutcomeSubscriptionGone     Outcome = "subscription_gone"
	OutcomeSubscriptionDisabled Outcome = "subscription_disabled"
	OutcomeNoLongerMatches      Outcome = "no_longer_matches"
	OutcomeCardGone             Outcome = "card_gone"
	OutcomeBotGone              Outcome = "bot_gone"
	OutcomeLoopCut              Outcome = "loop_cut"
	// OutcomeOutsiderIgnored: an outsider caused the event, and the subscription ignores outsiders.
	OutcomeOutsiderIgnored Outcome = "outsider_ignored"
	// OutcomeLaunchedSince: the row was held for an outsider, and a later row has taken its place.
	OutcomeLaunchedSince Outcome = "launched_since"
	// OutcomeAnswered: the comment answered a question of this bot, so it starts no second run.
	OutcomeAnswered Outcome = "answered"
)

// Outcomes lists them.
func Outcomes() []Outcome {
	return []Outcome{
		OutcomeLaunched, OutcomeSucceeded, OutcomeStopped, OutcomePromoted, OutcomeProjected, OutcomeWritten, OutcomeUpToDate, OutcomeHookChanged, OutcomeNoComments, OutcomeMatched, OutcomeOneShotSpent, OutcomeLabelTakenOff,
		OutcomeSubscriptionGone, OutcomeSubscriptionDisabled, OutcomeNoLongerMatches, OutcomeCardGone, OutcomeBotGone, OutcomeLoopCut, OutcomeOutsiderIgnored, OutcomeAnswered,
		OutcomeAlreadyPromoted, OutcomeApplied, OutcomeMoveSkipped, OutcomeUnchanged, OutcomeSuperseded, OutcomeCardLeft, OutcomeLaunchedSince, OutcomeLookedUp, OutcomeCardExists,
		OutcomeOutdated, OutcomePullEnded, OutcomeReceived, OutcomeOtherPull, OutcomeBoardOnly, OutcomePartlyWritten,
	}
}

// Launched reports whether the bot was launched, or written onto the card.
func (o Outcome) Launched() bool {
	return o == OutcomeLaunched || o == OutcomeSucceeded || o == OutcomeStopped || o == OutcomePromoted
}

// Applied reports whether the row's action was applied, with or without its move.
func (o Outcome) Applied() bool {
	return o == OutcomeApplied || o == OutcomeMoveSkipped || o == OutcomeUnchanged
}

// Reason says why a failed row failed, or what a held row waits for.
type Reason string

// The reasons that this version gives.
const (
	ReasonExhausted      Reason = "exhausted"
	ReasonPermanent      Reason = "permanent"
	ReasonLeaseExhausted Reason = "lease_exhausted"
	ReasonPoison         Reason = "poison"
	// ReasonRunFailed and ReasonRunLost: the bot accepted the launch. Then it reported a failure,
	// or nothing for too long.
	ReasonRunFailed Reason = "run_failed"
	ReasonRunLost   Reason = "run_lost"

	// ReasonPaused and ReasonStorm: the subscription was paused, by an operator or by
	// the storm guard. A resume releases the rows.
	ReasonPaused Reason = "paused"
	ReasonStorm  Reason = "storm"
	// ReasonDisabled and ReasonDeleted: the row is owed (Effect.Owed), but its
	// subscription was disabled or deleted. An operator releases or discards it.
	ReasonDisabled Reason = "disabled"
	ReasonDeleted  Reason = "deleted"
	// ReasonChanged: the same, but the subscription or the card was changed, and the event
	// no longer matches.
	ReasonChanged Reason = "changed"
	// ReasonApproval: the subscription asks a person before each launch.
	ReasonApproval Reason = "approval"
	// ReasonCardLimit: the subscription has launched for the card too often (W13, limits).
	ReasonCardLimit Reason = "card_limit"
	// ReasonOutsider: an outsider caused the event. ReasonOutsiderEdit: an outsider edited the card's
	// title or body after the decision to launch (W15, outsiders).
	ReasonOutsider     Reason = "outsider"
	ReasonOutsiderEdit Reason = "outsider_edit"
)

// FailureReasons lists the reasons of failed rows.
func FailureReasons() []Reason {
	return []Reason{ReasonExhausted, ReasonPermanent, ReasonLeaseExhausted, ReasonPoison, ReasonRunFailed, ReasonRunLost}
}

// ofRun reports whether a row with this reason failed after its bot had accepted the launch.
func (r Reason) ofRun() bool { return r == ReasonRunFailed || r == ReasonRunLost }

// AsksPerson reports whether rows that are held for this reason ask a person: may the bot be
// launched? An event tells of them (KindEffectHeld).
func (r Reason) AsksPerson() bool { return waitcause.Of(r).EndedBy == waitcause.ByApproval }

// PauseReasons lists the reasons of held rows that a resume releases.
func PauseReasons() []Reason { return []Reason{ReasonPaused, ReasonStorm} }
