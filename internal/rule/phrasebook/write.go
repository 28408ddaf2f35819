package phrasebook

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Term is a phrase with its values.
type Term struct {
	ID  ID
	Not bool
	// Values are the alternatives of a phrase that takes a list.
	Values []string
	Days   int
	Lines  int
	// Zone is the time zone of a phrase that has one.
	Zone string
}

// Phrase returns the term's row of the table.
func (t Term) Phrase() *Phrase { return Named(t.ID) }

// When is a trigger's `when`: all of its terms have to hold, and so has the code.
type When struct {
	Terms []Term
	// Code is what no phrase can say.
	Code string
}

// String returns the expression. The code comes first, so that the positions in its errors stay as typed.
func (w When) String() string {
	sources := []string{w.Code}
	for _, t := range w.Terms {
		sources = append(sources, t.String())
	}
	return exprsource.And(sources...)
}

// String returns the term's expression. It is empty if a list has no entries.
func (t Term) String() string {
	p := t.Phrase()
	if t.Not && p.negation != "" {
		return p.negation
	}
	values := t.Values
	if !p.TakesList() {
		values = []string{""}
	}
	var alternatives, texts []string
	for _, value := range values {
		text := exprsource.Quote(value)
		if tracker.Fold(value) != value {
			text = "fold(" + text + ")"
		}
		texts = append(texts, text)
		// A replacer never searches what it has inserted, so a value can't fill another hole.
		holes := strings.NewReplacer(
			"TEXT", text, "NAME", exprsource.Quote(value), "FOLDED", exprsource.Quote(tracker.Fold(value)), "LINES", strconv.Itoa(t.Lines),
			"HOURS", fmt.Sprintf(`"%dh"`, 24*t.Days), "ZONE", exprsource.Quote(cmp.Or(t.Zone, "UTC")))
		alternatives = append(alternatives, holes.Replace(p.sourceFor(value)))
	}
	source := strings.Join(alternatives, " || ")
	if t.ID == Repository && len(values) > 1 && !slices.ContainsFunc(values, HasWildcard) {
		source = repository + " in [" + strings.Join(texts, ", ") + "]" // a hundred comparisons would be too long
	}
	if p.overFiles != "" && source != "" {
		source = p.loopStart() + source + ")"
	}
	switch {
	case !t.Not || source == "":
		return source
	case exprsource.Of(source).Has(binaryOperators...):
		return "!(" + source + ")"
	}
	return "!" + source
}

// binaryOperators bind less tightly than ! does, and occur in phrases or between them.
var binaryOperators = []string{"?", "||", "&&", "==", "!=", "<", "<=", ">", ">=", "in"}

// TakesList reports whether the phrase asks for a list.
func (p *Phrase) TakesList() bool { return p.Takes != Nothing && p.Takes != Days && p.Takes != Lines }

// TakesWildcards reports whether each of the phrase's values is either a name or a pattern.
func (p *Phrase) TakesWildcards() bool { return p.wildcard != "" }

// HasWildcard reports whether a value is a pattern, and not the name of a branch or a repository.
func HasWildcard(value string) bool {
	_, inBraces, _ := strings.Cut(value, "{")
	return strings.ContainsAny(value, "*?[") || strings.Contains(inBraces, ",")
}

func (p *Phrase) sourceFor(value string) string {
	if p.TakesWildcards() && HasWildcard(value) {
		return p.wildcard
	}
	return p.source
}

// loopStart returns what precedes the alternatives of a phrase about the changed paths.
func (p *Phrase) loopStart() string { return string(exprtext.PullFiles) + "." + p.overFiles + "(f, " }

// SplitPatterns reads a list of patterns with commas. A comma within braces belongs to its pattern.
func SplitPatterns(typed string) (patterns []string) {
	for typed != "" {
		end := PatternEnd(typed)
		if pattern := Clean(typed[:end]); pattern != "" {
			patterns = append(patterns, pattern)
		}
		typed = strings.TrimPrefix(typed[end:], ",")
	}
	return patterns
}

// PatternEnd returns the length of the first pattern in such a list.
func PatternEnd(list string) int {
	depth := 0
	for i, c := range list {
		switch {
		case c == '{':
			depth++
		case c == '}':
			depth--
		case c == ',' && depth <= 0:
			return i
		}
	}
	return len(list)
}

// Clean returns a typed value as a term holds it: on one line, and without surrounding spaces.
func Clean(value string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, value))
}

const daysMax = 36500

var errDays = errors.New("must be a whole number of days, such as 3")

// ParseDays reads a number of days as people type it: 14, 14d or 2 weeks.
func ParseDays(typed string) (int, error) {
	days, err := strconv.Atoi(strings.TrimSpace(typed))
	if err != nil {
		span, err := duration.Parse(typed)
		if err != nil || span%duration.Day != 0 {
			return 0, errDays
		}
		days = int(span / duration.Day)
	}
	if days < 0 || days > daysMax {
		return 0, errDays
	}
	return days, nil
}

var errLines = errors.New("must be a whole number of lines, such as 500")

// ParseLines reads a number of lines as people type it: 1000 or 1,000.
func ParseLines(typed string) (int, error) {
	lines, err := strconv.Atoi(strings.ReplaceAll(strings.TrimSpace(typed), ",", ""))
	if err != nil || lines < 0 {
		return 0, errLines
	}
	return lines, nil
}
