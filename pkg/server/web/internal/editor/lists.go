package editor

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// splitEntries reads the input of an action's list. Commas separate its entries, except within ${…} and
// within one of the entries that the list had before.
func splitEntries(text string, before []string) (list []string) {
	for text = strings.TrimSpace(text); text != ""; {
		end := entryEnd(text)
		for _, old := range before {
			if strings.HasPrefix(text+",", old+",") {
				end = max(end, len(old))
			}
		}
		list = append(list, strings.TrimSpace(text[:end]))
		text = strings.TrimSpace(strings.TrimPrefix(text[end:], ","))
	}
	return filled(list)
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
