package editor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
)

// A line that the visitor has added stays until they remove it. While its input is empty, it prevents a save: without
// the line, the trigger would fire for more cards or sooner, or do less than its page says.

// pressDrop begins the value of the button that removes a line. The name of the line's input follows.
const pressDrop = "drop."

// required gives a line its button for removing it, and its fault if it is not filled. field is the name of its input,
// with an index if several lines have that name. what names the line.
func (l line) required(field, what string, isFilled bool) line {
	l.Remove = &Option{pressDrop + field, "Remove " + what}
	if !isFilled {
		l.unfilled = &client.Field{Field: field, Code: codeUnfinished, Message: "Complete or remove " + what + "."}
	}
	return l
}

// requiredEntries is required for a condition with entries of a list. index is that of its only entry, or -1 for all.
func (b *Builder) requiredEntries(l line, name string, index int) line {
	entries := *conditionLists(&b.Draft.SubscriptionSpec)[name]
	field := name
	if index >= 0 {
		entries = entries[index : index+1]
		field = fmt.Sprintf("%s[%d]", name, index)
	}
	return l.required(field, "the condition “"+listWords[name]+"”", len(b.Draft.entries(entries)) > 0)
}

// listWords has the words of the menu "and…" for each of conditionLists.
var listWords = map[string]string{
	"if.labels_all":  "it has a label",
	"if.labels_any":  "it has one of several labels",
	"if.labels_none": "it does not have a label",
	"if.assignees":   "it is assigned to someone",
}

// unfilledFaults returns a fault for each line that is not filled.
func (b *Builder) unfilledFaults() (wrong []client.Field) {
	for _, l := range b.lines() {
		if l.unfilled != nil {
			wrong = append(wrong, *l.unfilled)
		}
	}
	return wrong
}

// drop removes the line whose field was given to required.
func (b *Builder) drop(field string) {
	d := &b.Draft
	name, index, isEntry := strings.Cut(strings.TrimSuffix(field, "]"), "[")
	list := conditionLists(&d.SubscriptionSpec)[name]
	step, isStep := strings.CutPrefix(name, "do.")
	switch i, err := strconv.Atoi(index); {
	case list != nil && !isEntry:
		*list = nil
	case list != nil && err == nil && i >= 0 && i < len(*list):
		*list = slices.Delete(slices.Clone(*list), i, i+1)
	case name == "for":
		d.For = ""
		d.Timed = false
	case name == "idle":
		d.Idle = ""
		d.Idles = false
		d.IdleAdded = false
	case isStep && d.acts():
		b.dropStep(step)
	}
}

// dropStep removes a step, unless it is the only one. The next step takes the place of the first.
func (b *Builder) dropStep(field string) {
	rest := slices.DeleteFunc(b.steps(), func(s actionStep) bool { return s.field == field })
	if len(rest) == 0 {
		return
	}
	b.Draft.Bot = noBot + rest[0].field
	b.Draft.Steps = only(b.Draft.Steps, func(step string) bool { return step != field && step != rest[0].field })
}
