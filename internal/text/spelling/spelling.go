// Package spelling compares words, to suggest what somebody meant to type.
package spelling

import (
	"slices"

	"github.com/agnivade/levenshtein"
)

// IsTypo reports whether typed is the word, apart from one wrong, missing or extra letter, or two
// swapped ones.
func IsTypo(typed, word string) bool {
	d := Distance(typed, word)
	return d <= 1 || d == 2 && slices.Equal(slices.Sorted(slices.Values([]byte(typed))), slices.Sorted(slices.Values([]byte(word))))
}

// Distance returns how many letters have to be added, removed or replaced to make b of a.
func Distance(a, b string) int { return levenshtein.ComputeDistance(a, b) }
