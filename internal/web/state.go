package web

import (
	"cmp"
	"html/template"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// state is what people see of an effect: a class with its icon, and a word.
type state struct{ Class, Word string }

// stateOf returns the badge of an effect.
func stateOf(e *api.Effect) state {
	if e.RunnerAbsent && e.Row().Question() == "" {
		return state(wording.Absent.Status)
	}
	if e.Undelivered {
		return state{wording.Skipped.Class, "Undelivered"}
	}
	return state(wording.Of(e.Row()).Status)
}

// latest says what is the matter with an effect: what its bot does, why it waits, or how it ended.
func latest(e *api.Effect) template.HTML { return latestWords(e).html() }

func latestWords(e *api.Effect) phrase {
	text := clause(e)
	switch {
	case e.Undelivered:
		return phrase{wording.Capital(e.Changed)}
	case e.RunnerAbsent:
		return phrase{wording.Sentence(wording.AbsentWait(e.Worker).For(e.Row()).String())}
	case wording.Delayed(e.Row()) && e.Row().Deferred():
		deferred := *e
		deferred.WaitsFor = nil
		deferred.OverBudget = false
		return append(phrase{wording.Sentence(text), " "}, latestWords(&deferred)...)
	case wording.Delayed(e.Row()):
		return timed(wording.Capital(text))
	case e.Row().Deferred() && e.ForMember:
		return phrase{"Resumes at ", at(e.NotBefore)}
	case e.Row().AwaitsBase() && !e.NotBefore.After(time.Now()):
		return phrase{"The base branch failed its check. The work is checked again when a runner is free"}
	case e.Row().AwaitsBase():
		return phrase{"Continues when the base branch is fixed. ", linked(wording.Sentence(e.Run.Text)), " Next check by ", at(e.NotBefore)}
	case e.Row().Deferred() && e.Run.Unattended() && e.Run.Deferral.Count == 0: // only for a shutdown
		return phrase{"Resumes when a runner is free. ", linked(wording.Sentence(e.Run.Text))}
	case e.Row().Deferred() && !e.Run.Deferral.FailsAt.IsZero():
		return phrase{"Can’t resume before ", at(e.NotBefore), ", so it fails at ", at(e.Run.Deferral.FailsAt), " unless the bot is given longer to retry", ". ", linked(wording.Sentence(e.Run.Text))}
	case e.Row().Deferred():
		return phrase{"Resumes at ", at(e.NotBefore), ". ", linked(wording.Sentence(e.Run.Text))}
	case e.Run != nil && e.Run.Text != "" && e.State == trigger.StateDone && (e.Left == nil || e.Outcome != trigger.OutcomeStopped):
		return phrase{linked(wording.Unmarked(e.Run.Text))}
	case e.Row().Question() != "" && e.Run.Confirm:
		return requestLine(e.Row().Question())
	case e.State == trigger.StateRunning:
		return phrase{linked(text)} // in the bot's own words
	case e.State == trigger.StatePending && e.Attempts > 0 && len(e.Errors) > 0:
		return phrase{timed(wording.Sentence(text)), " Next attempt at ", at(e.NotBefore)}
	case isIdleTimer(e):
		return phrase{"Due ", at(e.NotBefore), wording.UnlessActive}
	case e.State == trigger.StateWaiting && e.NotBefore != nil:
		return phrase{"Due ", at(e.NotBefore)}
	case e.Job() == trigger.JobProgress && e.State.Live() && !e.ForMember:
		return phrase{"Reports the launch’s progress on the issue"}
	case e.State == trigger.StatePending && len(e.Errors) == 0 && e.NotBefore != nil && e.NotBefore.After(time.Now()):
		return phrase{"Starts at ", at(e.NotBefore)}
	}
	return timed(wording.Capital(text))
}

// clause says what is the matter with an effect, without ids and the names of fields.
func clause(e *api.Effect) string {
	row := e.Row()
	row.RunID = ""
	waits := row.State == trigger.StateHeld || row.State == trigger.StateWaiting
	if !waits || e.ForMember {
		return wording.Of(row).Text
	}
	return wording.Plain(row.Reason, wording.Of(row)).Text
}

// waitWords says what a launch waits for. text is the API's for the wait's code.
func waitWords(code, text string) template.HTML {
	return coded(wording.Plain(code, wording.Entry{Text: text}).String())
}

// waitWords is the function waitWords for the visitor. The API's texts for members are plain already.
func (c *call) waitWords(code, text string) template.HTML {
	if c.isMember() {
		return coded(text)
	}
	return waitWords(code, text)
}

// memberLeftOut is leftOut for a member.
func memberLeftOut(l *trigger.BulkLeftOut) string {
	row := trigger.Effect{State: trigger.StateHeld, Reason: l.Reason, ForMember: true}
	if l.Outcome != "" {
		row.State = trigger.StateDone
		row.Outcome = l.Outcome
	}
	return cmp.Or(l.Why, wording.Of(&row).Text)
}

// leftOut says why a bulk decision skips a launch.
func leftOut(l *trigger.BulkLeftOut) string {
	return wording.Plain(l.Reason, wording.Entry{Text: wording.LeftOut(l)}).Text
}

// result returns the whole last message of a run that has succeeded or failed; "" if there is none.
func result(e *api.Effect) string {
	if run := e.Row().LatestRun(); run.State == trigger.RunSucceeded || run.State == trigger.RunFailed {
		return run.FullText()
	}
	return ""
}

// who names a person or a bot who did something, as the API says it: "token:mona".
func who(by string) string {
	by = pausedby.Person(by)
	if by == trigger.StormGuard || by == trigger.PausedByTriggerd {
		return "triggerd"
	}
	if _, name, ok := strings.Cut(by, ":"); ok {
		return name
	}
	return cmp.Or(by, "someone")
}

// cardNumber shortens the name of a card where its board is known: "#12".
func cardNumber(name string) string {
	if i := strings.LastIndexByte(name, '#'); i >= 0 {
		return name[i:]
	}
	return name
}
