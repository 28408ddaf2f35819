package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// wordsMax bounds the manual, so that it stays short enough to read. Details belong in docs/reference.
const wordsMax = 25214

// outsideManual matches the pages that are for look-up or for maintainers.
var outsideManual = regexp.MustCompile(`^docs/(reference|adr|dev)/`)

// Words are counted as by wc -w.
func TestManualIsShort(t *testing.T) {
	t.Parallel()
	words := 0
	for _, page := range Pages(t) {
		if strings.HasPrefix(page.Path, "docs/") && !outsideManual.MatchString(page.Path) {
			words += len(strings.Fields(page.Text))
		}
	}
	require.Greater(t, words, wordsMax/2, "the pages were not found")
	require.LessOrEqual(t, words, wordsMax, "move details to docs/reference")
}
