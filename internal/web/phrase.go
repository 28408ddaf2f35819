package web

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// phrase is a piece of a sentence. Its parts are phrases, plain texts, and the types below.
type phrase []any

type (
	strong string // a column, bot, person or time
	label  struct {
		text  string
		armed bool // a launch spends it
	}
	code string
)

func (p phrase) html() template.HTML {
	var b strings.Builder
	esc := template.HTMLEscapeString
	for _, part := range p {
		switch part := part.(type) {
		case phrase:
			b.WriteString(string(part.html()))
		case strong:
			b.WriteString("<b>" + esc(string(part)) + "</b>")
		case template.HTML:
			b.WriteString(string(part))
		case linked:
			b.WriteString(string(isolated(part.html())))
		case code:
			b.WriteString("<code>" + esc(tracker.Clip(string(part), 100)) + "</code>")
		case label:
			b.WriteString(string(labelTag(part.text, part.armed)))
		default:
			b.WriteString(isolateQuoted(esc(fmt.Sprint(part))))
		}
	}
	return template.HTML(b.String()) //nolint:gosec // all texts are escaped
}

// text returns the phrase without markup.
func (p phrase) text() string {
	var b strings.Builder
	for _, part := range p {
		switch part := part.(type) {
		case phrase:
			b.WriteString(part.text())
		case label:
			b.WriteString(part.text)
		default:
			fmt.Fprint(&b, part)
		}
	}
	return b.String()
}

// each returns a phrase for each item.
func each[T, P any](items []T, part func(T) P) (out []phrase) {
	for _, item := range items {
		out = append(out, phrase{part(item)})
	}
	return out
}

// join lists phrases: "a, b and c".
func join(list []phrase, last string) phrase {
	var out phrase
	for i, p := range list {
		switch {
		case i > 0 && i == len(list)-1:
			out = append(out, " "+last+" ")
		case i > 0:
			out = append(out, ", ")
		}
		out = append(out, p)
	}
	return out
}

func people(logins []string) []phrase {
	return each(logins, func(l string) strong { return strong(strings.TrimPrefix(l, "bot:")) })
}

// styled returns the words of a rule as a phrase.
func styled(p words.Phrase) (out phrase) {
	for _, part := range p {
		switch part.Style {
		case words.Name:
			out = append(out, strong(part.Text))
		case words.Label, words.ConsumedLabel:
			out = append(out, label{part.Text, part.Style == words.ConsumedLabel})
		case words.Code:
			out = append(out, code(part.Text))
		default:
			out = append(out, part.Text)
		}
	}
	return out
}
