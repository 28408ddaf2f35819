package wording

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Post is what a comment on a tracker says about a launch. It is Markdown, and not disarmed.
type Post struct {
	// Says follows the bot's name: "is waiting". Why continues it: ": the card is blocked by octo/hello#7".
	Says, Why string
	// Quote is what the bot has said, and Next has whole sentences with the next step.
	Quote, Next string
}

// Situation is what a Post needs besides the row.
type Situation struct {
	Trigger *trigger.Subscription
	// Wait is what a pending or waiting launch waits for, if anything.
	Wait WaitCode
	// Commands is set if the tracker's comments can be commands.
	Commands bool
}

// ExceedsBudget is the warning for a person who has started a launch again, although its bot has reached its budget.
const ExceedsBudget = "The bot has reached its daily budget, and this run exceeds it."

// BulkExceedsBudget is ExceedsBudget for n launches of a bulk decision.
func BulkExceedsBudget(n int) string {
	return Plural(n, "launch") + " will exceed a bot's daily budget, which has already been reached."
}

// Sentences for trackers. A clause follows the name of a bot, a trigger or triggerd.
const (
	AnswerHere     = "To answer, write a comment here. It counts if you have triage or write access."
	AnswerOnCard   = "Answer on the card in triggerd."
	Asked          = "asked"
	AnsweredHere   = "answered"
	AnsweredOnCard = "answered in triggerd"
	QuestionClosed = "This question is no longer open."
	CloseBlocked   = "could not close this issue, because it depends on an open issue. Close that one or remove the dependency, then close this one."

	Help = "knows these commands:\n\n" +
		"- `/triggerd why` explains what has started for this issue, and what has not.\n" +
		"- `/triggerd stop` stops its runs, and discards its launches that have not started.\n" +
		"- `/triggerd approve` approves its text, and releases its launches that need approval.\n" +
		"- `/triggerd retry` starts a failed or stopped run again."
	NoTriggers       = "has no trigger for this issue's board, so nothing starts."
	NothingToStop    = "found nothing to stop." + askWhy
	NothingToRetry   = "found no failed or stopped launch to retry." + askWhy
	NothingToRelease = "found no launch that needs approval." + askWhy
	TextApproved     = "has recorded your approval of this issue's text. No launch was waiting for it." + askWhy
	EditedSince      = "approved nothing, because this issue may have been edited after your comment. Read it again, then comment `/triggerd approve`."
	ApproveOnIssue   = "waits for an approval on the issue. Read the issue, and comment `/triggerd approve` there."
	OutsiderAsked    = "was not released, because an outsider's comment asked for it. Write that request yourself, or release it on the card in triggerd."
	StillAsks        = "has an open question, which `/triggerd approve` does not answer."
	SayYes           = "To allow the request, answer `yes`."
	Released         = "was released, and starts soon."
	Restarted        = "will start again soon."
	Rechecks         = "will check its work again soon."

	askWhy        = " For the current state, comment `/triggerd why`."
	decideHere    = " Comment `/triggerd approve` to release it, or `/triggerd stop` to discard it."
	decideOnCard  = " You can do that on the card in triggerd."
	retryHere     = "To start it again, comment `/triggerd retry`."
	recheckHere   = " To check again now, comment `/triggerd retry`."
	fireAgain     = "A discarded launch can't be retried. For a new one, repeat what started it, such as the label or the command."
	otherBlockers = "an issue elsewhere"
)

// public lists the placeholders whose values may appear on a public issue. Errors, the notes of pauses and the
// names of runners and of other repositories may not.
var public = []string{
	"code", "attempt", "attempts", "retry", "text", "failure", "labels", "login", "outsider", "loop", "behind", "left", "skipped",
}

var (
	placeholder = lazyregexp.MustCompile(`(: )?\{(\w+)\}`)
	mailDomain  = lazyregexp.MustCompile(`\b@[\w.-]*\w`)
)

// PostOf returns the public texts of a row, from the same table as Explain.
func PostOf(row *trigger.Effect, s Situation) Post {
	e := publicEntry(row, s)
	run := row.LatestRun()
	p := Post{Says: e.Bot}
	switch row.State {
	case trigger.StateRunning:
		p = runPost(row, s)
	case trigger.StateFailed:
		if row.Reason == trigger.ReasonRunFailed {
			p.Quote = run.FullText()
		} else if status := LastError(row.Errors).Status; status != 0 && !row.RunFailed() {
			p.Why = ": its service returned " + strconv.Itoa(status)
		}
	case trigger.StateDone:
		p = donePost(row, e)
	case trigger.StateDiscarded:
		if d := lastDecision(row); d.Action == trigger.ActionDiscard {
			p.Why = " by " + Person(d.By) + Colon(d.Note)
			p.Next = fireAgain
		}
	case trigger.StateHeld, trigger.StateWaiting, trigger.StatePending:
		p = waitPost(row, e, s)
	}
	if p.Says == states[trigger.StatePending].Bot && row.Generation == 0 {
		p.Says = "starts soon"
	}
	if s.Commands && row.Job().ForBot() && Retriable(row) {
		p.Next = retryHere
	}
	return p
}

// Retriable reports whether /triggerd retry starts a launch again.
func Retriable(row *trigger.Effect) bool {
	return row.NeedsRetry() || row.State == trigger.StateDone && row.Outcome == trigger.OutcomeStopped && row.Left == nil
}

// Approvable reports whether /triggerd approve can release a launch. It can't if an outsider's comment fired it: the
// launch has that text, which the tracker may no longer show (W15, outsiders).
func Approvable(row *trigger.Effect) bool {
	return row.Event.Comment == nil || row.Event.Account.Presumed != tracker.Outsider
}

// runPost returns the texts of a run in progress.
func runPost(row *trigger.Effect, s Situation) Post {
	switch cause := stopCause(row); {
	case cause != "":
		return Post{Says: takenBack.Bot, Why: cause}
	case s.Wait != WaitRunnerAbsent:
		return Post{Says: lookUp(row).Bot, Quote: row.LatestRun().Text}
	case row.Question() != "":
		return Post{Says: asking.Bot, Why: ", and " + Absent.Text}
	}
	return Post{Says: Absent.Bot, Why: Colon(Absent.Text), Next: Absent.More}
}

func donePost(row *trigger.Effect, e Entry) Post {
	run := row.LatestRun()
	switch cause := stopCause(row); {
	case row.Outcome == trigger.OutcomeStopped && cause != "":
		return Post{Says: e.Bot, Why: cause}
	case row.Outcome == trigger.OutcomeStopped, row.Outcome == trigger.OutcomeSucceeded:
		return Post{Says: e.Bot, Quote: run.FullText()}
	case row.Outcome == trigger.OutcomeOtherPull:
		return Post{Says: states[trigger.StateDone].Bot, Why: Colon(e.Text), Next: e.More}
	case e.Bot != "":
		return Post{Says: e.Bot}
	case e.Status == Done:
		return Post{Says: "has fired", Why: Colon(e.Text)}
	}
	return Post{Says: states[trigger.StateDone].Bot, Why: Colon(e.Text)}
}

// waitPost returns the texts of a launch that has not started. Why is empty if nothing delays it.
func waitPost(row *trigger.Effect, e Entry, s Situation) Post {
	p := Post{Says: states[trigger.StateWaiting].Bot, Why: Colon(e.Text), Next: e.More}
	switch {
	case row.State == trigger.StateHeld && row.Reason.AsksPerson() && s.Commands && Approvable(row):
		p.Says = needsApproval
		p.Next += decideHere
	case row.State == trigger.StateHeld && row.Reason.AsksPerson():
		p.Says = needsApproval
		p.Next += decideOnCard
	case row.AwaitsBase() && s.Wait == WaitDeferred && s.Commands:
		p.Next += recheckHere
	case row.State == trigger.StateWaiting:
		p.Next += decideOnCard
	case row.State == trigger.StatePending && s.Wait == "" && (row.Attempts == 0 || len(row.Errors) == 0):
		return Post{Says: states[trigger.StatePending].Bot}
	}
	return p
}

// stopCause says who has stopped a run, and why; "" if nobody has.
func stopCause(row *trigger.Effect) string {
	run := row.LatestRun()
	switch {
	case row.Left != nil && (row.Left.Stops || run.StartedAt.IsZero()):
		return " because " + Person(Left(row))
	case !run.StopAt.IsZero():
		return " because " + Person(run.StopBy) + " asked for it"
	}
	return ""
}

// Person returns a name for a public text: without the domain of an e-mail address.
func Person(by string) string { return mailDomain.ReplaceAllString(Who(by), "") }

// publicEntry returns a row's entry, without the parts that have a private placeholder.
func publicEntry(row *trigger.Effect, s Situation) Entry {
	e := lookUp(row)
	args := publicArgs(row, s.Trigger)
	switch {
	case s.Wait == WaitDeferred && row.AwaitsBase():
		e = awaitingBase
	case s.Wait == WaitDeferred && !row.Run.Deferral.FailsAt.IsZero():
		e = expiring
		args["fails_at"] = clock(row.Run.Deferral.FailsAt)
	case s.Wait == WaitNoWorker && strings.Contains(row.Repository, "/"):
		e = causeEntry(WaitRepository)
	case s.Wait != "":
		e = Plain(s.Wait, causeEntry(s.Wait))
		e.Text = cmp.Or(waitcause.Of(s.Wait).PublicText, e.Text)
	}
	e.Text = fillPublic(e.Text, args)
	var more []string
	for sentence := range strings.SplitAfterSeq(e.More, ". ") {
		more = append(more, fillPublic(sentence, args))
	}
	e.More = strings.TrimSpace(strings.Join(more, ""))
	return e
}

func publicArgs(row *trigger.Effect, sub *trigger.Subscription) map[string]string {
	sub = cmp.Or(sub, &trigger.Subscription{})
	args := map[string]string{
		"bot": tracker.NameOf(row.BotID), "trigger": tracker.NameOf(row.SubscriptionID), "repository": row.Repository, "person": row.Person,
		"due": clock(row.NotBefore), "per_card": perCard(sub), "rounds": Plural(sub.Rounds, "round"),
		"blockers": publicBlockers(row), "by_blockers": "",
	}
	if len(row.Blockers) > 0 {
		args["by_blockers"] = " by " + args["blockers"]
	}
	for pair := range slices.Chunk(rowArgs(row), 2) {
		if slices.Contains(public, pair[0]) {
			args[pair[0]] = pair[1]
		}
	}
	for _, name := range []string{"person", "left", "skipped"} {
		args[name] = Person(args[name])
	}
	return args
}

// publicBlockers names a row's blockers. On a forge, one of another repository may be private.
func publicBlockers(row *trigger.Effect) string {
	repository, _, onForge := strings.Cut(row.Event.Card, "#")
	names := slices.DeleteFunc(slices.Clone(row.Blockers), func(name string) bool { return onForge && !strings.HasPrefix(name, repository+"#") })
	if len(names) < len(row.Blockers) {
		names = append(names, otherBlockers)
	}
	return strings.Join(names, ", ")
}

// fillPublic is fill for public arguments. It leaves out another placeholder after a colon, and returns "" if one
// is elsewhere.
func fillPublic(text string, args map[string]string) string {
	complete := true
	text = placeholder.ReplaceAllStringFunc(text, func(match string) string {
		m := placeholder.FindStringSubmatch(match)
		value, ok := args[m[2]]
		if m[1] != "" {
			return Colon(value)
		}
		complete = complete && ok
		return value
	})
	if !complete {
		return ""
	}
	return text
}

// clock returns a time for a text that is read later, and in any time zone.
func clock(t time.Time) string { return t.UTC().Format("15:04 UTC on January 2") }

// NotFired says why a trigger has not fired, given the short form of an explanation without a row.
func NotFired(short string) string { return "has not fired" + Colon(short) + "." }
