package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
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
	hookColumns       = columns("CONNECTION:name", "BOARD:board", "PATH:status.path", "NEW SECRET:status.rotating_since", "NOT FOUND:status.dangling…", "+PROVIDER:provider")
	projectionColumns = []column{{head: "PROJECTION", path: "name"}, {head: "STATE", show: onOff}, {head: "FROM", path: "from"}, {head: "TO", path: "to"}, {head: "NOT FOUND", path: "status.dangling", cut: true}}

	cardColumns = []column{
		{head: "CARD", show: cardName},
		{head: "TITLE", path: "title", cut: true},
		{head: "COLUMN", path: "column"},
		{head: "LABELS", path: "labels", cut: true},
		{head: "ASSIGNED", path: "assignees", cut: true},
		{head: "DUE", path: "due"},
		{head: "BOT", path: "bot"},
		{head: "CHANGED", path: "updated_at"},
		{head: "BOARD", path: "board", wide: true},
		{head: "ID", path: "id", wide: true},
	}
	eventColumns = []column{
		{head: "EVENT", path: "seq"},
		{head: "CARD", show: cardOf},
		{head: "KIND", show: eventKind},
		{head: "CHANGE", show: changeOf, cut: true},
		{head: "BY", show: actorOf, cut: true},
		{head: "WHEN", path: "at"},
	}
	commentColumns = []column{{head: "BY", show: commentAuthor}, {head: "WHEN", path: "at"}, {head: "TEXT", show: commentText, lines: true}, {head: "ID", path: "id", wide: true}}
	effectColumns  = []column{
		{head: "LAUNCH", show: func(i item) string { return trigger.ShortID(i.str("id")) }},
		{head: "CARD", show: cardOf},
		{head: "STATE", path: "state"},
		{head: "WHEN", path: "updated_at"},
		{head: "COST", show: costOf},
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

// actorOf returns the name of the actor of an event or a comment.
func actorOf(i item) string {
	if i.str("actor.kind") == string(tracker.ActorSystem) && slices.Contains([]string{"effects", "links"}, i.str("actor.id")) { // its own parts
		return "triggerd"
	}
	return cmp.Or(i.str("actor.name"), tracker.NameOf(i.str("actor.id")))
}

// commentAuthor returns the name of a comment's author, and marks an outsider.
func commentAuthor(i item) string {
	if i["outsider"] == true {
		return actorOf(i) + " (outsider)"
	}
	return actorOf(i)
}

// commentText returns a comment's text, without what an outsider may have hidden in it.
func commentText(i item) string {
	return trigger.Author{Outsider: i["outsider"] == true}.Visible(i.str("body"))
}

// eventKind returns an event's kind. An interrupted write leaves a number without an event.
func eventKind(i item) string {
	if i.str("source") == string(trigger.SourceVoid) {
		return "(unused number)"
	}
	return i.str("kind")
}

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

// effectOf decodes an effect. It returns an empty one if the item is none.
func effectOf(i item) *api.EffectDetail { return itemAs[api.EffectDetail](i) }

func itemAs[T any](i item) *T {
	var e T
	if text, err := json.Marshal(i); err == nil {
		_ = json.Unmarshal(text, &e) // the fields that can be decoded are enough
	}
	return &e
}

// whyEffect says in a few words what came of an effect, and why.
func whyEffect(i item) string {
	e := effectOf(i)
	if e.RunnerAbsent {
		return wording.Absent.Text
	}
	if e.OverBudget {
		return wording.NewWait(wording.WaitBudget).Text
	}
	row := e.Row()
	if last := i.str("last_error"); last != "" { // an entry of a trigger's log
		row.Errors = []trigger.AttemptError{{Message: last}}
	}
	text := wording.Of(row)
	if row.State == trigger.StateWaiting || row.Deferred() {
		text.Text = localTimes(cmp.Or(i.str("short"), text.Text)) // an entry of a trigger's log has its time only there
	}
	switch {
	case row.AwaitsBase():
		return "waits for the base branch" + wording.Colon(row.Run.Text)
	case row.Deferred() && row.Run.Deferral.FailsAt.IsZero():
		return "deferred, resumes " + wording.Ago(row.NotBefore) + wording.Colon(row.Run.Text)
	case text.Status == wording.NeedsInput:
		return strings.ToLower(text.Status.Word) + wording.Colon(text.Text)
	}
	return cmp.Or(text.Text, strings.ToLower(text.Status.Word))
}

var runColumns = []column{
	{head: "LAUNCH", show: func(i item) string { return trigger.ShortID(i.str("id")) }},
	{head: "CARD", show: cardOf},
	{head: "BOT", path: "bot"},
	{head: "STARTED", path: "run.started_at"},
	{head: "LAST REPORT", path: "run.heard_at", wide: true},
	{head: "COST", show: costOf},
	{head: "STATUS", show: runStatus, cut: true},
	{head: "URL", path: "run.url", wide: true},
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
		return "trigger " + i.str("name")
	}},
	{head: "TENANT", path: "tenant"},
	{head: "SINCE", path: "at"},
	{head: "BY", path: "by"},
	{head: "NOTE", path: "note", cut: true},
}

var subColumns = []column{
	{head: "TRIGGER", path: "name"},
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
	{head: "DOES", show: doOf, cut: true},
	{head: "FIRES WHEN", show: firesWhen, cut: true},
	{head: "NOTE", cut: true, show: func(i item) string {
		switch {
		case i.str("status.failing") != "":
			return "since " + wording.Ago(i.time("status.failing_since")) + ": " + i.str("status.failing")
		case i.str("status.paused_by") != "":
			return strings.TrimSuffix("by "+wording.Who(i.str("status.paused_by"))+": "+i.str("status.paused_why"), ": ")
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
	add("comment /%s", "on.command")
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
	add("for %s", "for")
	add("idle for %s", "idle")
	if digest, _ := i["digest"].(bool); digest {
		parts = append(parts, "as a digest")
	}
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
