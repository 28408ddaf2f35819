// Package gallery has the templates of triggers that the web UI offers and docs/automations.md prints.
package gallery

//go:generate go test -run TestTheManualPrintsTheTemplates . -update

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Template is a complete triggers.yaml for an example board.
type Template struct {
	Name, Title, About string
	Asks               []Ask
	File               string
	// OnDeclared replaces texts of the file for a declared board, whose cards have display names and no tracker.
	OnDeclared map[string]string `yaml:"declared"`
}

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
	// Schedule replaces the example unless it is empty.
	Schedule string
	// Issues says that the board's tracker takes new issues, in Repository. Otherwise a new card stays local.
	Issues     bool
	Repository string
	// Answers has those to the template's asks, by their fields. The example stays where one is missing.
	Answers map[string]string
	// IDs has the entries of the answers that were picked from a board's lists. An id may contain a comma.
	IDs map[string][]string
	// Declared says that an application declares Board.
	Declared bool
}

// Fill returns the template's triggers with the given values.
func (t *Template) Fill(v *Values) []apply.Subscription {
	triggers := t.Parse().Triggers
	examples := t.Parse().Triggers
	for i := range triggers {
		s := &triggers[i].SubscriptionSpec
		if v.Declared {
			t.fitDeclared(s)
		}
		if s.On.Zone != "" {
			replaceText(s, strconv.Quote(s.On.Zone), strconv.Quote(v.Zone))
		}
		replaceIfSet(&s.On.Zone, v.Zone)
		replaceIfSet(&s.On.Schedule, cmp.Or(v.Schedule, s.On.Schedule))
		replaceIfSet(&s.On.BoardID, v.Board)
		replaceIfSet(&s.BotID, v.Bot)
		if s.Do != nil && s.Do.Create != nil {
			s.Do.Create.BoardID = v.Board
			s.Do.Create.Issue = v.Issues
			s.Do.Create.Repository = v.Repository
		}
		for _, ask := range t.Asks {
			if answer := v.Answers[ask.Field()]; answer != "" && answer != ask.Default() {
				ask.fill(s, &examples[i].SubscriptionSpec, answer, v.IDs[ask.Field()])
			}
		}
	}
	return triggers
}

// fitDeclared adapts a trigger to a declared board.
func (t *Template) fitDeclared(s *trigger.SubscriptionSpec) {
	for _, text := range slices.Sorted(maps.Keys(t.OnDeclared)) {
		replaceText(s, text, t.OnDeclared[text])
	}
}

func replaceIfSet(field *string, value string) {
	if *field != "" {
		*field = value
	}
}

// replaceText replaces an example in the trigger's condition, its message and the texts of its actions.
func replaceText(s *trigger.SubscriptionSpec, example, value string) {
	s.When = strings.ReplaceAll(s.When, example, value)
	for name, text := range s.Args {
		s.Args[name] = strings.ReplaceAll(text, example, value)
	}
	for _, action := range s.Actions() {
		for _, text := range action.Texts() {
			*text = strings.ReplaceAll(*text, example, value)
		}
	}
}
