package workflow

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
	"text/template"

	"go.yaml.in/yaml/v3"
)

//go:embed triggers.yaml.tmpl
var templateText string

var fileTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"q": scalar}).Parse(templateText))
})

// scalar quotes a name that YAML would read as something else, such as 2026.
func scalar(name string) (string, error) {
	text, err := yaml.Marshal(name)
	return strings.TrimSpace(string(text)), err
}

// file is the data of the template.
type file struct {
	Stages
	Board, Bot, Label string
	// HasBot is set if the file defines the bot.
	HasBot bool
	// Names has the name of each step that the file defines.
	Names map[string]string
}

// Working returns the columns of a card whose pull request the agent looks after.
func (f file) Working() []string {
	columns := slices.DeleteFunc([]string{f.Doing, f.Review}, func(id string) bool { return id == "" })
	if f.Doing == "" { // the card stays where it started
		columns = slices.DeleteFunc(append(columns, f.Ready, f.Todo), func(id string) bool { return id == "" })
	}
	return columns
}

func (f file) text() (string, error) {
	var text strings.Builder
	err := fileTemplate().Execute(&text, f)
	return text.String(), err
}
