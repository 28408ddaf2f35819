package editor

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// splitEntries reads the input of an action's list. Commas separate its entries, except within ${…} and
// within one of the entries that the list had before.
func splitEntries(text string, before []string) []string { return split(text, before, entryEnd) }

// splitValues is splitEntries for a list without expressions.
func splitValues(text string, before []string) []string {
	return split(text, before, func(text string) int {
		entry, _, _ := strings.Cut(text, ",")
		return len(entry)
	})
}

func split(text string, before []string, endOfFirst func(text string) int) (list []string) {
	for text = strings.TrimSpace(text); text != "" && len(list) < entriesMax; {
		end := endOfFirst(text)
		for _, old := range before {
			if rest, found := strings.CutPrefix(text, old); found && (rest == "" || rest[0] == ',') {
				end = max(end, len(old))
			}
		}
		list = append(list, filled([]string{strings.TrimSpace(text[:end])})...)
		text = strings.TrimSpace(strings.TrimPrefix(text[end:], ","))
	}
	return list
}

// keepWhole adds the entries with a comma to Whole.
func (d *Draft) keepWhole(entries []string) {
	d.Whole = append(d.Whole, only(entries, func(entry string) bool { return strings.Contains(entry, ",") })...)
}

// entries returns the entries of a condition's inputs, each of which may have several.
func (d *Draft) entries(inputs []string) (list []string) {
	for _, input := range filled(inputs) {
		if !strings.Contains(input, ",") || slices.Contains(d.Whole, input) {
			list = append(list, input) // as it was written
		} else if len(list) <= tracker.LabelsMax {
			list = append(list, splitValues(input, d.Whole)...)
		}
	}
	return bounded(list, tracker.LabelMaxBytes)
}

// bounded cuts a list that the API refuses anyway, so that nothing here takes long for it. The list stays longer
// than the API allows, and its entries longer than maxBytes.
func bounded(list []string, maxBytes int) []string {
	list = list[:min(len(list), tracker.LabelsMax+1)]
	for i := range list {
		list[i] = tracker.Clip(list[i], maxBytes+1)
	}
	return list
}

// entryEnd returns the index of the first comma outside ${…}, or the text's length.
func entryEnd(text string) int {
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == ',':
			return i
		case strings.HasPrefix(text[i:], "${") && !strings.HasSuffix(text[:i], "$"):
			if i = exprtext.End(text, i+2); i < 0 {
				return len(text)
			}
		}
	}
	return len(text)
}
