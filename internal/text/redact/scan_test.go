package redact

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWordsOfAgreesWithAnExpression(t *testing.T) {
	t.Parallel()
	words := regexp.MustCompile(`1{3,}`)
	for pattern := range 1 << 11 {
		text := strings.ReplaceAll(fmt.Sprintf("%011b", pattern), "0", " ")
		var got [][]int
		for from, to := range wordsOf(text, 3, tokenBytes) {
			got = append(got, []int{from, to})
		}
		require.Equal(t, words.FindAllStringIndex(text, -1), got, "%q", text)
	}
}
