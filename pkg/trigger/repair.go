package trigger

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"time"
)

// This file has what becomes of a row after an edit of its subscription or its bot (W37, a repair loses nothing).

// The reasons of a held launch that can't be sent as it is. If its subscription names another bot, a release reruns
// the launch there.
const (
	// ReasonBotDeleted: the launch's bot was deleted.
	ReasonBotDeleted Reason = "bot_deleted"
	// ReasonNoBody: the launch has no stored body, and its subscription was deleted or names another bot.
	ReasonNoBody Reason = "no_body"
)

// Owed reports whether an edit holds the row instead of ending it: the row has consumed a label, or a person has
// asked for a run that has not started.
func (e *Effect) Owed() bool { return e.ConsumeMarked || e.requested() }

func (e *Effect) requested() bool {
	if len(e.History) == 0 || e.Job() == JobThen || !e.LatestRun().StartedAt.IsZero() {
		return false
	}
	latest := e.History[len(e.History)-1].Action
	return latest != ActionDiscard && latest != ActionConfirm
}

// outlastsHandover reports whether the row is a launch that had begun when a policy dropped the subscription. The
// handover can't hold a request that is under way, or a run that continues later (A6, policies).
func (e *Effect) outlastsHandover(s *Subscription) bool {
	begun := e.ArgsDigest != "" || !e.Unsent()
	return s.dropped() && begun && e.Job().ForBot() && e.LatestRun().StartedAt.IsZero()
}

// Destination decides which bot gets a row that Fate lets pass. follows is set if the row has to take RedirectStep
// first. The row must have its bodies. s and bot, which is the row's present one, are nil if they were deleted.
func (e *Effect) Destination(s *Subscription, bot *Bot) (fate Fate, follows bool) {
	otherBot := e.namesOtherBot(s)
	// A new body would have args that nobody has saved for this bot.
	needsStoredBody := s == nil || otherBot
	lostAction := s != nil && s.Do == nil && e.Job() == JobDo
	mayRepeat := otherBot && e.Feed && s.Feed // an application applies a feed's launch any number of times
	switch {
	case lostAction && e.Owed():
		return Fate{State: StateHeld, Reason: ReasonChanged}, false
	case lostAction:
		return Fate{State: StateDone, Outcome: OutcomeNoLongerMatches}, false
	case mayRepeat, otherBot && e.clearlyUnsent(bot):
		return Fate{State: StatePending}, true
	case bot == nil && (otherBot || e.requested()):
		return Fate{State: StateHeld, Reason: ReasonBotDeleted}, false
	case bot == nil:
		return Fate{State: StateDone, Outcome: OutcomeBotGone}, false
	case needsStoredBody && !e.hasBody():
		return Fate{State: StateHeld, Reason: ReasonNoBody}, false
	}
	return Fate{State: StatePending}, false
}

func (e *Effect) namesOtherBot(s *Subscription) bool {
	return s != nil && e.Job().ForBot() && s.BotID != e.BotID
}

// hasBody reports whether the next attempt repeats a stored request or promotion.
func (e *Effect) hasBody() bool {
	planned := e.ConsumeMarked && e.Plan != nil
	return e.Job().ForBot() && (planned || e.Rendered != "")
}

// clearlyUnsent reports whether no request of this generation was made, or each got no connection, a 4xx or a 503.
// bot is nil if it was deleted.
func (e *Effect) clearlyUnsent(bot *Bot) bool {
	switch {
	case !e.Unsent():
		return false
	case !e.hasBody():
		return true
	case e.ArgsDigest == "": // early versions don't record an unclear response
		return false
	case e.Continues(), e.wasUnconfirmed():
		return false
	case bot != nil && bot.Kind == BotPull: // its body is stored when it is fetched
		return false
	case len(e.Errors) == 0: // the bot was busy, or the deleted bot has fetched the launch
		return bot != nil
	}
	return e.Errors[len(e.Errors)-1].Status/100 != 2
}

// wasUnconfirmed reports whether a person has sent this generation again after an unknown result.
func (e *Effect) wasUnconfirmed() bool {
	for _, h := range slices.Backward(e.History) {
		if h.Action == ActionForce || h.Action == ActionRerun {
			return h.Action == ActionForce
		}
	}
	return false
}

// RedirectStep gives the row its subscription's present bot or action, and removes what was built for the former bot.
// A row that has made a request gets a new generation. The row keeps its state and its consumed labels.
func (e *Effect) RedirectStep(s *Subscription, at time.Time) Step {
	generation := e.Generation
	if e.hasBody() || !e.Unsent() {
		generation++
	}
	set := unattempted(generation, e.FollowUp)
	delete(set, "left")
	maps.Copy(set, map[string]any{
		"bot_id": s.BotID, "subscription_revision": s.Revision, "updated_at": e.nextUpdate(at),
		"plan": (*LaunchPlan)(nil), "url_values": URLValues(nil), "replay": ReplayClass(""),
	})
	switch {
	case s.Do != nil:
		set["kind"] = KindAction
		set["lane"] = LaneActions
	case s.Mode == ModePromote, e.Lane == LanePromotions:
		set["lane"] = LanePromotions
	default:
		set["lane"] = LaneBot(s.BotID)
	}
	if e.State == StateClaimed {
		set["attempts"] = 1 // the claim is handed back
	}
	if e.awaitsRetry() {
		set["not_before"] = at
	}
	return Step{From: []State{e.State}, Set: set}
}

// awaitsRetry reports whether the row's time is from its bot's failure or Retry-After, and not from a person's decision.
func (e *Effect) awaitsRetry() bool {
	n := len(e.History)
	triedSince := n == 0 || e.ClaimedAt.After(e.History[n-1].At)
	wasBusy := e.hasBody() && triedSince
	return e.State == StatePending && (wasBusy || !e.FailingSince.IsZero())
}

// RepairStep completes the step with which a person queues the row again. s and bot are as for Destination.
func (e *Effect) RepairStep(decided Step, s *Subscription, bot *Bot) Step {
	step := Step{From: decided.From, Set: maps.Clone(decided.Set)}
	switch rerun := step.Apply(*e).Generation > e.Generation; {
	case !rerun:
	case s == nil: // no other body can be built
		delete(step.Set, "rendered")
	case e.ConsumeMarked && (e.namesOtherBot(s) || e.Corrected(s, bot) || e.takenOver(s, bot)):
		step.Set["plan"] = (*LaunchPlan)(nil)
	}
	next := step.Apply(*e)
	fate, follows := next.Destination(s, bot)
	stuckAsBefore := e.State == StateHeld && fate.Reason == e.Reason
	reruns := stuckAsBefore && e.namesOtherBot(s)
	if reruns || (follows && !next.MayWriteCard()) {
		maps.Copy(step.Set, next.RedirectStep(s, next.UpdatedAt).Set)
	}
	return step
}

// MayWriteCard reports whether an earlier attempt's write to the card may have been applied, or may still be,
// although the row doesn't record it (W7, one-shot labels).
func (e *Effect) MayWriteCard() bool { return e.Plan != nil && !e.ConsumeMarked }

// Held returns a step that also holds the row.
func (s Step) Held(reason Reason) Step {
	s.Set = maps.Clone(s.Set)
	s.Set["state"] = StateHeld
	s.Set["reason"] = reason
	return s
}

// SetTemplate sets TemplateDigest for a body that is being built.
func (e *Effect) SetTemplate(s *Subscription, bot *Bot) { e.TemplateDigest = templateDigest(s, bot) }

func templateDigest(s *Subscription, bot *Bot) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", bot.Body, s.Args, s.Vars)) // fmt sorts the keys
	return hex.EncodeToString(sum[:8])
}

// Corrected reports whether the row is a rejected launch whose bot's template or whose subscription's args have
// changed since. A retry would repeat the rejected body, so views offer the rerun first. The row needs the fields of
// ViewSummary. s and bot may be nil.
func (e *Effect) Corrected(s *Subscription, bot *Bot) bool {
	if s == nil || bot == nil || e.namesOtherBot(s) || !e.rejected() {
		return false
	}
	if e.TemplateDigest != "" {
		return e.TemplateDigest != templateDigest(s, bot)
	}
	// Versions before 0.10.0 store no digest, so any later edit counts.
	firstError := e.Errors[0].At
	botEdited := bot.Body != "" && bot.UpdatedAt.After(firstError)
	argsEdited := len(s.Args) > 0 && s.ChangedAt.After(firstError)
	return botEdited || argsEdited
}

// rejected reports whether the launch has failed, and its bot has rejected the latest request.
func (e *Effect) rejected() bool {
	if e.Job() != JobLaunch || !e.NeedsRetry() || e.RunFailed() || len(e.Errors) == 0 {
		return false
	}
	status := e.Errors[len(e.Errors)-1].Status
	return status/100 == 4 || (status != 0 && e.Unsent())
}

// WithDigests makes the step also store the row's ArgsDigest and TemplateDigest, unless they are empty.
func (s Step) WithDigests(row *Effect) Step {
	return s.WithArgsDigest(row.ArgsDigest).withTemplateDigest(row.TemplateDigest)
}

func (s Step) withTemplateDigest(digest string) Step {
	if digest != "" {
		s.Set["template_digest"] = digest
	}
	return s
}
