package web

import "strings"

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
	depth := 0
	var quote byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case depth == 0 && c == ',':
			return i
		case depth == 0 && !strings.HasSuffix(text[:i+1], "${"):
		case quote != 0 && c == '\\':
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '"' || c == '\'':
			quote = c
		case c == '{':
			depth++
		case c == '}':
			depth--
		}
	}
	return len(text)
}
