package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// lineSet is a set of line numbers.
type lineSet map[int]bool

// addedLines returns the lines of Go that the working tree has gained since a commit, by file.
func addedLines(ctx context.Context, dir, base string) (map[string]lineSet, error) {
	// In an index of its own, untracked files can take part in the diff, also as the targets of renames.
	scratch, err := os.MkdirTemp("", "conditions")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	git := func(args ...string) (string, error) {
		cmd := exec.CommandContext(ctx, "git", args...) //nolint:gosec // the Makefile names the commit
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GIT_INDEX_FILE="+filepath.Join(scratch, "index"))
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
		}
		return string(out), nil
	}

	if _, err := git("cat-file", "-e", base+"^{commit}"); err != nil {
		return nil, fmt.Errorf("the commit %s is needed to tell new lines from old: use a full clone, or run `git fetch --unshallow` (%w)", base, err)
	}
	if _, err := git("read-tree", "HEAD"); err != nil {
		return nil, err
	}
	if _, err := git("add", "--intent-to-add", "--", "*.go"); err != nil {
		return nil, err
	}
	// The flags override the user's configuration. With another indicator, no added line looks like a file's header.
	patch, err := git("diff", "--unified=0", "--inter-hunk-context=0", "--diff-algorithm=histogram", "--find-renames", "-l0",
		"--no-prefix", "--no-color", "--no-ext-diff", "--no-textconv", "--text", "--output-indicator-new=>",
		base, "--", "*.go", ":(exclude,glob)**/testdata/**")
	if err != nil {
		return nil, err
	}
	return parsePatch(patch), nil
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)(?:,(\d+))? @@`)

// parsePatch returns the added lines of a patch that has no context.
func parsePatch(patch string) map[string]lineSet {
	added := make(map[string]lineSet)
	var file string
	for line := range strings.Lines(patch) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = strings.TrimRight(name, "\t\n")
			if unquoted, err := strconv.Unquote(file); err == nil {
				file = unquoted
			}
		}
		hunk := hunkHeader.FindStringSubmatch(line)
		if hunk == nil {
			continue
		}
		first, _ := strconv.Atoi(hunk[1])
		count, _ := strconv.Atoi(cmp.Or(hunk[2], "1"))
		for i := range count {
			if added[file] == nil {
				added[file] = make(lineSet)
			}
			added[file][first+i] = true
		}
	}
	return added
}
