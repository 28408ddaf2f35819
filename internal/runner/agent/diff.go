package agent

import (
	"fmt"
	"slices"
	"strings"
)

// changedLines returns the lines between the common beginning and the common end of two texts, marked as in a diff.
// An excerpt of a file has no line numbers, so it is shown whole.
func changedLines(before, after string, isExcerpt bool) (lines []string) {
	if !strings.HasSuffix(before, "\n") && !strings.HasSuffix(after, "\n") && before != "" && after != "" {
		before += "\n"
		after += "\n"
	}
	removed := slices.Collect(strings.Lines(before))
	added := slices.Collect(strings.Lines(after))
	shortest := min(len(removed), len(added))
	var head, tail int
	for head < shortest && removed[head] == added[head] {
		head++
	}
	for head+tail < shortest && removed[len(removed)-1-tail] == added[len(added)-1-tail] {
		tail++
	}
	above := removed[:head]
	below := removed[len(removed)-tail:]
	if !isExcerpt { // the unchanged lines of a file such as .env must not reach a tracker
		above = nil
		below = nil
		lines = append(lines, fmt.Sprintf("@@ line %d", head+1))
	}
	mark := func(sign string, texts []string) {
		for _, text := range texts {
			lines = append(lines, sign+strings.TrimSuffix(text, "\n"))
		}
	}
	mark(" ", above)
	mark("-", removed[head:len(removed)-tail])
	mark("+", added[head:len(added)-tail])
	mark(" ", below)
	return lines
}

// repeats reports whether a patch adds and removes only lines that a diff shows. opencode removes their indentation.
func repeats(patch string, diff []string) bool {
	unindented := func(line string) string { return line[:1] + strings.TrimSpace(line[1:]) }
	shown := make(map[string]bool)
	for _, line := range diff {
		shown[unindented(line)] = true
	}
	if _, hunks, ok := strings.Cut(patch, "\n@@"); ok && strings.HasPrefix(patch, "Index:") {
		patch = hunks
	}
	for line := range strings.Lines(patch) {
		changesNothing := strings.ContainsAny(line[:1], " @\\\n")
		if !changesNothing && !shown[unindented(line)] {
			return false
		}
	}
	return true
}
