package phrasebook

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// postponed counts from midnight in UTC, so that a change of the clocks can't shift the date. For a card without a
// date it is empty, which changes nothing.
const postponed = `${has(card.due) ? date(timestamp(card.due + "T00:00:00Z") + duration("%dh"), "%%F") : ""}`

// Postponed returns the due date that is some days after the card's.
func Postponed(days int) string { return fmt.Sprintf(postponed, 24*days) }

// ReadPostponed is the reverse of Postponed.
func ReadPostponed(due string) (days int, ok bool) {
	_, rest, _ := strings.Cut(due, `duration("`)
	hours, _, _ := strings.Cut(rest, `"`)
	days, err := ParseDays(hours)
	if err != nil || days == 0 || due != Postponed(days) {
		return 0, false
	}
	return days, true
}

// prosePaths are the variables that have words for people, and neither a date nor an id.
var prosePaths = []exprtext.Path{
	"card.title", "card.body", "card.url", "card.name", "card.display_name", "card.board_title", "card.column_name", "card.author_name", "actor.display_name",
}

// isProse reports whether an expression is one of those variables.
func isProse(source string) bool {
	return slices.Contains(prosePaths, exprtext.Path(strings.TrimSpace(source)))
}

// IsFreeText reports whether an expression yields words or a part of the date, which no board's list is made of.
func IsFreeText(source string) bool {
	return isProse(source) || strings.HasPrefix(exprtext.Scan(source).String(), "date(")
}

// dueSamples returns results of an expression, of which one makes a due date valid if any result does.
func dueSamples(source string) []string {
	const date = "2027-03-31"
	name := strings.TrimSpace(source)
	switch {
	case name == "card.due", name == "event.before.due", strings.HasPrefix(name, `date(event.at, "%F"`) && strings.Count(name, ")") == 1:
		return []string{date}
	case isProse(name), slices.Contains([]string{"card.author", "actor.login", "card.column"}, name), strings.HasPrefix(name, `date(event.at, "%B"`):
		return []string{"words"}
	case name == "card.number", strings.HasPrefix(name, `date(event.at, "%V"`):
		return []string{"12"}
	}
	return []string{date, "2027-03", "2027", "03-31", "12", "3d", "days"}
}

// CanBeDue reports whether a text with expressions can yield a due date. If in doubt, it can.
func CanBeDue(text string) bool {
	const expressionsMax = 3
	sources := exprtext.All(text)
	return len(sources) > expressionsMax || yieldsDue(text, sources)
}

func yieldsDue(text string, sources []string) bool {
	if len(sources) == 0 {
		_, err := duedate.Resolve(text, time.Time{})
		return err == nil
	}
	return slices.ContainsFunc(dueSamples(sources[0]), func(sample string) bool {
		return yieldsDue(strings.Replace(text, "${"+sources[0]+"}", sample, 1), sources[1:])
	})
}
