package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// tablePath is the file with the table of guards.
const tablePath = "internal/tools/ablate/guards.md"

// guard is a piece of code that a guarantee needs.
type guard struct {
	guarantee, name string
	edits           []edit
	// dir is the package of the tests.
	dir   string
	tests []string
}

// edit replaces lines of a file. The old ones are there exactly once.
type edit struct{ file, old, new string }

var (
	headings = regexp.MustCompile(`(?m)^## (\w+): (.+)$`)
	diffs    = regexp.MustCompile("(?ms)^```diff\n(.*?)^```$")
	tests    = regexp.MustCompile("(?m)^Tests: `([^`:]+): ([^`]+)`((?:,\\s`[^`:]+`)*)$")
	quoted   = regexp.MustCompile("`([^`]+)`")
)

// readTable reads the guards of the module at root.
func readTable(root string) (guards []*guard, err error) {
	read, err := os.ReadFile(filepath.Join(root, tablePath))
	if err != nil {
		return nil, err
	}
	text := string(read)
	heads := headings.FindAllStringSubmatchIndex(text, -1)
	for i, at := range heads {
		g := &guard{guarantee: text[at[2]:at[3]], name: text[at[4]:at[5]]}
		section := text[at[1]:]
		if i+1 < len(heads) {
			section = text[at[1]:heads[i+1][0]]
		}
		diff, named := diffs.FindStringSubmatch(section), tests.FindStringSubmatch(section)
		if diff == nil || named == nil {
			return nil, fmt.Errorf("%s: it needs a diff and a line \"Tests: `package: Test…`\"", g)
		}
		if g.edits, err = parseDiff(diff[1]); err != nil {
			return nil, fmt.Errorf("%s: %w", g, err)
		}
		g.dir, g.tests = named[1], []string{named[2]}
		for _, more := range quoted.FindAllStringSubmatch(named[3], -1) {
			g.tests = append(g.tests, more[1])
		}
		guards = append(guards, g)
	}
	return guards, nil
}

func (g *guard) String() string { return g.guarantee + ": " + g.name }

// parseDiff reads a diff without line numbers: "--- file" begins a file, and "@@" another place in it.
func parseDiff(diff string) (edits []edit, err error) {
	file := ""
	for line := range strings.Lines(diff) {
		name, begins := strings.CutPrefix(line, "--- ")
		if begins {
			file = strings.TrimSpace(name)
		}
		if begins || strings.HasPrefix(line, "@@") {
			edits = append(edits, edit{file: file})
			continue
		}
		if len(edits) == 0 {
			return nil, fmt.Errorf("the diff must begin with %q", "--- file")
		}
		e := &edits[len(edits)-1]
		switch kind, rest := line[0], line[1:]; kind {
		case ' ':
			e.old, e.new = e.old+rest, e.new+rest
		case '-':
			e.old += rest
		case '+':
			e.new += rest
		default:
			return nil, fmt.Errorf("a line of the diff begins with %q", kind)
		}
	}
	return edits, nil
}

// apply returns the text of a file without the guard.
func (g *guard) apply(file, text string) (string, error) {
	for _, e := range g.edits {
		if e.file != file {
			continue
		}
		if n := strings.Count("\n"+text, "\n"+e.old); n != 1 || e.old == "" {
			return "", fmt.Errorf("%s: %s has these lines %d times, and not once:\n%s", g, file, n, e.old)
		}
		text = strings.Replace("\n"+text, "\n"+e.old, "\n"+e.new, 1)[1:]
	}
	return text, nil
}
