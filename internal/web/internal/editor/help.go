package editor

import "strings"

// fieldSections has the manual's section for each field of a trigger. Fields of `then` use those of `do`.
var fieldSections = map[string]string{
	"title":    "docs/reference/editing.md#names-and-titles",
	"disabled": "docs/triggers.md#pause-disable-or-delete-a-trigger",

	"on":          "docs/triggers.md#event-triggers",
	"on.cards":    "docs/pull-request-rules.md#choose-issues-or-pull-requests",
	"on.command":  "docs/triggers.md#slash-commands-in-comments",
	"on.actors":   "docs/triggers.md#choose-who-can-fire-a-trigger-and-ignore-bots",
	"on.schedule": "docs/time.md#schedules",
	"on.zone":     "docs/time.md#schedules",
	"missed":      "docs/time.md#schedules",
	"overlap":     "docs/time.md#schedules",
	"digest":      "docs/time.md#send-a-daily-or-weekly-digest-of-cards",
	"feed":        "docs/reference/feed.md",
	"compact":     "docs/reference/feed.md#compact-launches",

	"if":                "docs/triggers.md#conditions",
	"when":              "docs/triggers.md#cel-expressions-and-regex-matching",
	"for":               "docs/time.md#wait-for-time",
	"idle":              "docs/time.md#fire-after-inactivity",
	"wait_for_blockers": "docs/reference/launch-control.md#wait-for-blockers",
	"outsiders":         "docs/outsiders.md#keep-strangers-from-starting-a-bot",

	"do":              "docs/actions.md",
	"do.due":          "docs/actions.md#set-a-due-date",
	"do.lock":         "docs/tracker-rules.md#lock-a-conversation",
	"do.create.due":   "docs/actions.md#set-a-due-date",
	"do.create.links": "docs/actions.md#create-recurring-cards",
	"then":            "docs/actions.md#update-the-card-as-a-bot-works",

	"bot":       "docs/bots.md",
	"args":      "docs/reference/expressions.md#expressions-in-args",
	"mode":      "docs/reference/actions.md#promotion",
	"to_column": "docs/reference/actions.md#promotion",
	"consume":   "docs/triggers.md#one-shot-labels",
	"rank":      "docs/triggers.md#one-shot-labels",
	"on_leave":  "docs/reference/launch-control.md#cancel-a-launch-by-moving-its-card-back",
	"order":     "docs/reference/launch-control.md#send-launches-in-order",

	"approve":        "docs/reference/launch-control.md#limit-concurrent-runs-and-launches-or-require-approval",
	"rounds":         "docs/reference/launch-control.md#rounds",
	"max_per_card":   "docs/reference/launch-control.md#limit-concurrent-runs-and-launches-or-require-approval",
	"max_per_minute": "docs/reference/launch-control.md#storm-guard",
}

const (
	loopsSection    = "docs/triggers.md#loops"
	warningsSection = "docs/reference/input.md#warnings"
)

// FieldSection returns the manual's section for a field of a trigger, such as on.kinds[0]. A field without its
// own section has that of the field around it. An unknown field has the list of warnings.
func FieldSection(field string) string {
	field = plainField(field)
	for {
		if section, found := fieldSections[field]; found {
			return section
		}
		dot := strings.LastIndex(field, ".")
		if dot < 0 {
			return warningsSection
		}
		field = field[:dot]
	}
}

// warningSection returns the manual's section for a warning about a field.
func warningSection(field string) string {
	if plainField(field) == "do" { // only a loop concerns a whole action
		return loopsSection
	}
	return FieldSection(field)
}
