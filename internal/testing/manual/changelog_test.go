package manual

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// releaseHeadings are the headings that a release may have, in their order.
var releaseHeadings = []string{"Highlights", "What changes for existing rules", "Upgrading", "Added", "Changed", "Deprecated", "Fixed", "Security"}

// releaseFaults returns what keeps a release's notes from being one list under the usual headings.
func releaseFaults(notes string) (faults []string) {
	sections := strings.Split(notes, "\n### ")[1:]
	if len(sections) == 0 {
		return []string{"no headings"}
	}
	allowed := releaseHeadings
	for _, section := range sections {
		heading, entries, _ := strings.Cut(section, "\n")
		position := slices.Index(allowed, heading)
		if position < 0 {
			faults = append(faults, heading+": unknown, repeated or out of order")
		}
		allowed = allowed[position+1:]
		for line := range strings.SplitSeq(strings.TrimSpace(entries), "\n") {
			inList := strings.HasPrefix(line, "- ") || strings.HasPrefix(line, "  ")
			if !inList {
				faults = append(faults, fmt.Sprintf("%s: %q is no list entry", heading, line))
			}
		}
	}
	return faults
}

func TestEachReleaseIsOneListUnderTheUsualHeadings(t *testing.T) {
	t.Parallel()
	releases := strings.Split(Read(t, "CHANGELOG.md").Text, "\n## ")[1:]
	require.Greater(t, len(releases), 1)
	for _, release := range releases {
		title, _, _ := strings.Cut(release, "\n")
		assert.Empty(t, releaseFaults(release), title)
	}
}

func TestReleaseFaults(t *testing.T) {
	t.Parallel()
	for notes, want := range map[string][]string{
		"\n### Upgrading\n\n- a\n  1. b\n\n### Fixed\n\n- c\n": nil,
		"\n- a\n":                      {"no headings"},
		"\n### What you gain\n\n- a\n": {"What you gain: unknown, repeated or out of order"},
		"\n### Added\n\n- a\n\n### Upgrading\n\n- b\n": {"Upgrading: unknown, repeated or out of order"},
		"\n### Fixed\n\n- a\n\n### Fixed\n\n- b\n":     {"Fixed: unknown, repeated or out of order"},
		"\n### Fixed\n\n**Runner**\n- a\n":             {`Fixed: "**Runner**" is no list entry`},
		"\n### Fixed\n":                                {`Fixed: "" is no list entry`},
	} {
		assert.Equal(t, want, releaseFaults(notes), notes)
	}
}
