package ops

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// verdictText names the first condition that did not hold.
func verdictText(v *match.Verdict) string {
	for _, c := range v.Conditions {
		if !c.Held {
			return fmt.Sprintf("%s: wanted %s, found %s.", c.Name, c.Wanted, c.Found)
		}
	}
	return "its conditions do not hold."
}

// logEntry tells the story of a row. sub may have changed since it made the row.
func logEntry(row *trigger.Effect, sub *trigger.Subscription, pauses []trigger.Pause) LogEntry {
	e := LogEntry{
		ID: row.ID, EventSeq: row.EventSeq, Kind: row.Event.Kind, CardID: row.CardID, Card: row.Event.Card, State: row.State, Outcome: row.Outcome, Reason: row.Reason,
		RunID: row.RunID, Attempts: row.Attempts, CreatedAt: row.CreatedAt, UpdatedAt: row.UpdatedAt,
	}
	if n := len(row.Errors); n > 0 {
		e.LastError = row.Errors[n-1].Text()
	}
	e.Decided = LatestDecision(row)
	var what string
	e.Answer, what = e.story(row, sub, pauses)
	e.Sentence = capitalized(eventText(&row.Event)) + " fired it" + what
	return e
}

// story returns the answer, and the rest of a sentence that begins "Event 7 fired it".
func (e *LogEntry) story(row *trigger.Effect, sub *trigger.Subscription, pauses []trigger.Pause) (Answer, string) {
	switch row.State {
	case trigger.StateDone:
		return e.ending(row)
	case trigger.StateClaimed:
		return AnswerClaimed, fmt.Sprintf(", and %s is launching the bot, attempt %d.", row.Worker, row.Attempts)
	case trigger.StateRunning:
		return AnswerRunning, fmt.Sprintf(", and the bot has been running since %s%s.", timeText(row.LatestRun().StartedAt), colon(row.LatestRun().Text))
	case trigger.StateFailed:
		if row.RunFailed() {
			return AnswerRunFailed, fmt.Sprintf(" and launched the bot, but its run %s%s. An operator can launch it again.",
				map[trigger.Reason]string{trigger.ReasonRunFailed: "failed", trigger.ReasonRunLost: "is lost"}[row.Reason], colon(row.LatestRun().Text))
		}
		return AnswerFailed, fmt.Sprintf(", but it failed after %s%s. An operator can replay it.", attempts(row.Attempts), colon(cmp.Or(e.LastError, string(row.Reason))))
	case trigger.StateReconcile:
		return AnswerReconcile, ", but it is not known whether the bot got the launch, and the bot must not get it twice. An operator has to find out and decide."
	case trigger.StateDiscarded:
		if e.Decided == nil || e.Decided.Action != trigger.ActionDiscard {
			return AnswerDiscarded, ", and it was discarded."
		}
		return AnswerDiscarded, ", and " + discardText(e.Decided) + "."
	case trigger.StateHeld:
		switch {
		case row.Reason == trigger.ReasonChanged:
			return AnswerHeldOneShot, fmt.Sprintf(" and spent its label %s, but it or the card was changed before the bot was launched, and no longer matches. An operator has to release or discard it.",
				quotedLabels(row.Consume))
		case row.Reason == trigger.ReasonDisabled, row.Reason == trigger.ReasonDeleted:
			return AnswerHeldOneShot, fmt.Sprintf(" and spent its label %s, but the subscription was %s before the bot was launched. An operator has to release or discard it.",
				quotedLabels(row.Consume), row.Reason)
		case row.Reason == trigger.ReasonApproval:
			return AnswerApproval, ", and it waits for a yes: the subscription asks a person before each launch."
		case row.Reason == trigger.ReasonCardLimit:
			return AnswerCardLimit, fmt.Sprintf(", but it is held: the subscription has launched for this card %d times within a day (max_per_card). A person can launch it.", sub.PerCard())
		case row.Reason == trigger.ReasonOutsider:
			return AnswerOutsider, fmt.Sprintf(", but it is held: %s is an outsider, without triage access to %s. Read the card, then release or discard the launch.",
				row.Event.Account.Login, row.Event.Account.Repo)
		case row.Reason == trigger.ReasonOutsiderEdit:
			return AnswerOutsiderEdit, ", but it is held: an outsider has edited the title or body since. Read the card, then release or discard the launch."
		case !sub.Paused:
			return AnswerHeldByPause, ", and it was held. The subscription is no longer paused, so it launches within seconds."
		case sub.PausedBy == trigger.StormGuard:
			return AnswerHeldByGuard, fmt.Sprintf(", and it is held: the subscription fired too often and the storm guard paused it%s. An operator has to release or discard what is held.", colon(sub.PausedWhy))
		}
		return AnswerHeldByPause, fmt.Sprintf(", and it is held: %s paused the subscription%s. It launches when the subscription is resumed.", who(sub.PausedBy), colon(sub.PausedWhy))
	}
	for i := range pauses {
		if p := &pauses[i]; p.Covers(row.TenantID, row.Lane) {
			return AnswerLaunchesPaused, fmt.Sprintf(", and it waits: %s.", pauseText(p))
		}
	}
	if len(row.Errors) > 0 && row.Attempts > 0 {
		return AnswerRetrying, fmt.Sprintf(", but attempt %d failed%s. The next one is due on %s.", row.Attempts, colon(e.LastError), timeText(row.NotBefore))
	}
	return AnswerPending, fmt.Sprintf(", and it waits for a worker, due on %s.", timeText(row.NotBefore))
}

// notLaunched says why a row ended without a launch, by its outcome.
var notLaunched = map[trigger.Outcome]string{
	trigger.OutcomeSubscriptionGone:     "the subscription was deleted",
	trigger.OutcomeSubscriptionDisabled: "the subscription was disabled",
	trigger.OutcomeNoLongerMatches:      "the subscription no longer matched: it or the card had been changed",
	trigger.OutcomeLabelTakenOff:        "the label had been taken off the card",
	trigger.OutcomeCardGone:             "the card was deleted",
	trigger.OutcomeBotGone:              "the bot was deleted",
}

// ending is the story of a done row.
func (e *LogEntry) ending(row *trigger.Effect) (Answer, string) {
	switch row.Outcome {
	case trigger.OutcomeLaunched:
		what := " and launched the bot"
		if row.RunID != "" {
			what += ", run " + row.RunID
		}
		if e.Decided != nil && e.Decided.Action == trigger.ActionConfirm {
			what += ", as " + who(e.Decided.By) + " confirmed"
		}
		return AnswerFired, what + "."
	case trigger.OutcomeSucceeded, trigger.OutcomeStopped:
		return AnswerFired, fmt.Sprintf(" and launched the bot, whose run %s%s.", map[trigger.Outcome]string{trigger.OutcomeSucceeded: "succeeded", trigger.OutcomeStopped: "was stopped"}[row.Outcome], colon(row.LatestRun().Text))
	case trigger.OutcomePromoted:
		return AnswerFired, ": the bot was written onto the card."
	case trigger.OutcomeWritten, trigger.OutcomeUpToDate:
		return AnswerFired, ", and GitHub has it."
	case trigger.OutcomeHookChanged:
		return AnswerNotLaunched, ", but the hook no longer writes to GitHub."
	case trigger.OutcomeNoComments:
		return AnswerNotLaunched, ", but GitHub takes no comments on this issue: it is locked, or its author has blocked triggerd's account."
	case trigger.OutcomeOutsiderIgnored:
		return AnswerNotLaunched, fmt.Sprintf(", but %s is an outsider, and the subscription ignores outsiders.", row.Event.Account.Login)
	case trigger.OutcomeOneShotSpent:
		return AnswerOneShotSpent, fmt.Sprintf(", but the label %s went to another subscription, which came first.", quotedLabels(row.Consume))
	case trigger.OutcomeLoopCut:
		if row.Event.Cause.Has(row.SubscriptionID, row.CardID) {
			if row.CardID == "" {
				return AnswerLoopCut, ", but it was cut to end a loop: this subscription itself led to the event."
			}
			return AnswerLoopCut, ", but it was cut to end a loop: this subscription itself led to the event, on this card."
		}
		return AnswerLoopCut, fmt.Sprintf(", but it was cut to end a loop: a chain of %d launches led to the event.", len(row.Event.Cause.Chain))
	}
	why, ok := notLaunched[row.Outcome]
	if !ok {
		why = string(row.Outcome)
	}
	return AnswerNotLaunched, fmt.Sprintf(", but before the launch %s.", why)
}

func discardText(d *Decided) string {
	return fmt.Sprintf("%s discarded it on %s%s", who(d.By), timeText(d.At), colon(d.Note))
}

// pauseText describes a pause. Tenants don't see who paused all of them.
func pauseText(p *trigger.Pause) string {
	switch {
	case p.TenantID == "":
		return "all launches are paused"
	case p.BotID == "":
		return fmt.Sprintf("%s paused the tenant's launches%s", who(p.By), colon(p.Note))
	case !p.Until.IsZero():
		return fmt.Sprintf("the bot is left alone until %s, because %s. To resume it tries it now", timeText(p.Until), strings.TrimRight(p.Note, "."))
	}
	return fmt.Sprintf("%s paused the bot's launches%s", who(p.By), colon(p.Note))
}

// eventText describes an event: "event 7 (card.labeled by mona)".
func eventText(e *trigger.Event) string {
	what := "a change"
	if e.Seq > 0 {
		what = fmt.Sprintf("event %d", e.Seq)
	}
	if e.Kind == "" {
		return what
	}
	return fmt.Sprintf("%s (%s by %s)", what, e.Kind, actorText(e.Actor))
}

func capitalized(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func actorText(a tracker.Actor) string {
	name := a.Name
	if name == "" {
		name = a.ID
	}
	switch {
	case a.Kind == tracker.ActorBot:
		return "the bot " + name
	case name == "":
		return "an unknown actor"
	}
	return name
}

func who(by string) string {
	if by == "" {
		return "an operator"
	}
	return by
}

// colon returns ": text", or nothing if the text is empty.
func colon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + strings.TrimRight(text, ".")
}

func attempts(n int) string {
	if n == 1 {
		return "1 attempt"
	}
	return fmt.Sprintf("%d attempts", n)
}

func quotedLabels(labels []string) string {
	out := make([]string, len(labels))
	for i, l := range labels {
		out[i] = fmt.Sprintf("%q", l)
	}
	return strings.Join(out, ", ")
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }
