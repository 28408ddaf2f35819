package cli

import "strings"

// withoutSuggestion removes the suggested spelling from an error of kong, which has it only as text.
func withoutSuggestion(text string) string {
	text, _, _ = strings.Cut(text, ", did you mean")
	return text
}
