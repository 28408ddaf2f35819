package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	// totalWordsMax bounds all of docs, so that text can't grow by moving to the reference.
	totalWordsMax = 113000
	// releaseWordsMax is about a page.
	releaseWordsMax = 700
)

func TestDocsTotalIsBounded(t *testing.T) {
	t.Parallel()
	words := 0
	for _, page := range Pages(t) {
		if strings.HasPrefix(page.Path, "docs/") {
			words += len(strings.Fields(page.Text))
		}
	}
	require.Greater(t, words, totalWordsMax/2, "the pages were not found")
	require.LessOrEqual(t, words, totalWordsMax, "remove repetition")
}

var subheading = regexp.MustCompile(`(?m)^### .*`)

func TestReleaseNotesAreShortAndBeginWithWhatToDo(t *testing.T) {
	t.Parallel()
	releases := strings.Split(Read(t, "CHANGELOG.md").Text, "\n## ")[1:]
	require.Greater(t, len(releases), 1)
	// Nobody upgrades to the first release.
	for _, release := range releases[:len(releases)-1] {
		title, _, _ := strings.Cut(release, "\n")
		assert.Equal(t, []string{"### What you must do", "### What you gain"}, subheading.FindAllString(release, -1), title)
		assert.LessOrEqual(t, len(strings.Fields(release)), releaseWordsMax, title)
	}
}
