package phrasebook

import (
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// This file has the expressions in an action's texts that have words.

// spreadIndex picks one of several entries by a multiplicative hash of the card's number. The factor is the golden
// ratio's, which also spreads numbers with gaps, such as those of issues that alternate with pull requests.
const spreadIndex = "card.number * 618 %% 1000 * %d / 1000"

// Turns returns the assignee that stands for one of the people, by that hash. There must be at least one.
func Turns(people []string) string {
	var names []string
	for _, name := range people {
		names = append(names, exprsource.Quote(name))
	}
	return fmt.Sprintf("${[%s]["+spreadIndex+"]}", strings.Join(names, ", "), len(names))
}

// SpreadIndex returns the index that Turns writes for a number of people, without spaces.
func SpreadIndex(people int) string {
	return strings.ReplaceAll(fmt.Sprintf(spreadIndex, people), " ", "")
}

// ReadTurns is the reverse of Turns, and also reads the plain remainder that earlier versions wrote. It returns nil
// for any other text.
func ReadTurns(text string) (people []string) {
	source, _ := exprtext.Whole(text)
	e := exprsource.Of(source)
	var literals []string
	for i, token := range e.Tokens {
		if name, ok := e.Literal(i); ok && name != "" && name == Clean(name) {
			literals = append(literals, token.Text)
			people = append(people, name)
		}
	}
	index, listed := strings.CutPrefix(e.Tokens.String(), "["+strings.Join(literals, ",")+"]")
	known := index == "["+SpreadIndex(len(literals))+"]" || index == fmt.Sprintf("[card.number%%%d]", len(literals))
	if e.HasComment || !listed || !known {
		return nil
	}
	return people
}

// Date returns the expression for the time of the event in one of strftime's formats. zone may be empty.
func Date(format, zone string) string {
	if zone == "" {
		return fmt.Sprintf("date(event.at, %q)", format)
	}
	return fmt.Sprintf("date(event.at, %q, %s)", format, exprsource.Quote(zone))
}

// The placeholders for a card's labels.
const (
	allLabels          = "‹all labels›"
	allUngroupedLabels = "‹all ungrouped labels›"
)

// placeholders returns the common expressions by the words that stand for them in a text.
func placeholders(zone string) map[string]string {
	return map[string]string{
		"‹title›": "card.title", "‹link›": "card.url", "‹card name›": "card.name", "‹number›": "card.number", "‹author›": "card.author",
		"‹description›": "card.body", "‹column›": "card.column", "‹column name›": "card.column_name", "‹due date›": "card.due",
		"‹milestone›": "card.milestone", "‹type›": "card.type", "‹priority›": "card.priority",
		allLabels: "card.labels", "‹labels›": `card.labels.join(", ")`, "‹all assignees›": "card.assignees", "‹assignees›": `card.assignees.join(", ")`,
		"‹who did it›": "actor.login", "‹comment›": "event.comment.text", "‹date›": Date("%F", zone), "‹week›": Date("%V", zone),
		"‹month›": Date("%B", zone),

		"‹card›": "card.display_name", "‹board›": "card.board_title", "‹name of who did it›": "actor.display_name",
		"‹label names›": `card.label_names.join(", ")`, "‹assignee names›": `card.assignee_names.join(", ")`,
		"‹author’s name›": "card.author_name", allUngroupedLabels: "card.ungrouped_labels",
	}
}

// UngroupedLabels is the entry of do.remove_labels that says "remove all labels".
const UngroupedLabels = "${card.ungrouped_labels}"

// SparingGroups returns a typed list whose placeholder for all labels leaves out those in groups.
func SparingGroups(typed string) string {
	return strings.ReplaceAll(typed, allLabels, allUngroupedLabels)
}

// forPeople replaces the placeholders that yield an application's ids. A mention in Slack's notation needs the id.
var forPeople = strings.NewReplacer(
	"<@‹author›", "<@‹author›", "<@‹who did it›", "<@‹who did it›",
	"‹author›", "‹author’s name›", "‹who did it›", "‹name of who did it›", "‹card name›", "‹card›", "‹column›", "‹column name›",
	"‹labels›", "‹label names›", "‹assignees›", "‹assignee names›",
)

// ForPeople returns a typed text whose placeholders yield display names.
func ForPeople(typed string) string { return forPeople.Replace(typed) }

// Shorten returns a text with placeholders for its common expressions: "Look at ‹title›". zone is the trigger's.
func Shorten(text, zone string) string {
	if !strings.Contains(text, "${") {
		return text
	}
	pairs := []string{"$${", "$${"}
	for name, source := range placeholders(zone) {
		pairs = append(pairs, "${"+source+"}", name)
	}
	for name, source := range placeholders("") { // a date without a zone is in the trigger's
		pairs = append(pairs, "${"+source+"}", name)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Expand is the reverse of Shorten.
func Expand(text, zone string) string {
	if !strings.Contains(text, "‹") {
		return text
	}
	var pairs []string
	for name, source := range placeholders(zone) {
		pairs = append(pairs, name, "${"+source+"}", "$"+name, `${"$"}${`+source+"}") // $${ would be an escape
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
