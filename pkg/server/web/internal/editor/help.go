package editor

import "strings"

// fieldSections has the manual's section for each field of a trigger. Fields of `then` use those of `do`.
var fieldSections = map[string]string{
	"title":    "docs/reference/triggers.md#titles",
	"disabled": "docs/triggers.md#pause-disable-or-delete",

	"on":          "docs/triggers.md#event-triggers",
	"on.command":  "docs/triggers.md#commands",
	"on.actors":   "docs/triggers.md#actors",
	"on.schedule": "docs/triggers.md#schedules",
	"on.zone":     "docs/triggers.md#schedules",
	"missed":      "docs/triggers.md#schedules",
	"overlap":     "docs/triggers.md#schedules",
	"digest":      "docs/reference/time.md#digests",

	"if":                "docs/triggers.md#conditions",
	"when":              "docs/triggers.md#cel-expressions",
	"for":               "docs/triggers.md#wait-for-time",
	"idle":              "docs/reference/time.md#inactivity",
	"wait_for_blockers": "docs/triggers.md#wait-for-blockers",
	"outsiders":         "docs/reference/outsiders.md#outsiders-events",

	"do":              "docs/triggers.md#actions",
	"do.due":          "docs/reference/triggers.md#due-dates",
	"do.create.due":   "docs/reference/triggers.md#due-dates",
	"do.create.links": "docs/reference/triggers.md#recurring-cards",
	"then":            "docs/triggers.md#actions",

	"bot":       "docs/bots.md",
	"args":      "docs/reference/expressions.md#expressions-in-args",
	"mode":      "docs/reference/triggers.md#promotion",
	"to_column": "docs/reference/triggers.md#promotion",
	"consume":   "docs/triggers.md#one-shot-labels",
	"rank":      "docs/triggers.md#one-shot-labels",
	"on_leave":  "docs/triggers.md#take-a-card-back",
	"order":     "docs/triggers.md#order",

	"approve":        "docs/troubleshooting.md#held-launches",
	"rounds":         "docs/triggers.md#rounds",
	"max_per_card":   "docs/triggers.md#limits",
	"max_per_minute": "docs/triggers.md#storm-guard",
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
