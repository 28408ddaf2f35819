package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The columns of the tables.
var (
	BoardColumns = []output.Column{
		{Head: "BOARD", Path: "name"},
		{Head: "TITLE", Path: "status.title", Cut: true},
		{Head: "COLUMNS", Show: columnTitles, Cut: true},
		{Head: "IDS", Show: ColumnIDs, Wide: true},
		{Head: "DECLARED", Show: declaredVersion},
		{Head: "CHANGED", Path: "status.updated_at"},
	}
	BotColumns = []output.Column{
		{Head: "BOT", Path: "name"},
		{Head: "KIND", Path: "kind"},
		{Head: "URL", Path: "url", Cut: true},
		{Head: "WORKFLOW", Show: workflowOf, Cut: true},
		{Head: "REPLAY", Path: "replay"},
		{Head: "RATE", Path: "rate"},
		{Head: "NEW SECRET", Path: "status.rotating_since"},
		{Head: "CHANGED", Path: "status.updated_at"},
	}
	HookColumns       = output.Columns("CONNECTION:name", "BOARD:board", "PATH:status.path", "NEW SECRET:status.rotating_since", "NOT FOUND:status.dangling…", "+PROVIDER:provider")
	ProjectionColumns = []output.Column{{Head: "PROJECTION", Path: "name"}, {Head: "STATE", Show: onOff}, {Head: "FROM", Path: "from"}, {Head: "TO", Path: "to"}, {Head: "NOT FOUND", Path: "status.dangling", Cut: true}}

	CardColumns = []output.Column{
		{Head: "CARD", Show: CardName},
		{Head: "TITLE", Path: "title", Cut: true},
		{Head: "COLUMN", Path: "column"},
		{Head: "LABELS", Path: "labels", Cut: true},
		{Head: "ASSIGNED", Path: "assignees", Cut: true},
		{Head: "DUE", Path: "due"},
		{Head: "BOT", Path: "bot"},
		{Head: "CHANGED", Path: "updated_at"},
		{Head: "BOARD", Path: "board", Wide: true},
		{Head: "ID", Path: "id", Wide: true},
	}
	EventColumns = []output.Column{
		{Head: "EVENT", Path: "seq"},
		{Head: "CARD", Show: CardOf},
		{Head: "KIND", Show: eventKind},
		{Head: "CHANGE", Show: changeOf, Cut: true},
		{Head: "BY", Show: actorOf, Cut: true},
		{Head: "WHEN", Path: "at"},
	}
	CommentColumns = []output.Column{{Head: "BY", Show: commentAuthor}, {Head: "WHEN", Path: "at"}, {Head: "TEXT", Show: commentText, Lines: true}, {Head: "ID", Path: "id", Wide: true}}
	EffectColumns  = []output.Column{
		{Head: "LAUNCH", Show: func(i output.Item) string { return trigger.ShortID(i.Str("id")) }},
		{Head: "CARD", Show: CardOf},
		{Head: "STATE", Path: "state"},
		{Head: "WHEN", Path: "updated_at"},
		{Head: "COST", Show: costOf},
		{Head: "WHY", Show: whyEffect, Cut: true},
		{Head: "BOT", Path: "bot", Wide: true},
		{Head: "ATTEMPTS", Path: "attempts", Wide: true},
		{Head: "ID", Path: "id", Wide: true},
	}
)

// workflowOf is what a bot of the kind github starts.
func workflowOf(i output.Item) string {
	return strings.TrimSpace(i.Str("github.repository") + " " + cmp.Or(i.Str("github.workflow"), i.Str("github.event")))
}

// ImportOf says how far the import of a hook's issues is.
func ImportOf(i output.Item) string {
	if i.Str("status.github.import.began_at") == "" {
		return ""
	}
	return fmt.Sprintf("%s of %s issues", i.Str("status.github.import.done"), i.Str("status.github.import.total"))
}

func onOff(i output.Item) string {
	if i["disabled"] == true {
		return "off"
	}
	return "on"
}

// CardName is what people call a card.
func CardName(i output.Item) string { return cmp.Or(i.Str("shown_name"), i.Str("name"), i.Str("id")) }

// CardOf is what people call the card of an event or effect.
func CardOf(i output.Item) string {
	return cmp.Or(i.Str("shown_name"), i.Str("card"), i.Str("card_id"))
}

// actorOf returns the name of the actor of an event or a comment.
func actorOf(i output.Item) string {
	if i.Str("actor.kind") == string(tracker.ActorSystem) && slices.Contains([]string{"effects", "links"}, i.Str("actor.id")) { // its own parts
		return "triggerd"
	}
	name := cmp.Or(i.Str("actor.name"), tracker.NameOf(i.Str("actor.id")))
	if undone := i.Str("action.undoes"); undone != "" {
		return name + " (undo of " + undone + ")"
	}
	return name
}

// commentAuthor returns the name of a comment's author, and marks an outsider.
func commentAuthor(i output.Item) string {
	if i["outsider"] == true {
		return actorOf(i) + " (outsider)"
	}
	return actorOf(i)
}

// commentText returns a comment's text, without what an outsider may have hidden in it.
func commentText(i output.Item) string {
	return trigger.Author{Outsider: i["outsider"] == true}.Visible(i.Str("body"))
}

// eventKind returns an event's kind. An interrupted write leaves a number without an event.
func eventKind(i output.Item) string {
	if i.Str("source") == string(trigger.SourceVoid) {
		return "(unused number)"
	}
	return i.Str("kind")
}

// changeOf says what an event changed.
func changeOf(i output.Item) string {
	var parts []string
	from, to := i.Str("from_column"), i.Str("to_column")
	switch {
	case from != "" && to != "":
		parts = append(parts, from+" → "+to)
	case from+to != "":
		parts = append(parts, from+to)
	}
	for _, of := range [][2]string{{"added", "+"}, {"removed", "-"}} {
		list, _ := i[of[0]].([]any)
		for _, name := range list {
			parts = append(parts, of[1]+output.Cell("", name))
		}
	}
	if refused := output.ItemAs[tracker.BoardEvent](i).Refused; len(refused) > 0 {
		parts = slices.Insert(parts, 0, wording.Refused(refused))
	}
	return strings.Join(parts, ", ")
}

// EffectOf decodes an effect. It returns an empty one if the item is none.
func EffectOf(i output.Item) *api.EffectDetail { return output.ItemAs[api.EffectDetail](i) }

// whyEffect says in a few words what came of an effect, and why.
func whyEffect(i output.Item) string {
	e := EffectOf(i)
	if e.RunnerAbsent {
		return wording.Absent.Text
	}
	row := e.Row()
	if last := i.Str("last_error"); last != "" { // an entry of a trigger's log
		row.Errors = []trigger.AttemptError{{Message: last}}
	}
	text := wording.Of(row)
	if row.State == trigger.StateWaiting || row.State == trigger.StateDone || row.Deferred() {
		text.Text = output.LocalTimes(cmp.Or(i.Str("short"), text.Text)) // an entry of a trigger's log has its details only there
	}
	switch {
	case wording.Delayed(row):
		return text.Text
	case row.AwaitsBase():
		return "waits for the base branch" + wording.Colon(row.Run.Text)
	case row.Deferred() && row.Run.Deferral.FailsAt.IsZero():
		return "deferred, resumes " + wording.Ago(row.NotBefore) + wording.Colon(row.Run.Text)
	case text.Status == wording.NeedsInput:
		return strings.ToLower(text.Status.Word) + wording.Colon(text.Text)
	case i.Str("write.state") == string(ops.WriteFailed): // in a trigger's log. It comes first, because a terminal cuts the line
		return i.Str("write.text") + " (" + i.Str("changed") + ")"
	case i.Str("write.text") != "":
		return i.Str("changed") + "; " + i.Str("write.text")
	}
	return cmp.Or(i.Str("changed"), text.Text, strings.ToLower(text.Status.Word))
}

// RunColumns are the columns of a list of runs.
var RunColumns = []output.Column{
	{Head: "LAUNCH", Show: func(i output.Item) string { return trigger.ShortID(i.Str("id")) }},
	{Head: "CARD", Show: CardOf},
	{Head: "BOT", Path: "bot"},
	{Head: "STARTED", Path: "run.started_at"},
	{Head: "LAST REPORT", Path: "run.heard_at", Wide: true},
	{Head: "COST", Show: costOf},
	{Head: "STATUS", Show: runStatus, Cut: true},
	{Head: "URL", Path: "run.url", Wide: true},
}

// PauseColumns are the columns of a list of pauses.
var PauseColumns = []output.Column{
	{Head: "PAUSED", Show: func(i output.Item) string {
		switch scope := i.Str("scope"); scope {
		case "fleet":
			return "everything"
		case "tenant":
			if i["admin_only"] == true {
				return "tenant " + i.Str("tenant") + " (admin only)"
			}
			return "tenant " + i.Str("tenant")
		case "bot":
			return "bot " + i.Str("bot")
		}
		return "trigger " + i.Str("name")
	}},
	{Head: "TENANT", Path: "tenant"},
	{Head: "SINCE", Path: "at"},
	{Head: "BY", Path: "by"},
	{Head: "NOTE", Path: "note", Cut: true},
}

// SubColumns are the columns of a list of triggers.
var SubColumns = []output.Column{
	{Head: "TRIGGER", Path: "name"},
	{Head: "TITLE", Path: "title", Cut: true},
	{Head: "STATE", Show: func(i output.Item) string {
		switch {
		case i["disabled"] == true:
			return "off"
		case i.Str("status.paused_by") != "":
			return "paused"
		case i.Str("status.failing") != "":
			return "failing"
		}
		return "on"
	}},
	{Head: "BOT", Path: "bot"},
	{Head: "DOES", Show: doOf, Cut: true},
	{Head: "FIRES WHEN", Cut: true, Show: func(i output.Item) string {
		return words.Of(output.ItemAs[trigger.SubscriptionSpec](i), words.Names{}).Outline()
	}},
	{Head: "NOTE", Cut: true, Show: func(i output.Item) string {
		switch {
		case i.Str("status.failing") != "":
			return "since " + wording.Ago(i.Time("status.failing_since")) + ": " + i.Str("status.failing")
		case i.Str("status.paused_by") != "":
			return strings.TrimSuffix("by "+wording.Who(i.Str("status.paused_by"))+": "+i.Str("status.paused_why"), ": ")
		case i.Str("status.dangling") != "":
			return "not found: " + i.Str("status.dangling")
		}
		return ""
	}},
}

// NextTimes lists the next times of a subscription's schedule.
func NextTimes(i output.Item) string {
	var times []time.Time
	list, _ := output.Mapping(i["status"])["next"].([]any)
	for _, text := range list {
		if at, err := time.Parse(time.RFC3339, output.Cell("", text)); err == nil {
			times = append(times, at)
		}
	}
	return config.ShowTimes(times)
}

// SkippedTimes says which times of the schedule were skipped last, and why.
func SkippedTimes(i output.Item) string {
	from, to := i.Time("status.skipped.from"), i.Time("status.skipped.to")
	if from.IsZero() {
		return ""
	}
	return (&trigger.Skipped{From: from, To: to, Why: trigger.SkipReason(i.Str("status.skipped.why"))}).Text()
}

// OtherFields returns a column for each field that is set and that cols don't show, so that a new
// field is not forgotten.
func OtherFields(i output.Item, cols []output.Column) (others []output.Column) {
	for _, name := range slices.Sorted(maps.Keys(i)) {
		shown := slices.ContainsFunc(cols, func(c output.Column) bool {
			return strings.EqualFold(c.Head, name) || c.Path == name || strings.HasPrefix(c.Path, name+".")
		})
		if !shown && i[name] != false {
			others = append(others, output.Column{Head: strings.ReplaceAll(name, "_", " "), Path: name})
		}
	}
	return others
}

// doOf says what a trigger's `do` does.
func doOf(i output.Item) string {
	if s := output.ItemAs[trigger.SubscriptionSpec](i); s.Do != nil {
		return wording.Does(s.Do, nil)
	}
	return ""
}

// ThenOf says what the actions of a trigger's `then` do.
func ThenOf(i output.Item) string {
	var parts []string
	for m, a := range output.ItemAs[trigger.SubscriptionSpec](i).Then.All() {
		parts = append(parts, string(m)+": "+wording.Does(a, nil))
	}
	return strings.Join(parts, "; ")
}

// ColumnsOf returns the columns of a board.
func ColumnsOf(board output.Item) (columns []tracker.Column) {
	list, _ := board["columns"].([]any)
	for _, c := range list {
		columns = append(columns, tracker.Column{ID: output.Mapping(c).Str("id"), Name: output.Mapping(c).Str("name")})
	}
	return columns
}

// columnTitles lists the columns of a board by name.
func columnTitles(board output.Item) string {
	var titles []string
	for _, c := range ColumnsOf(board) {
		titles = append(titles, c.Title())
	}
	return strings.Join(titles, ", ")
}

// declaredVersion says which version of a declared board is stored; "" for another board.
func declaredVersion(board output.Item) string {
	status := output.ItemAs[api.BoardStatus](output.Mapping(board["status"]))
	switch {
	case status.Retired:
		return fmt.Sprintf("deleted in version %d", status.Version)
	case status.Declared:
		return fmt.Sprintf("version %d", status.Version)
	}
	return ""
}

// RetiredColumns lists the columns that an application has removed from a board, and that still have cards.
func RetiredColumns(board output.Item) string {
	return columnTitles(output.Item{"columns": output.Mapping(board["status"])["retired_columns"]})
}

// ColumnIDs lists the columns of a board by id.
func ColumnIDs(i output.Item) string {
	var ids []string
	for _, c := range ColumnsOf(i) {
		ids = append(ids, c.ID)
	}
	return strings.Join(ids, ", ")
}

// runStatus is whyEffect for a table that has no column for the state.
func runStatus(i output.Item) string {
	row := EffectOf(i).Row()
	word := strings.ToLower(wording.Of(row).Status.Word)
	why := whyEffect(i)
	switch {
	case row.State == trigger.StateRunning, strings.HasPrefix(why, word):
		return why
	case row.RunFailed(), row.Outcome == trigger.OutcomeSucceeded:
		why = wording.Unmarked(row.LatestRun().Text)
	}
	return word + wording.Colon(why)
}

func costOf(i output.Item) string { return wording.RunCost(EffectOf(i).Run) }

// TenantColumns are the columns of a list of tenants.
var TenantColumns = []output.Column{
	{Head: "TENANT", Path: "tenant_id"},
	{Head: "NAME", Path: "name", Cut: true},
	{Head: "STATE", Show: func(i output.Item) string {
		if i["paused"] == true && i.Str("status") == "active" {
			return "paused"
		}
		return i.Str("status")
	}},
	{Head: "EVENTS", Path: "seq"},
	{Head: "UNREAD", Show: func(i output.Item) string { return strings.TrimPrefix(i.Str("lag_events"), "0") }},
	{Head: "FOR", Show: func(i output.Item) string {
		s, _ := strconv.ParseFloat(i.Str("lag_seconds"), 64)
		if s == 0 {
			return ""
		}
		return wording.Span(time.Duration(s * float64(time.Second)))
	}},
	{Head: "RUNS THIS MONTH", Show: func(i output.Item) string { return strings.TrimPrefix(i.Str("member_runs"), "0") }},
	{Head: "MEMBER LIMITS", Show: func(i output.Item) string {
		var limits trigger.MemberLimits
		for _, f := range member.LimitFields(&limits) {
			*f.Limit = trigger.Limit(i.Str("effective_member_limits." + f.Name))
		}
		return member.FormatLimits(limits)
	}},
	{Head: "CURSOR", Path: "cursor", Wide: true},
	{Head: "OPEN HOLES", Show: func(i output.Item) string { return strings.TrimPrefix(i.Str("open_holes"), "0") }},
	{Head: "POISON WATCH", Show: func(i output.Item) string {
		if i["poison"] == nil {
			return ""
		}
		return fmt.Sprintf("seq %s, %s attempts since %s", i.Str("poison.seq"), i.Str("poison.tries"), i.Str("poison.since"))
	}},
	{Head: "RETRY AT", Path: "retry_at"},
}
