// Package spelling compares words, to suggest what somebody meant to type.
package spelling

import "slices"

// IsTypo reports whether typed is the word, apart from one wrong, missing or extra letter, or two
// swapped ones.
func IsTypo(typed, word string) bool {
	d := Distance(typed, word)
	return d <= 1 || d == 2 && slices.Equal(slices.Sorted(slices.Values([]byte(typed))), slices.Sorted(slices.Values([]byte(word))))
}

// Distance returns how many letters have to be added, removed or replaced to make b of a.
func Distance(a, b string) int {
	row := make([]int, len(b)+1) // the distances from the letters of a so far to each beginning of b
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replaced := diagonal
			if a[i] != b[j] {
				replaced++
			}
			diagonal = row[j+1]
			row[j+1] = min(replaced, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
