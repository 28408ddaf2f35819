package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The columns of the tables, and the words in them.

var (
	boardColumns = []column{{head: "BOARD", path: "name"}, {head: "COLUMNS", show: columnTitles, cut: true}, {head: "IDS", show: columnIDs, wide: true}, {head: "CHANGED", path: "status.updated_at"}}
	botColumns   = []column{
		{head: "BOT", path: "name"},
		{head: "KIND", path: "kind"},
		{head: "URL", path: "url", cut: true},
		{head: "WORKFLOW", show: workflowOf, cut: true},
		{head: "REPLAY", path: "replay"},
		{head: "NEW SECRET", path: "status.rotating_since"},
		{head: "CHANGED", path: "status.updated_at"},
	}
	hookColumns       = columns("HOOK:name", "BOARD:board", "PATH:status.path", "NEW SECRET:status.rotating_since", "NOT FOUND:status.dangling…", "+PROVIDER:provider")
	projectionColumns = []column{{head: "PROJECTION", path: "name"}, {head: "STATE", show: onOff}, {head: "FROM", path: "from"}, {head: "TO", path: "to"}, {head: "NOT FOUND", path: "status.dangling", cut: true}}

	cardColumns = []column{
		{head: "CARD", show: cardName},
		{head: "TITLE", path: "title", cut: true},
		{head: "COLUMN", path: "column"},
		{head: "LABELS", path: "labels", cut: true},
		{head: "ASSIGNED", path: "assignees", cut: true},
		{head: "BOT", path: "bot"},
		{head: "CHANGED", path: "updated_at"},
		{head: "BOARD", path: "board", wide: true},
		{head: "ID", path: "id", wide: true},
	}
	eventColumns = []column{
		{head: "EVENT", path: "seq"},
		{head: "CARD", show: cardOf},
		{head: "KIND", path: "kind"},
		{head: "CHANGE", show: changeOf, cut: true},
		{head: "BY", show: func(i item) string { return cmp.Or(i.str("actor.name"), i.str("actor.id")) }, cut: true},
		{head: "WHEN", path: "at"},
	}
	effectColumns = []column{
		{head: "EFFECT", show: func(i item) string { return trigger.ShortID(i.str("id")) }},
		{head: "CARD", show: cardOf},
		{head: "STATE", path: "state"},
		{head: "WHEN", path: "updated_at"},
		{head: "WHY", show: whyEffect, cut: true},
		{head: "BOT", path: "bot", wide: true},
		{head: "ATTEMPTS", path: "attempts", wide: true},
		{head: "ID", path: "id", wide: true},
	}
)

// workflowOf is what a bot of the kind github starts.
func workflowOf(i item) string {
	return strings.TrimSpace(i.str("github.repository") + " " + cmp.Or(i.str("github.workflow"), i.str("github.event")))
}

// importOf says how far the import of a hook's issues is.
func importOf(i item) string {
	if i.str("status.github.import.began_at") == "" {
		return ""
	}
	return fmt.Sprintf("%s of %s issues", i.str("status.github.import.done"), i.str("status.github.import.total"))
}

func onOff(i item) string {
	if i["disabled"] == true {
		return "off"
	}
	return "on"
}

// cardName is what people call a card.
func cardName(i item) string { return cmp.Or(i.str("name"), i.str("id")) }

// cardOf is what people call the card of an event or effect.
func cardOf(i item) string { return cmp.Or(i.str("card"), i.str("card_id")) }

// changeOf says what an event changed.
func changeOf(i item) string {
	var parts []string
	from, to := i.str("from_column"), i.str("to_column")
	switch {
	case from != "" && to != "":
		parts = append(parts, from+" → "+to)
	case from+to != "":
		parts = append(parts, from+to)
	}
	for _, of := range [][2]string{{"added", "+"}, {"removed", "-"}} {
		list, _ := i[of[0]].([]any)
		for _, name := range list {
			parts = append(parts, of[1]+cell("", name))
		}
	}
	return strings.Join(parts, ", ")
}

// unlaunched says why a done effect launched nothing.
var unlaunched = map[trigger.Outcome]string{
	trigger.OutcomeOneShotSpent:         "another subscription took the label",
	trigger.OutcomeLabelTakenOff:        "the label was taken off",
	trigger.OutcomeSubscriptionGone:     "the subscription was deleted",
	trigger.OutcomeSubscriptionDisabled: "the subscription was disabled",
	trigger.OutcomeNoLongerMatches:      "it no longer matched",
	trigger.OutcomeCardGone:             "the card was deleted",
	trigger.OutcomeBotGone:              "the bot was deleted",
	trigger.OutcomeLoopCut:              "cut, to end a loop",
	trigger.OutcomeOutsiderIgnored:      "an outsider caused it, and is ignored",
	trigger.OutcomeWritten:              "wrote to GitHub",
	trigger.OutcomeUpToDate:             "GitHub is up to date",
	trigger.OutcomeHookChanged:          "the hook no longer writes to GitHub",
	trigger.OutcomeNoComments:           "GitHub takes no comments on this issue",
}

// whyHeld says what a held effect waits for.
var whyHeld = map[trigger.Reason]string{
	trigger.ReasonPaused:   "the subscription is paused",
	trigger.ReasonStorm:    "the storm guard paused the subscription",
	trigger.ReasonDisabled: "the subscription was disabled after it had spent a label",
	trigger.ReasonDeleted:  "the subscription was deleted after it had spent a label",
	trigger.ReasonChanged:  "it no longer matches, after it had spent a label",

	trigger.ReasonApproval:  "it needs a person's yes",
	trigger.ReasonCardLimit: "it has launched for the card too often (max_per_card)",

	trigger.ReasonOutsider:     "an outsider caused it: read the card before you release it",
	trigger.ReasonOutsiderEdit: "an outsider has edited the card since: read it before you release it",
}

// errorText returns the error of an attempt, with the reason that the bot gave.
func errorText(e item) string {
	return (&trigger.AttemptError{Message: e.str("message"), Said: e.str("said")}).Text()
}

// whyEffect says in a few words what came of an effect, and why.
func whyEffect(i item) string {
	last := i.str("last_error")
	if errs, _ := i["errors"].([]any); len(errs) > 0 {
		last = errorText(mapping(errs[len(errs)-1]))
	}
	after := func(text string) string { return strings.TrimSuffix(text+": "+last, ": ") }
	switch trigger.State(i.str("state")) {
	case trigger.StateDone:
		switch outcome := trigger.Outcome(i.str("outcome")); outcome {
		case trigger.OutcomeLaunched:
			return strings.TrimSuffix("launched, run "+i.str("run_id"), ", run ")
		case trigger.OutcomeSucceeded, trigger.OutcomeStopped:
			return strings.TrimSuffix(string(outcome)+": "+i.str("run.text"), ": ")
		case trigger.OutcomePromoted:
			return "the bot is on the card"
		default:
			return cmp.Or(unlaunched[outcome], string(outcome))
		}
	case trigger.StateFailed:
		switch reason := trigger.Reason(i.str("reason")); reason {
		case trigger.ReasonExhausted:
			return after("after " + i.str("attempts") + " attempts")
		case trigger.ReasonRunFailed:
			return strings.TrimSuffix("the run failed: "+i.str("run.text"), ": ")
		case trigger.ReasonRunLost:
			return "the run is lost: " + i.str("run.text")
		}
		return cmp.Or(last, i.str("reason"))
	case trigger.StateReconcile:
		return "the bot may have got it, and must not get it twice"
	case trigger.StateHeld:
		return whyHeld[trigger.Reason(i.str("reason"))]
	case trigger.StatePending:
		if i.str("attempts") == "0" { // it was not sent
			return last
		}
		return after("attempt " + i.str("attempts") + " failed")
	case trigger.StateDiscarded:
		if i.str("decided.action") != string(trigger.ActionDiscard) {
			return "the subscription was resumed without it"
		}
		return strings.TrimSuffix("by "+i.str("decided.by")+": "+i.str("decided.note"), ": ")
	case trigger.StateRunning:
		return runText(i)
	case trigger.StateClaimed:
		return fmt.Sprintf("attempt %s is under way", i.str("attempts"))
	}
	return ""
}

var runColumns = []column{
	{head: "EFFECT", show: func(i item) string { return trigger.ShortID(i.str("id")) }},
	{head: "CARD", show: cardOf},
	{head: "BOT", path: "bot"},
	{head: "BEGAN", path: "run.started_at"},
	{head: "HEARD", path: "run.heard_at"},
	{head: "WHAT", show: runText, cut: true},
	{head: "WHERE", path: "run.url", wide: true},
}

// runText says what a run does, in the bot's words.
func runText(i item) string {
	text := i.str("run.text")
	switch trigger.RunState(i.str("run.state")) {
	case trigger.RunNeedsInput:
		text = strings.TrimSuffix("needs you: "+text, ": ")
	case trigger.RunGoing:
		text = cmp.Or(text, "running")
	}
	if i.str("run.stop_at") != "" {
		text = "told to stop; " + text
	}
	return text
}

var pauseColumns = []column{
	{head: "PAUSED", show: func(i item) string {
		switch scope := i.str("scope"); scope {
		case "fleet":
			return "everything"
		case "tenant":
			return "tenant " + i.str("tenant")
		case "bot":
			return "bot " + i.str("bot")
		}
		return "subscription " + i.str("name")
	}},
	{head: "TENANT", path: "tenant"},
	{head: "SINCE", path: "at"},
	{head: "BY", path: "by"},
	{head: "NOTE", path: "note", cut: true},
}

var subColumns = []column{
	{head: "SUBSCRIPTION", path: "name"},
	{head: "STATE", show: func(i item) string {
		switch {
		case i["disabled"] == true:
			return "off"
		case i.str("status.paused_by") != "":
			return "paused"
		case i.str("status.failing") != "":
			return "failing"
		}
		return "on"
	}},
	{head: "BOT", path: "bot"},
	{head: "FIRES WHEN", show: firesWhen, cut: true},
	{head: "NOTE", cut: true, show: func(i item) string {
		switch {
		case i.str("status.failing") != "":
			return "since " + ago(i.time("status.failing_since")) + ": " + i.str("status.failing")
		case i.str("status.paused_by") != "":
			return strings.TrimSuffix("by "+i.str("status.paused_by")+": "+i.str("status.paused_why"), ": ")
		case i.str("status.dangling") != "":
			return "not found: " + i.str("status.dangling")
		}
		return ""
	}},
}

// nextTimes lists the next times of a subscription's schedule.
func nextTimes(i item) string {
	var times []time.Time
	list, _ := mapping(i["status"])["next"].([]any)
	for _, text := range list {
		if at, err := time.Parse(time.RFC3339, cell("", text)); err == nil {
			times = append(times, at)
		}
	}
	return config.ShowTimes(times)
}

// skippedTimes says which times of the schedule were skipped last, and why.
func skippedTimes(i item) string {
	from, to := i.time("status.skipped.from"), i.time("status.skipped.to")
	if from.IsZero() {
		return ""
	}
	return (&trigger.Skipped{From: from, To: to, Why: trigger.SkipReason(i.str("status.skipped.why"))}).Text()
}

// firesWhen says in a few words when a subscription fires.
func firesWhen(i item) string {
	var parts []string
	add := func(format, path string) {
		if v := i.str(path); v != "" {
			parts = append(parts, fmt.Sprintf(format, v))
		}
	}
	add("%s", "on.schedule")
	add("%s", "on.zone")
	add("%s", "on.kinds")
	add("from %s", "on.from")
	add("to %s", "on.to")
	add("in %s", "if.columns")
	add("with %s", "if.labels_all")
	add("with one of %s", "if.labels_any")
	add("without %s", "if.labels_none")
	add("assigned to %s", "if.assignees")
	add("by %s", "on.actors")
	add("on %s", "on.board")
	add("when %s", "when")
	return strings.Join(parts, ", ")
}

// otherFields returns a column for each field that is set and that cols don't show, so that a new
// field is not forgotten.
func otherFields(i item, cols []column) (others []column) {
	for _, name := range slices.Sorted(maps.Keys(i)) {
		shown := slices.ContainsFunc(cols, func(c column) bool {
			return strings.EqualFold(c.head, name) || c.path == name || strings.HasPrefix(c.path, name+".")
		})
		if !shown && i[name] != false {
			others = append(others, column{head: strings.ReplaceAll(name, "_", " "), path: name})
		}
	}
	return others
}
