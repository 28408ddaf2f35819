package gallery

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Ask is a value in a template's file that differs from team to team.
type Ask struct {
	Kind Kind
	// Name tells a template's asks of one kind apart.
	Name           string
	Label, Example string
	// Says is how the template's texts put an example of days into words.
	Says string
}

// Kind says what an Ask is for.
type Kind string

// The kinds of values. Person, People, Label, Words and Patterns are lists with commas.
const (
	Column Kind = "column"
	Text   Kind = "text"
	Person Kind = "person"
	// People share the cards.
	People Kind = "people"
	Label  Kind = "label"
	// Words are the values of the phrase in `when`.
	Words Kind = "words"
	// Patterns are likewise those of the phrase about changed paths.
	Patterns Kind = "patterns"
	// Idle is the number of days of `idle` or `for`.
	Idle Kind = "idle"
	// Ahead is the number of days of the phrase in `when`.
	Ahead Kind = "ahead"
)

// Field names the ask's answer.
func (a Ask) Field() string { return cmp.Or(a.Name, string(a.Kind)) }

// Default returns the answer that leaves the example as it is. People and columns have none.
func (a Ask) Default() string {
	switch a.Kind {
	case Idle, Ahead:
		return strings.TrimSuffix(a.Example, "d")
	case Text, Label, Words, Patterns:
		return a.Example
	}
	return ""
}

// Check says what is wrong with an answer. Saving the triggers checks the rest.
func (a Ask) Check(answer string) error {
	if a.Kind != Idle && a.Kind != Ahead {
		return nil
	}
	days, err := phrasebook.ParseDays(answer)
	if err == nil && days == 0 && a.Kind == Idle {
		return errors.New("must be at least 1")
	}
	return err
}

// fill gives a trigger an answer. example is the trigger without any answers.
// picked, if set, has the answer's entries.
func (a Ask) fill(s, example *trigger.SubscriptionSpec, answer string, picked []string) {
	list := picked
	if list == nil {
		list = entries(answer)
	}
	days, _ := phrasebook.ParseDays(answer) // Check has accepted it
	switch a.Kind {
	case Column:
		a.fillColumn(s, example, answer)
	case Text:
		replaceText(s, a.Example, literal(answer))
	case Idle:
		if example.Idle == a.Example {
			s.Idle = strconv.Itoa(days) + "d"
		}
		if example.For == a.Example {
			s.For = strconv.Itoa(days) + "d"
		}
		replaceText(s, a.Says, wording.Plural(days, "day"))
	case Ahead:
		editPhrase(s, func(t *phrasebook.Term) { t.Days = days })
		replaceText(s, a.Says, cmp.Or(map[int]string{0: "today", 1: "tomorrow"}[days], "in "+wording.Plural(days, "day")))
	}
	if len(list) == 0 {
		return
	}
	switch a.Kind {
	case People:
		s.Do.Assign = []string{phrasebook.Turns(tracker.ParsePeople(list))}
	case Person:
		s.Do.Assign = tracker.ParsePeople(literals(list))
	case Words:
		editPhrase(s, func(t *phrasebook.Term) { t.Values = list })
	case Patterns:
		editPhrase(s, func(t *phrasebook.Term) { t.Values = phrasebook.SplitPatterns(answer) })
	case Label:
		a.fillLabels(s, example, list)
	}
}

func (a Ask) fillColumn(s, example *trigger.SubscriptionSpec, answer string) {
	if example.On.To == a.Example {
		s.On.To = answer
	}
	if example.On.From == a.Example {
		s.On.From = answer
	}
	if slices.Contains(example.If.Columns, a.Example) {
		s.If.Columns = []string{answer}
	}
	if example.Do != nil && example.Do.Move == a.Example {
		s.Do.Move = answer
	}
}

func (a Ask) fillLabels(s, example *trigger.SubscriptionSpec, labels []string) {
	replace := func(list *[]string, original, labels []string) {
		if i := slices.Index(*list, a.Example); i >= 0 && slices.Contains(original, a.Example) { // else it is another answer
			*list = slices.Replace(*list, i, i+1, labels...)
		}
	}
	if len(labels) > 1 && slices.Equal(example.If.LabelsAll, []string{a.Example}) { // one of them is enough
		s.If.LabelsAll = nil
		s.If.LabelsAny = labels
	}
	replace(&s.If.LabelsAll, example.If.LabelsAll, labels)
	replace(&s.If.LabelsNone, example.If.LabelsNone, labels)
	if s.Do != nil {
		replace(&s.Do.AddLabels, example.Do.AddLabels, literals(labels))
		replace(&s.Do.RemoveLabels, example.Do.RemoveLabels, literals(labels))
	}
}

func literals(texts []string) (escaped []string) {
	for _, text := range texts {
		escaped = append(escaped, literal(text))
	}
	return escaped
}

// editPhrase changes the first phrase of a trigger's `when`.
func editPhrase(s *trigger.SubscriptionSpec, edit func(*phrasebook.Term)) {
	if when := phrasebook.Read(s.When, phrasebook.ScopeOf(s)); len(when.Terms) > 0 {
		edit(&when.Terms[0])
		s.When = when.String()
	}
}

// entries splits an answer at its commas.
func entries(answer string) (list []string) {
	for entry := range strings.SplitSeq(answer, ",") {
		if entry = phrasebook.Clean(entry); entry != "" {
			list = append(list, entry)
		}
	}
	return list
}

// literal escapes what an action would take for an expression.
func literal(text string) string { return strings.ReplaceAll(text, "${", "$${") }
