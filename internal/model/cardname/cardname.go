// Package cardname reads what people type for a card, which may be its display name. A display name has no form, so
// only the API can tell whether a text is one.
package cardname

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Help describes the texts that the API accepts for a card.
const Help = "an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id"

// idMinBytes is below the length of each id that triggerd generates, and above that of a useful display name.
const idMinBytes = 20

// IsID reports whether a text looks like a generated id, and so needs no search among display names.
func IsID(text string) bool {
	id, _, ok := tracker.ParseCard(text)
	return ok && id == text && len(text) >= idMinBytes
}

// Split returns the cards of a list. Commas separate them, and so do spaces between names with a known form. "Task 12"
// stays whole, because it may be a display name.
func Split(list string) (cards []string) {
	for part := range strings.SplitSeq(list, ",") {
		words := strings.Fields(part)
		if slices.ContainsFunc(words, isPlainWord) {
			words = []string{strings.TrimSpace(part)}
		}
		cards = append(cards, words...)
	}
	return cards
}

func isPlainWord(word string) bool {
	id, _, ok := tracker.ParseCard(word)
	return !ok || (id == word && !IsID(word))
}
