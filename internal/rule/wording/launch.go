// Package wording turns the codes of a launch into text for the API, the web UI, the CLI, GitHub
// comments and Slack messages. To add an outcome or a failure, add one row to table.go. Package waitcause has the waits.
package wording

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Of returns the texts of a row, without More.
func Of(row *trigger.Effect) Entry {
	e := lookUp(row).forReaderOf(row)
	e.Text = withWait(row, fill(e.Text, rowArgs(row))) + ignoredBlockers(row)
	e.More = ""
	return e
}

// Explain returns the texts of a row, with More. sub is its trigger as it is now.
func Explain(row *trigger.Effect, sub *trigger.Subscription) Entry {
	if Delayed(row) {
		return WaitOf(row).Entry
	}
	e := lookUp(row)
	if row.State == trigger.StateHeld && (row.Reason == trigger.ReasonPaused || row.Reason == trigger.ReasonStorm) {
		switch {
		case !sub.Paused:
			e = resumed
		case sub.PausedBy == trigger.StormGuard:
			e = causeEntry(trigger.ReasonStorm)
		default:
			e = causeEntry(trigger.ReasonPaused)
		}
	}
	args := append(rowArgs(row), "paused_by", WhoOn(sub.PausedBy, display.On(row.Event.Names, row.Event.BoardID)), "paused_why", sub.PausedWhy, "per_card", perCard(sub), "rounds", Plural(sub.Rounds, "round"))
	e = e.forReaderOf(row).filled(args)
	e.Text += ignoredBlockers(row)
	return e
}

// perCard says a trigger's max_per_card. The default for a launch depends on the bot, which a row's texts don't read.
func perCard(sub *trigger.Subscription) string {
	if sub.MaxPerCard != nil || sub.Do != nil {
		return strconv.Itoa(sub.PerCard(nil))
	}
	return strconv.Itoa(trigger.MaxPerCardDefault) + " for an agent, and otherwise " + strconv.Itoa(trigger.MaxPerCardOtherwise)
}

// heldByEdit has the texts of the launches that an edit holds, and that have consumed no label.
var heldByEdit = map[trigger.Reason]string{
	trigger.ReasonDisabled: "the trigger was disabled before the launch was accepted",
	trigger.ReasonDeleted:  "the trigger was deleted",
	trigger.ReasonChanged:  "the event no longer matches the trigger",
}

func heldByEditEntry(reason trigger.Reason) Entry {
	return Entry{Held, "held_by_pause", heldByEdit[reason], decide, ""}
}

// ignoredBlockers returns the end of the text of a row that has ignored blockers, or "".
func ignoredBlockers(row *trigger.Effect) string {
	if len(row.IgnoredBlockers) == 0 || row.ForMember {
		return ""
	}
	return " (ignored blockers without a card: " + strings.Join(row.IgnoredBlockers, ", ") + ")"
}

// Outcome returns the texts of a done row of which only the outcome is known.
func Outcome(o trigger.Outcome) Entry {
	return Of(&trigger.Effect{State: trigger.StateDone, Outcome: o})
}

// Hold returns the texts of a held row of which only the reason is known.
func Hold(r trigger.Reason) Entry { return Of(&trigger.Effect{State: trigger.StateHeld, Reason: r}) }

// reportedRows has the state that each kind of event reports. The row itself may have moved on.
var reportedRows = map[tracker.Kind]trigger.Effect{
	trigger.KindEffectFailed:    {State: trigger.StateFailed},
	trigger.KindEffectReconcile: {State: trigger.StateReconcile},
	trigger.KindEffectHeld:      {State: trigger.StateHeld},
	trigger.KindRunSucceeded:    {State: trigger.StateDone, Outcome: trigger.OutcomeSucceeded},
	trigger.KindRunFailed:       {State: trigger.StateFailed, Reason: trigger.ReasonRunFailed},
	trigger.KindRunLost:         {State: trigger.StateFailed, Reason: trigger.ReasonRunLost},
	trigger.KindRunNeedsInput:   {State: trigger.StateRunning, Run: &trigger.Run{State: trigger.RunNeedsInput}},
}

// Reported returns the texts of an event about a launch or a run.
func Reported(kind tracker.Kind, reason trigger.Reason) Entry {
	if kind == trigger.KindBotPaused {
		return botPaused
	}
	row := reportedRows[kind]
	row.Reason = cmp.Or(row.Reason, reason)
	return Of(&row)
}

// Effects names a number of effects of a bot, a projection or a hook: "3 launches of coder".
func Effects(n int, bot, subscription, projection, hook string) string {
	switch {
	case hook != "":
		return Plural(n, "change") + " of the connection " + hook
	case projection != "":
		return Plural(n, "move") + " of the projection " + projection
	case bot == "" && subscription != "":
		return Plural(n, "action") + " of trigger " + subscription
	}
	return Plural(n, "launch") + " of " + bot
}

// LeftOut says why a bulk decision skips a launch.
func LeftOut(l *trigger.BulkLeftOut) string {
	if l.Outcome == "" {
		return Hold(l.Reason).Text
	}
	return cmp.Or(l.Why, Outcome(l.Outcome).Text)
}

// Unfired returns the texts of an answer of explain for which there is no row.
func Unfired(answer string) Entry { return UnfiredFor(answer, false) }

// String returns the clause, followed by the details.
func (e Entry) String() string {
	if e.More == "" {
		return e.Text
	}
	return strings.TrimRight(e.Text, ".") + ". " + strings.TrimSuffix(e.More, ".")
}

// Sentences returns the status, the clause and the details as whole sentences.
func (e Entry) Sentences() string {
	return strings.TrimSpace(Sentence(e.Status.Word+Colon(e.Text)) + " " + e.More)
}

func lookUp(row *trigger.Effect) Entry {
	switch {
	case row.Job() == trigger.JobEvent && row.AwaitsTurn():
		return awaitsCard
	case row.Idle != "" && row.State == trigger.StateWaiting && row.Reason.AwaitsTime():
		return idleTimer
	case row.State == trigger.StateHeld && heldByEdit[row.Reason] != "" && !row.ConsumeMarked:
		return heldByEditEntry(row.Reason)
	case row.Left == nil:
	case row.State == trigger.StateRunning && row.Left.Stops:
		return takenBack
	case row.State == trigger.StateDone && row.Outcome == trigger.OutcomeStopped && (row.Left.Stops || row.LatestRun().StartedAt.IsZero()):
		return stoppedLeft
	}
	if e, ok := outcomes[row.Outcome]; ok && row.State == trigger.StateDone {
		return withSkipped(e.forReaderOf(row), row)
	}
	if e, ok := reasonEntry(row.Reason); ok && (row.State == trigger.StateFailed || row.State == trigger.StateHeld || row.State == trigger.StateWaiting) {
		if row.State == trigger.StateFailed && !row.NeedsRetry() {
			e = e.forReaderOf(row)
			e.Text += " (" + MadeGood + ")"
			e.More = "It needs no attention."
		}
		return e
	}
	run := row.LatestRun()
	switch {
	case Retrying(row):
		return retrying
	case row.Deferred():
		return deferredEntry(row)
	case row.State == trigger.StatePending && row.Retries > 0:
		return rerunning
	case row.State == trigger.StatePending && len(row.Errors) > 0 && len(row.History) == 0:
		return unsent
	case row.State == trigger.StateClaimed && row.Job().IsAction():
		return applying
	case row.State == trigger.StateRunning && !run.StopAt.IsZero():
		return stopping
	case row.State == trigger.StateRunning && run.State == trigger.RunNeedsInput:
		return asking
	case row.State == trigger.StateDiscarded && lastDecision(row).Action == trigger.ActionDiscard:
		return discardedBy
	}
	return states[row.State]
}

func lastDecision(row *trigger.Effect) trigger.HistoryEntry {
	if len(row.History) == 0 {
		return trigger.HistoryEntry{}
	}
	return row.History[len(row.History)-1]
}

// LastError returns the error of the latest failed attempt, or an empty one.
func LastError(errs []trigger.AttemptError) *trigger.AttemptError {
	if len(errs) == 0 {
		return &trigger.AttemptError{}
	}
	return &errs[len(errs)-1]
}

// rowArgs returns the placeholders that a row can fill in, with their values.
func rowArgs(row *trigger.Effect) []string {
	run := row.LatestRun()
	if question := row.Question(); question != "" && run.Text != "" {
		run.Text = QuestionLine(question, run.Confirm)
	}
	decision := lastDecision(row)
	names := display.On(row.Event.Names, row.Event.BoardID)
	var runID, confirmed, blockers, failure string
	if n := len(run.Steps); n > 0 {
		failure = run.Steps[n-1].Text
	}
	if len(row.Blockers) > 0 {
		blockers = " by " + strings.Join(row.Blockers, ", ")
	}
	if row.RunID != "" {
		runID = ", run " + row.RunID
	}
	if decision.Action == trigger.ActionConfirm {
		confirmed = ", as " + WhoOn(decision.By, names) + " confirmed"
	}
	behind := "any earlier launch"
	if row.Behind != "" {
		behind = "the launch " + trigger.ShortID(row.Behind)
	}
	loop := "A chain of " + Plural(len(row.Event.Cause.Chain), "launch")
	if row.Event.Cause.Has(row.SubscriptionID, row.CardID) {
		loop = "An earlier launch of this trigger"
	}
	return []string{
		"code", cmp.Or(string(row.Outcome), string(row.Reason)),
		"attempt", strconv.Itoa(row.Attempts),
		"attempts", Plural(row.Attempts, "attempt"),
		"error", LastError(row.Errors).Text(),
		"due", Time(row.NotBefore),
		"worker", row.Worker,
		"run", runID,
		"text", run.Text,
		"started", Time(run.StartedAt),
		"stopped_by", WhoOn(run.StopBy, names),
		"decided_by", WhoOn(decision.By, names),
		"decided_at", Time(decision.At),
		"note", decision.Note,
		"confirmed", confirmed,
		"labels", `"` + strings.Join(names.Labels(row.Consume), `", "`) + `"`,
		"login", row.Event.Account.Login,
		"outsider", outsider(&row.Event),
		"loop", loop,
		"by_blockers", blockers,
		"behind", behind,
		"skipped", skipped(row),
		"undeclared", leftOut(nil, row.Undeclared),
		"left", Left(row),
		"retry", strconv.Itoa(row.Retries),
		"failure", failure,
	}
}

// outsider says why a launch for the event is held with ReasonOutsider.
func outsider(e *trigger.Event) string {
	byAuthor := !e.Account.IsZero() && e.Comment == nil && e.Notice == nil
	if byAuthor || e.Account.Presumed == tracker.Outsider {
		return e.Account.Login + " is an outsider in " + e.Account.Repo + "."
	}
	return "Nobody has approved the outsider's text."
}

func (e Entry) filled(args []string) Entry {
	e.Text = fill(e.Text, args)
	e.More = fill(e.More, args)
	return e
}

// fill replaces each {name} by its value. An empty value also removes the colon before it. Values
// are not searched for placeholders.
func fill(text string, args []string) string {
	var pairs []string
	for i := 0; i+1 < len(args); i += 2 {
		if name := "{" + args[i] + "}"; strings.Contains(text, name) {
			pairs = append(pairs, ": "+name, Colon(args[i+1]), name, args[i+1])
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
