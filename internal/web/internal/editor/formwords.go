package editor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// fieldLabels has what forms call the API's fields. Those of an action are below "do".
var fieldLabels = map[string]string{
	"on": "What happens", "on.kinds": "What happens", "on.board": "Board", "on.from": "From column", "on.to": "To column", "on.command": "Command",
	"on.schedule": "Schedule", "on.zone": "Time zone", "on.actors": "Who can start it", "if": "Conditions", "if.columns": "Column",
	"if.labels_all": "Has the label", "if.labels_any": "Has one of the labels", "if.labels_none": "But not", "if.assignees": "Assigned to",
	"when": "Extra condition", "for": "Duration", "consume": "The label", "args": "What it sends", "to_column": "Column of the assigned card",
	"on_leave": "If the card is taken back", "max_per_card": "Times per card per day", "max_per_minute": "Times per minute",
	cardsField: "Which cards", "idle": "Time without activity", "args.text": "Message", "outsiders": "If an outsider starts it",

	"do": "Action", "do.move": "Move to", "do.add_labels": "Add labels", "do.remove_labels": "Remove labels", "do.assign": "Assign",
	"do.unassign": "Unassign", "do.comment": "Comment", "do.create.title": "Title", "do.create.board": "On the board",
	"do.create.column": "In the column", "do.create.labels": "With the labels", "do.create.links": "With the links", "do.create.body": "Its description",
	"do.due": "Due date", "do.create.due": "With the due date", "do.lock": "Conversation",
	"do.create.assignees": "With the assignees", "do.create.issue": "Create it as", "do.create.repository": "Repository or team",

	"inputs": "Inputs", "for_members": "Members’ triggers may launch it",

	"url": "Address", "stop_url": "Address for stops", "max_running": "Concurrent runs", "silent_after": "Run is lost after no report for",
	"rate": "Rate", "max_duration": "Stop a run after", "retry_runs": "Retries of a failed run", "may": "What a run may do",
	"daily_budget": "Daily budget", "daily_budget.cost": "Daily budget", "daily_budget.currency": "Currency", "daily_budget.tokens": "Daily budget of tokens",
	"amqp.exchange": "Exchange", "amqp.routing_key": "Routing key", "github.repository": "Repository", "github.workflow": "Workflow",
	"github.ref": "Branch", "github.id_input": "Input for the launch’s id", "github.event": "Dispatch event",
	"answer.statuses": "Further statuses", "answer.accepted": "Accepted if", "answer.run_id": "Run’s id", "answer.run_url": "Run’s link",

	"blocked_by": "Blocker", "add": "What you added", "id": "Name", "ttl": "Expiry", "note": "Reason", "follow": "What should become cards",
	"app_id": "App ID", "link_pull_requests": "Link pull requests", "pull_requests": "Cards for pull requests",
}

// apiTerms has the words for what messages say in the notation of the API, apart from fields and events.
var apiTerms = map[string]string{
	"`reports: true`":               "a bot that reports its runs",
	"when: ":                        "the extra condition ",
	"^[A-Za-z_][A-Za-z0-9_]{0,62}$": "the form of task_2, with letters, digits and _",
	"[a-z0-9][a-z0-9-]{0,62}":       "the form of my-name, with lower-case letters, digits and hyphens",
	"^[a-z0-9][a-z0-9-]{0,62}$":     "the form of my-name, with lower-case letters, digits and hyphens",
}

var (
	// term matches what may be in the notation of the API. It also matches quoted text, which stays as it is.
	term = lazyregexp.MustCompile(`"(?:[^"\\]|\\.)*"|\B'[^']*'|` + "`[^`]*`" + `|\bwhen: |\^?\[[aA]-\S+\}\$?|[\w/-]+(?:\.[\w/-]+)*`)
	// pathNoise matches what a field's label does not depend on, and actionPath the path of an action in `then`.
	pathNoise  = lazyregexp.MustCompile(`^(?:body|query)\.|\[.*`)
	actionPath = lazyregexp.MustCompile(`^then\.\w+`)
)

// plainField returns a field's path without indexes, and with "do" for any action.
func plainField(path string) string {
	return actionPath.ReplaceAllString(pathNoise.ReplaceAllString(path, ""), "do")
}

// FieldLabel returns what forms call a field of the API.
func FieldLabel(path string) string {
	path = plainField(path)
	root, _, _ := strings.Cut(path, ".")
	return cmp.Or(fieldLabels[path], fieldLabels[root], wording.Capital(strings.ReplaceAll(root, "_", " ")))
}

// FormWords returns a message of the API about a field, with labels in place of the fields and events that it names.
func FormWords(field, text string) string {
	return term.ReplaceAllStringFunc(text, func(found string) string {
		label := ""
		if strings.ContainsAny(found, "._") {
			label = cmp.Or(fieldLabels[actionPath.ReplaceAllString(found, "do")], fieldLabels["do."+found])
		}
		if label == "" && field != "when" { // an expression compares kinds as they are written
			label = eventWords(tracker.Kind(found))
		}
		if label != "" {
			return "“" + label + "”"
		}
		return cmp.Or(apiTerms[found], found)
	})
}

// eventWords says what an event of a built-in kind reports; "" for any other kind.
func eventWords(kind tracker.Kind) string {
	for _, start := range starts {
		if slices.Equal(start.kinds, []tracker.Kind{kind}) {
			return start.words
		}
	}
	for _, h := range wording.Happenings {
		if slices.Equal(h.Kinds, []tracker.Kind{kind}) {
			return h.Subject + " " + h.Words
		}
	}
	return ""
}

// FieldSentence says what is wrong with a field, without the field beside it.
func FieldSentence(field, text string) string {
	return wording.Sentence(FieldLabel(field) + ": " + FormWords(field, text))
}
