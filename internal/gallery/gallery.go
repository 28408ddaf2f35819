// Package gallery has the templates of triggers that the web UI offers and docs/automations.md prints.
package gallery

//go:generate go test -run TestTheManualPrintsTheTemplates . -update

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Template is a complete triggers.yaml for an example board.
type Template struct {
	Name, Title, About string
	Asks               []Ask
	File               string
}

// Ask is a value in a template's file that differs from team to team. A template has at most one of each kind.
type Ask struct {
	Kind           Kind
	Label, Example string
}

// Kind says what an Ask is for.
type Kind string

// The kinds of values.
const (
	Column Kind = "column"
	Text   Kind = "text"
	Person Kind = "person"
	// People are names with commas between them. They replace an expression that picks one for each card.
	People Kind = "people"
)

//go:embed templates.yaml
var source []byte

// All returns the templates, which the caller must not change.
var All = sync.OnceValue(func() (all []Template) {
	if err := yaml.Unmarshal(source, &all); err != nil {
		panic(err)
	}
	return all
})

// Named returns a template, or nil.
func Named(name string) *Template {
	if i := slices.IndexFunc(All(), func(t Template) bool { return t.Name == name }); i >= 0 {
		return &All()[i]
	}
	return nil
}

// Parse returns a new copy of the file's bots and triggers. It panics if the embedded file is invalid.
func (t *Template) Parse() (file *apply.Tenant) {
	var tree any
	var text []byte
	err := yaml.Unmarshal([]byte(t.File), &tree)
	if err == nil {
		text, err = json.Marshal(tree)
	}
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil {
		panic(err)
	}
	return file
}

// Values replace the examples of a template.
type Values struct {
	Board, Bot, Zone string
	// Issues says that the board's tracker takes new issues, in Repository. Otherwise a new card stays local.
	Issues     bool
	Repository string
	// Answers has those to the template's asks. The example stays where one is missing.
	Answers map[Kind]string
}

// Fill returns the template's triggers with the given values.
func (t *Template) Fill(v *Values) []apply.Subscription {
	triggers := t.Parse().Triggers
	for i := range triggers {
		s := &triggers[i].SubscriptionSpec
		if s.On.Zone != "" {
			replaceText(s, strconv.Quote(s.On.Zone), strconv.Quote(v.Zone))
		}
		replaceIfSet(&s.On.Zone, v.Zone)
		replaceIfSet(&s.On.BoardID, v.Board)
		replaceIfSet(&s.BotID, v.Bot)
		if s.Do != nil && s.Do.Create != nil {
			s.Do.Create.BoardID = v.Board
			s.Do.Create.Issue = v.Issues
			s.Do.Create.Repository = v.Repository
		}
		for _, ask := range t.Asks {
			if answer := v.Answers[ask.Kind]; answer != "" {
				ask.fill(s, answer)
			}
		}
	}
	return triggers
}

func (a Ask) fill(s *trigger.SubscriptionSpec, answer string) {
	switch a.Kind {
	case Column:
		replaceIfSet(&s.On.To, answer)
		if len(s.If.Columns) > 0 {
			s.If.Columns = []string{answer}
		}
		if s.Do != nil {
			replaceIfSet(&s.Do.Move, answer)
		}
	case People:
		names := Names(answer)
		for i, name := range names {
			names[i] = strconv.Quote(name)
		}
		replaceText(s, a.Example, fmt.Sprintf("[%s][card.number %% %d]", strings.Join(names, ", "), len(names)))
	case Person:
		s.Do.Assign = Names(literal(answer))
	case Text:
		replaceText(s, a.Example, literal(answer))
	}
}

// Names returns the people in an answer.
func Names(answer string) (names []string) {
	for name := range strings.SplitSeq(answer, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return tracker.ParsePeople(names)
}

// literal escapes what an action would take for an expression.
func literal(text string) string { return strings.ReplaceAll(text, "${", "$${") }

func replaceIfSet(field *string, value string) {
	if *field != "" {
		*field = value
	}
}

// replaceText replaces an example in the trigger's condition and in the texts of its actions.
func replaceText(s *trigger.SubscriptionSpec, example, value string) {
	s.When = strings.ReplaceAll(s.When, example, value)
	for _, action := range s.Actions() {
		for _, text := range action.Texts() {
			*text = strings.ReplaceAll(*text, example, value)
		}
	}
}
