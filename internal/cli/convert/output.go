package convert

import (
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/yamltext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// entry is a trigger in the file, with its fields in the order in which people write them.
type entry struct {
	Name      string              `json:"name"`
	Disabled  bool                `json:"disabled,omitempty"`
	On        trigger.EventFilter `json:"on"`
	If        trigger.Conditions  `json:"if,omitzero"`
	When      string              `json:"when"`
	Idle      string              `json:"idle,omitempty"`
	Outsiders trigger.Outsiders   `json:"outsiders,omitempty"`
	Do        *trigger.CardAction `json:"do"`
}

// YAML returns the triggers as a file for `triggerd apply`.
func (r *Result) YAML() (string, error) {
	var out strings.Builder
	for _, line := range r.header() {
		out.WriteString(comment(line))
	}
	if r.target.Policy != "" {
		if err := yamltext.Write(&out, map[string]string{"policy": r.target.Policy}); err != nil {
			return "", err
		}
	}
	if len(r.triggers) == 0 {
		return out.String() + "triggers: []\n", nil
	}
	out.WriteString("triggers:")
	for _, d := range r.triggers {
		text, err := d.yaml()
		if err != nil {
			return "", err
		}
		out.WriteString("\n")
		for line := range strings.Lines(text) {
			if line != "\n" {
				out.WriteString("  ")
			}
			out.WriteString(line)
		}
	}
	return out.String(), nil
}

// yaml returns the trigger as an entry of a list, under its comments.
func (d *draft) yaml() (string, error) {
	var out strings.Builder
	out.WriteString(comment("From " + d.origin))
	for _, line := range slices.Concat(d.doubts.prefixed("Disabled: "), d.defaultLines(), d.comments) {
		out.WriteString(comment(line))
	}
	s := &d.spec
	fields := entry{Name: d.name, Disabled: s.Disabled, On: s.On, If: s.If, Idle: s.Idle, Outsiders: s.Outsiders, Do: s.Do}
	err := yamltext.Write(&out, []entry{fields}, func(list *yaml.Node) { compact(list.Content[0]) })
	// The encoder can't be told where to break a line, so it has written an empty `when`.
	return strings.Replace(out.String(), "\n  when: \"\"", indent("\n"+whenField(d.wholeWhen())), 1), err
}

// defaultLines returns the comment that names the action's defaults, if any decide for the trigger.
func (d *draft) defaultLines() []string {
	var texts remarks
	for _, input := range d.defaults {
		if d.covers(input.about) {
			texts.addf("%s", input.text)
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return []string{"By the action's default: " + strings.Join(texts, ", ")}
}

// compact writes each value of a mapping on one line, except for an action with a comment.
func compact(mapping *yaml.Node) {
	for _, value := range mapping.Content {
		switch {
		case value.Kind == yaml.ScalarNode:
		case slices.ContainsFunc(value.Content, func(n *yaml.Node) bool { return n.Value == "comment" }):
			compact(value)
		default:
			value.Style = yaml.FlowStyle
		}
	}
}

// comment returns one line, so that no text of a workflow or of a file's name becomes YAML.
func comment(text string) string {
	return "# " + strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text) + "\n"
}

// header says what is left out, and lists the options and columns that the triggers need.
func (r *Result) header() []string {
	lines := []string{"Triggers for " + r.target.subject() + ", converted from workflows."}
	for _, s := range r.steps() {
		lines = append(lines, s.omissions.prefixed(s.origin()+": ")...)
	}
	var needs []string
	need := func(line string, applies func(*draft) bool) {
		if slices.ContainsFunc(r.triggers, applies) {
			needs = append(needs, "  "+line)
		}
	}
	movesTo := func(column string) func(*draft) bool {
		return func(d *draft) bool { return column != "" && d.do.Move == column }
	}
	need("comments: true", func(d *draft) bool { return !slices.Contains(d.spec.On.Kinds, tracker.KindPushed) })
	need("pull_requests: true", func(d *draft) bool { return d.spec.On.Cards.NamesPulls() })
	need("writes.close_pull_requests: on", func(d *draft) bool { return d.spec.On.Cards.NamesPulls() && d.do.Move != "" })
	need("attribution: false (so that comments read as before)", func(d *draft) bool { return d.do.Comment != "" })
	need("columns.closed: "+r.target.Closed+" (a terminal column)", movesTo(r.target.Closed))
	need("columns.not_planned: "+r.target.NotPlanned+" (a terminal column)", movesTo(r.target.NotPlanned))
	need("import_closed: true (to lock the items that are closed already)", func(d *draft) bool { return d.do.Lock != nil })
	need("a token that may lock (on Gitea, a repository admin's)", func(d *draft) bool { return d.do.Lock != nil })
	if len(needs) > 0 {
		lines = append(lines, "The connection of the board "+r.target.Board+" needs:")
	}
	return append(lines, needs...)
}
