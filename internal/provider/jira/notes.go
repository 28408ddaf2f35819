package jira

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// property is an entry of a comment's properties. Internal is a boolean, or a string with one.
type property struct {
	Key   string
	Value struct{ Internal json.RawMessage }
}

// hasInternalNote reports whether the webhook's comment is hidden from a service project's customers.
func (p *payload) hasInternalNote() bool {
	if public := p.Comment.JSDPublic; public != nil && !*public {
		return true
	}
	var properties []property
	_ = json.Unmarshal(p.Comment.Properties, &properties) // other properties have values of any type
	return slices.ContainsFunc(properties, func(x property) bool {
		return x.Key == "sd.public.comment" && strings.Trim(string(x.Value.Internal), `"`) == "true"
	})
}

// commandsOf returns the commands of a note, each with the rest of its line; "" if it has none.
func commandsOf(note text) text {
	var lines []string
	for _, command := range tracker.TypedCommands(string(note)) {
		lines = append(lines, strings.TrimSpace("/"+command.Name+" "+tracker.CommandLine(string(note), command.Name)))
	}
	return text(strings.Join(lines, "\n"))
}
