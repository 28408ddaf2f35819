package manual

import (
	"slices"
	"strings"
)

// Sizes of an excerpt, in words.
const (
	excerptWords = 40
	// excerptLead is the most that precedes the first match in an excerpt from the middle of a passage.
	excerptLead = 8
)

// Fragment is a piece of an excerpt, as plain text.
type Fragment struct {
	Text string
	// Matches is set for a word of the query.
	Matches bool
}

// excerpt returns the part of a text that has the most words of a query.
func excerpt(text, query string) (fragments []Fragment) {
	words := splitWords(text)
	matching := matchingWords(words, query)
	first := excerptStart(matching)
	last := min(len(words), first+excerptWords)
	at := 0
	if first > 0 {
		at = words[first].start
		fragments = append(fragments, Fragment{Text: "… "})
	}
	for i := first; i < last; i++ {
		w := words[i]
		if matching[i] && w.start >= at { // both words of a contraction have one position
			fragments = append(fragments, Fragment{Text: text[at:w.start]}, Fragment{Text: text[w.start:w.end], Matches: true})
			at = w.end
		}
	}
	if last < len(words) {
		return append(fragments, Fragment{Text: text[at:words[last-1].end] + " …"})
	}
	return append(fragments, Fragment{Text: text[at:]})
}

// matchingWords reports for each word whether the query has it. Stop words match only in identifiers, such as labels_all.
func matchingWords(words []word, query string) []bool {
	wanted := stemsOf(slices.DeleteFunc(splitWords(query), func(w word) bool { return isStopWord(w.text) }))
	wanted = append(wanted, stemsOf(splitWords(strings.Join(identifiers(query), " ")))...)
	matching := make([]bool, len(words))
	for i, w := range words {
		matching[i] = slices.Contains(wanted, stem(w.text))
	}
	return matching
}

// excerptStart returns the index of the first word of the earliest excerpt with the most matches.
func excerptStart(matching []bool) (best int) {
	countFrom := func(start int) (n int) {
		for _, matches := range matching[start:min(len(matching), start+excerptWords)] {
			if matches {
				n++
			}
		}
		return n
	}
	for i, matches := range matching {
		if start := max(0, i-excerptLead); matches && countFrom(start) > countFrom(best) {
			best = start
		}
	}
	return best
}
