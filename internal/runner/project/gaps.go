package project

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const namedMaxProjects = 6

// auxiliaryDir matches the paths of projects that only serve another one.
var auxiliaryDir = lazyregexp.MustCompile(`(^|/)(tests?|fuzz\w*|bench\w*|scripts|tools|demos?|templates?)/`)

// noteUnknownTools names the files of build tools for which nothing is proposed.
func (s *survey) noteUnknownTools() {
	files := slices.DeleteFunc(s.find(unknownTools...), func(name string) bool { return path.Dir(name) != "." })
	if len(files) > 0 {
		s.note("`init` does not know the tool for %s. Write its commands as `setup` and `check`.", strings.Join(files, ", "))
	}
}

// nested returns the directories below the top that have one of the files.
func (s *survey) nested(files ...string) (dirs []string) {
	for _, name := range s.find(files...) {
		if dir := path.Dir(name); dir != "." && !auxiliaryDir.MatchString(name) {
			addOnce(&dirs, dir)
		}
	}
	return dirs
}

// noteUncovered names the projects in subdirectories that the commands for the top don't reach.
func (s *survey) noteUncovered() {
	slices.Sort(s.uncovered)
	dirs := slices.Compact(s.uncovered)
	if more := len(dirs) - namedMaxProjects; more > 0 {
		dirs = append(dirs[:namedMaxProjects], fmt.Sprintf("and %d more", more))
	}
	if len(dirs) > 0 {
		s.note("No commands were proposed for the projects in %s. To test one, add `(cd FOLDER && COMMAND)` to `check`.", strings.Join(dirs, ", "))
	}
}

func (s *survey) noteInvalid(name string, err error) {
	s.note("%s could not be read, so something may be missing above: %s.", name, err)
}
