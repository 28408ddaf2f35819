package project

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// checkGroups are the usual names of the extras and dependency groups that have the tools of a check.
	checkGroups     = []string{"test", "tests", "testing", "dev", "lint", "typing"}
	requirementName = lazyregexp.MustCompile(`(?m)^\w[\w.-]*`)
)

// pyproject is a pyproject.toml. Values of type any have several forms.
type pyproject struct {
	Project *struct {
		Dependencies []string
		Extras       map[string][]string `toml:"optional-dependencies"`
	}
	BuildSystem table            `toml:"build-system"`
	Groups      map[string][]any `toml:"dependency-groups"`
	Tool        struct {
		Ruff   table
		Mypy   *struct{ Files, Packages any }
		Poetry *struct {
			Group map[string]struct {
				Optional     bool
				Dependencies map[string]any
			}
		}
		UV struct {
			Workspace table
			Dev       []string `toml:"dev-dependencies"`
		}
	}
}

func (s *survey) pyproject() pyproject { return readTOML[pyproject](s, "pyproject.toml") }

func (p pyproject) extras() []string {
	return slices.DeleteFunc(slices.Clone(checkGroups), func(name string) bool { return p.Project == nil || len(p.Project.Extras[name]) == 0 })
}

func (p pyproject) groups() []string {
	return slices.DeleteFunc(slices.Clone(checkGroups), func(name string) bool { return len(p.Groups[name]) == 0 })
}

// installed returns the names of the packages that the proposed set-up installs from the file.
func (p pyproject) installed() []string {
	requirements := slices.Clone(p.Tool.UV.Dev)
	if p.Project != nil {
		requirements = append(requirements, p.Project.Dependencies...)
	}
	for _, name := range p.extras() {
		requirements = append(requirements, p.Project.Extras[name]...)
	}
	for _, name := range p.groups() {
		for _, entry := range p.Groups[name] {
			if requirement, ok := entry.(string); ok {
				requirements = append(requirements, requirement)
			}
		}
	}
	if p.Tool.Poetry != nil {
		for _, group := range p.Tool.Poetry.Group {
			if !group.Optional {
				requirements = slices.AppendSeq(requirements, maps.Keys(group.Dependencies))
			}
		}
	}
	return requirementName.FindAllString(strings.Join(requirements, "\n"), -1)
}

// pythonLinters returns the commands of the linters that the project both configures and installs.
func (s *survey) pythonLinters(p pyproject, installed []string) (linters []string) {
	if slices.Contains(installed, "ruff") && (p.Tool.Ruff != nil || s.has("ruff.toml", ".ruff.toml")) {
		linters = append(linters, "ruff check --no-fix")
	}
	switch mypy := p.Tool.Mypy; {
	case !slices.Contains(installed, "mypy"):
	case mypy != nil && (mypy.Files != nil || mypy.Packages != nil):
		linters = append(linters, "mypy")
	case mypy != nil && s.has("src"):
		linters = append(linters, "mypy src")
	default:
		s.noteLeftOut("mypy", "has no `files` in pyproject.toml")
	}
	return linters
}
