package compat_test

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// moved are the released types that are now aliases of types in other packages. apidiff does not
// follow such an alias, so TestCompat_MovedTypes compares their members.
var moved = []reflect.Type{
	reflect.TypeFor[engine.Board](), reflect.TypeFor[engine.CardChanged](), reflect.TypeFor[engine.Change](),
	reflect.TypeFor[engine.ClockWatch](), reflect.TypeFor[engine.FleetWatch](), reflect.TypeFor[engine.Janitor](),
	reflect.TypeFor[engine.Loop](), reflect.TypeFor[engine.Membership](), reflect.TypeFor[engine.Place](),
	reflect.TypeFor[engine.Reaper](), reflect.TypeFor[engine.Relay](), reflect.TypeFor[engine.Stream](),
	reflect.TypeFor[engine.Streams](), reflect.TypeFor[engine.Sweeper](),
	reflect.TypeFor[engine.Announcer](), reflect.TypeFor[engine.CauseReader](), reflect.TypeFor[engine.Credential](),
	reflect.TypeFor[engine.Ending](), reflect.TypeFor[engine.Events](), reflect.TypeFor[engine.LaneMarks](),
	reflect.TypeFor[engine.LaneSweeper](), reflect.TypeFor[engine.Links](), reflect.TypeFor[engine.Matchers](),
	reflect.TypeFor[engine.Releaser](), reflect.TypeFor[engine.Runs](), reflect.TypeFor[engine.Scheduler](),
	reflect.TypeFor[engine.SendParams](),
}

// addedIn030 names the moved types that 0.2.0 did not have yet.
var addedIn030 = []string{"Credential", "Events", "Links", "SendParams"}

// newHome matches the names of the packages that the types moved to.
var newHome = regexp.MustCompile(`\b(board|loop|stream|maintenance|rows|runs|links|waiting)\.`)

// members lists what a program can use of the moved types, with the package names of the release.
func members() (lines []string) {
	for _, t := range moved {
		if t.Comparable() {
			lines = append(lines, t.Name()+" is comparable")
		}
		receiver := reflect.PointerTo(t)
		switch t.Kind() {
		case reflect.Interface:
			receiver = t
		case reflect.Struct:
			for _, f := range reflect.VisibleFields(t) {
				if f.IsExported() {
					lines = append(lines, fmt.Sprintf("%s.%s %s", t.Name(), f.Name, f.Type))
				}
			}
		}
		for m := range receiver.Methods() {
			lines = append(lines, fmt.Sprintf("%s.%s %s", t.Name(), m.Name, m.Type))
		}
	}
	for i := range lines {
		lines[i] = newHome.ReplaceAllString(lines[i], "engine.")
	}
	return lines
}

func TestCompat_MovedTypes(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, r release) {
		text, err := os.ReadFile(r.baseline("moved-types.txt"))
		require.NoError(t, err)
		released := strings.Split(strings.TrimSpace(string(text)), "\n")
		require.Subset(t, members(), released, "Go programs written for the release would no longer compile")
		for _, typ := range moved {
			if r == release020 && slices.Contains(addedIn030, typ.Name()) {
				continue
			}
			require.Contains(t, "\n"+string(text), "\n"+typ.Name()+".", "record the release's members of this type")
		}
	})
}

// typeChange matches apidiff's report of an object whose type has changed.
var typeChange = regexp.MustCompile(`^- \S+: changed from (.+) to (.+)$`)

// onlyMoved reports whether a line of apidiff's output says no more than that a type in moved is an
// alias now: it names that alias, or a type that is written as before and contains it.
func onlyMoved(line string) bool {
	m := typeChange.FindStringSubmatch(line)
	if m == nil {
		return false
	}
	was, is := m[1], m[2]
	for _, t := range moved {
		isAlias := was == t.Name() && is == t.PkgPath()+"."+t.Name()
		if isAlias || was == is && regexp.MustCompile(`\b`+t.Name()+`\b`).MatchString(was) {
			return true
		}
	}
	return false
}
