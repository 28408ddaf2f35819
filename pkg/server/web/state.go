package web

import (
	"cmp"
	"fmt"
	"html/template"
	"regexp"
	"strings"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// state is what people see of an effect: a class with its icon, and a word.
type state struct{ Class, Word string }

// stateOf returns the state of an effect, in the words of the pages.
func stateOf(e *api.Effect) state {
	switch e.State {
	case trigger.StatePending:
		return state{"queued", "Queued"}
	case trigger.StateClaimed:
		return state{"queued", "Starting"}
	case trigger.StateRunning:
		if e.Run != nil && e.Run.State == trigger.RunNeedsInput {
			return state{"asks", "Needs input"}
		}
		return state{"running", "Running"}
	case trigger.StateFailed:
		return state{"failed", "Failed"}
	case trigger.StateReconcile:
		return state{"unclear", "Unclear"}
	case trigger.StateHeld:
		if e.Reason == trigger.ReasonApproval {
			return state{"asks", "Asks you"}
		}
		return state{"held", "On hold"}
	case trigger.StateDiscarded:
		return state{"stopped", "Given up"}
	}
	switch {
	case e.Outcome == trigger.OutcomeStopped:
		return state{"stopped", "Stopped"}
	case e.Outcome == trigger.OutcomeLaunched:
		return state{"done", "Started"} // the bot does not say how it ended
	case e.Outcome.Launched(), e.Kind != trigger.KindLaunch:
		return state{"done", "Done"}
	}
	return state{"waits", "Didn’t start"}
}

// The words for what an effect waits for, or how it ended. They follow its state, and begin with a
// small letter.

// heldWords says why effects are on hold, after the name of their trigger.
var heldWords = map[trigger.Reason]string{
	trigger.ReasonPaused:       "is paused",
	trigger.ReasonStorm:        "fired too often, so it was paused",
	trigger.ReasonApproval:     "asks you before each launch",
	trigger.ReasonCardLimit:    "has started too often for the same card",
	trigger.ReasonOutsider:     "was fired by an outsider",
	trigger.ReasonOutsiderEdit: "waits for you, because an outsider edited the text",
	trigger.ReasonDisabled:     "was switched off after it had spent the label",
	trigger.ReasonDeleted:      "was deleted after it had spent the label",
	trigger.ReasonChanged:      "no longer matches, and the label is spent",
}

// whyHeld says why a trigger's effects are on hold.
func whyHeld(name string, reason trigger.Reason) string {
	return name + " " + cmp.Or(heldWords[reason], "holds it: "+string(reason))
}

const itsTrigger = "its trigger"

// failedWords says why launches failed, if their error does not.
var failedWords = map[trigger.Reason]string{
	trigger.ReasonExhausted:      "could not be started",
	trigger.ReasonPermanent:      "could not be started",
	trigger.ReasonLeaseExhausted: "could not be started: triggerd stopped during each attempt",
	trigger.ReasonPoison:         "this change could not be handled",
	trigger.ReasonRunFailed:      "failed",
	trigger.ReasonRunLost:        "fell silent",
}

// endWords says how an effect ended.
var endWords = map[trigger.Outcome]string{
	trigger.OutcomeLaunched:             "",
	trigger.OutcomeSucceeded:            "",
	trigger.OutcomeStopped:              "",
	trigger.OutcomePromoted:             "put on the card",
	trigger.OutcomeProjected:            "the other board follows",
	trigger.OutcomeWritten:              "wrote to GitHub",
	trigger.OutcomeUpToDate:             "GitHub is up to date",
	trigger.OutcomeHookChanged:          "nothing is written to GitHub any more",
	trigger.OutcomeNoComments:           "GitHub takes no comments on this issue",
	trigger.OutcomeMatched:              "the change was read after all",
	trigger.OutcomeOneShotSpent:         "another trigger took the label first",
	trigger.OutcomeLabelTakenOff:        "the label was taken off before its turn",
	trigger.OutcomeSubscriptionGone:     "the trigger was deleted before its turn",
	trigger.OutcomeSubscriptionDisabled: "the trigger was switched off before its turn",
	trigger.OutcomeNoLongerMatches:      "the card no longer matched",
	trigger.OutcomeCardGone:             "the card was deleted",
	trigger.OutcomeBotGone:              "the bot was deleted",
	trigger.OutcomeLoopCut:              "stopped: it would have gone round in a circle",
	trigger.OutcomeOutsiderIgnored:      "an outsider did this, and the trigger ignores outsiders",
}

// atHost begins the errors of attempts to launch a bot at an address.
var atHost = regexp.MustCompile(`^bot at \S+?:? (.*)$`)

// failureWords says what a bot did in place of starting, after its name: "refused the connection".
func failureWords(message string, status int, said string) string {
	text := message
	if m := atHost.FindStringSubmatch(message); m != nil {
		text = m[1]
	}
	switch {
	case status/100 == 4:
		text = fmt.Sprintf("refused: %d", status)
	case status != 0:
		text = fmt.Sprintf("answered %d", status)
	case text == "connection refused":
		text = "refused the connection"
	case strings.HasPrefix(text, "no answer"), strings.HasPrefix(text, "no connection"):
		text = "gave " + text
	case text != message:
		text = "was not reached: " + text
	case text != "":
		text = "could not be started: " + text
	}
	if said != "" {
		text = cmp.Or(text, "refused") + ", “" + said + "”"
	}
	return text
}

// whyFailed says why an effect failed, after the bot's name.
func whyFailed(reason trigger.Reason, message string, status int, said string) string {
	switch reason {
	case trigger.ReasonRunFailed:
		return strings.TrimSuffix("failed: “"+message+"”", ": “”")
	case trigger.ReasonRunLost:
		return "fell silent: " + cmp.Or(message, "nothing was heard of it")
	case trigger.ReasonPoison, trigger.ReasonLeaseExhausted:
		return failedWords[reason]
	}
	return cmp.Or(failureWords(message, status, said), failedWords[reason], string(reason))
}

// latest says what is the matter with an effect: what its bot does, why it waits, or how it ended.
func latest(e *api.Effect) template.HTML { return latestWords(e).html() }

func latestWords(e *api.Effect) phrase {
	run, last := trigger.Run{}, trigger.AttemptError{}
	if e.Run != nil {
		run = *e.Run
	}
	if n := len(e.Errors); n > 0 {
		last = e.Errors[n-1]
	}
	switch {
	case e.Hook != "" && last.Message != "" && (e.State == trigger.StateFailed || e.State == trigger.StatePending && e.Attempts > 0):
		return phrase{sentence(last.Text())}
	case e.Launch != "" && e.State.Live():
		return phrase{"GitHub is told how the launch goes"}
	}
	switch e.State {
	case trigger.StatePending:
		switch {
		case last.Message != "" && e.Attempts > 0:
			return phrase{"Next try at ", at(e.NotBefore), ": it " + failureWords(last.Message, last.Status, last.Said)}
		case e.NotBefore != nil && e.NotBefore.After(e.UpdatedAt):
			return phrase{"Starts at ", at(e.NotBefore)}
		}
		return phrase{"Waits for its turn"}
	case trigger.StateClaimed:
		return phrase{"The bot is being asked"}
	case trigger.StateRunning:
		if !run.StopAt.IsZero() {
			return phrase{who(run.StopBy) + " asked it to stop"}
		}
		return phrase{run.Text}
	case trigger.StateFailed:
		message := last.Message
		if e.Reason == trigger.ReasonRunFailed || e.Reason == trigger.ReasonRunLost {
			message = run.Text
		}
		text := sentence(whyFailed(e.Reason, message, last.Status, last.Said))
		if e.Reason == trigger.ReasonExhausted {
			text = strings.TrimSuffix(text, ".") + ", " + count(e.Attempts, "attempt")
		}
		return phrase{strings.TrimSuffix(text, ".")}
	case trigger.StateReconcile:
		return phrase{"No answer. It may have started."}
	case trigger.StateHeld:
		return phrase{strings.TrimSuffix(sentence(whyHeld(itsTrigger, e.Reason)), ".")}
	case trigger.StateDiscarded:
		if e.Decided != nil && e.Decided.Action == trigger.ActionDiscard {
			return phrase{who(e.Decided.By) + " gave it up"}
		}
		return phrase{"It was given up with all that its trigger held"}
	}
	if run.Text != "" {
		return phrase{run.Text}
	}
	return phrase{strings.TrimSuffix(sentence(endWords[e.Outcome]), ".")}
}

// who names a person or a bot who did something, as the API says it: "token:mona".
func who(by string) string {
	if by == trigger.StormGuard || by == trigger.PausedByTriggerd {
		return "triggerd"
	}
	if _, name, ok := strings.Cut(by, ":"); ok {
		return name
	}
	return cmp.Or(by, "somebody")
}

// cardNumber shortens the name of a card where its board is known: "#12".
func cardNumber(name string) string {
	if i := strings.LastIndexByte(name, '#'); i >= 0 {
		return name[i:]
	}
	return name
}
