package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var subheading = regexp.MustCompile(`(?m)^### .*`)

func TestReleaseNotesBeginWithWhatToDo(t *testing.T) {
	t.Parallel()
	releases := strings.Split(Read(t, "CHANGELOG.md").Text, "\n## ")[1:]
	require.Greater(t, len(releases), 1)
	// Nobody upgrades to the first release.
	for _, release := range releases[:len(releases)-1] {
		title, _, _ := strings.Cut(release, "\n")
		assert.Equal(t, []string{"### What you must do", "### What you gain"}, subheading.FindAllString(release, -1), title)
	}
}
