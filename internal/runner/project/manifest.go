package project

import (
	"cmp"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/nesting"
)

var (
	exportedFile = lazyregexp.MustCompile(`"(\./[^"*]+\.[cm]?[jt]s)"\s*(?:[,}\]]|$)`)
	// placeholderTest matches the script that `npm init` writes.
	placeholderTest = lazyregexp.MustCompile(`no tests? specified`)
)

// manifest is a package.json.
type manifest struct {
	Name, Main, PackageManager             string
	Scripts, Dependencies, DevDependencies map[string]string
	Exports, Workspaces                    json.RawMessage
	// placeholder says that the script test was dropped, because it runs no test.
	placeholder bool
}

func (s *survey) manifest(dir string) (m manifest) {
	name := path.Join(dir, "package.json")
	text := []byte(cmp.Or(s.read(name), "{}"))
	if err := nesting.CheckJSON(text); err != nil {
		s.noteInvalid(name, err)
		return m
	}
	err := json.Unmarshal(text, &m)
	if _, invalid := errors.AsType[*json.SyntaxError](err); invalid && dir == "." {
		s.noteInvalid(name, err)
	}
	if m.placeholder = placeholderTest.MatchString(m.Scripts["test"]); m.placeholder {
		delete(m.Scripts, "test")
	}
	return m
}

func (m manifest) dependsOn(name string) bool {
	return m.Dependencies[name] != "" || m.DevDependencies[name] != ""
}

// inWorkspace reports whether the package in a directory is a member of the top one's workspace.
func (s *survey) inWorkspace(dir string) (member bool) {
	var workspace struct{ Packages []string }
	declared := s.manifest(".").Workspaces
	if json.Unmarshal(declared, &workspace.Packages) != nil {
		_ = json.Unmarshal(declared, &workspace) // Yarn's longer form
	}
	_ = s.readYAML("pnpm-workspace.yaml").Decode(&workspace) // the set-up reports an invalid one
	for _, pattern := range workspace.Packages {
		pattern, excluded := strings.CutPrefix(pattern, "!")
		parent, _, deep := strings.Cut(path.Clean(pattern), "/**")
		if matches(parent, dir) || (deep && strings.HasPrefix(dir, parent+"/")) {
			member = !excluded
		}
	}
	return member
}

// builtEntry returns the entry point of the package in a directory if only a build creates it; "" otherwise.
func (s *survey) builtEntry(dir string, m manifest) string {
	for _, entry := range append(captures(exportedFile)(string(m.Exports)), m.Main) {
		if file := path.Join(dir, entry); !s.has(file, file+".js", file+".ts") {
			return file
		}
	}
	return ""
}

// needsBuild reports whether the tests, or other packages of the workspace, load the output of a build.
func (p scripts) needsBuild() bool {
	for dir, m := range p.packages {
		isUsed := slices.ContainsFunc(p.members(), func(other string) bool { return p.packages[other].dependsOn(m.Name) })
		if isUsed && p.survey.builtEntry(dir, m) != "" {
			return true
		}
	}
	top := p.packages["."]
	isBuilt := p.survey.builtEntry(".", top) != ""
	if isBuilt && slices.ContainsFunc(p.members(), p.linksToTop) {
		return true
	}
	for _, file := range p.survey.files {
		if !testFile.MatchString(file) {
			continue
		}
		for _, name := range captures(imported)(p.survey.read(file)) {
			folder, _, _ := strings.Cut(path.Join(path.Dir(file), name), "/")
			loadsEntry := name == top.Name || folder == "."
			loadsOutput := slices.Contains([]string{"dist", "build", "lib", "out"}, folder) && !p.survey.has(folder)
			if (loadsEntry && isBuilt) || loadsOutput {
				return true
			}
		}
	}
	return false
}

// linksToTop reports whether the package in a directory depends on the top one by its path.
func (p scripts) linksToTop(dir string) bool {
	for _, source := range p.packages[dir].Dependencies {
		if path.Join(dir, strings.TrimPrefix(source, "file:")) == "." {
			return true
		}
	}
	return false
}
