package project

import (
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

var goVariables = []string{"GOPROXY", "GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE"}

// goWorkspaceTests tests each module of a workspace: "./..." ends at the borders of one, and "work" needs Go 1.25.
const goWorkspaceTests = `go list -m -f '"{{.Dir}}/..."' | xargs go test`

func (s *survey) goCommands() commands {
	c := commands{test: "go test ./..."}
	if !s.has("vendor/modules.txt") {
		c.setup = "go mod download"
	}
	covered := []string{"."}
	if s.has("go.work") {
		c.test = goWorkspaceTests
		c.complete = true
		covered = s.goWorkspace()
	}
	for _, module := range s.testedGoModules() {
		switch {
		case slices.Contains(covered, module):
		case s.has("go.work"), auxiliaryDir.MatchString(module + "/"): // the project keeps it apart
			s.uncovered = append(s.uncovered, module)
		default:
			c.test = chain(c.test, inDir(module, "go test ./..."))
			c.complete = true
		}
	}
	return c
}

// testedGoModules returns the directories of the modules that have tests.
func (s *survey) testedGoModules() (dirs []string) {
	for _, test := range s.find("*_test.go") {
		dir := path.Dir(test)
		for dir != "." && !s.has(dir+"/go.mod") {
			dir = path.Dir(dir)
		}
		addOnce(&dirs, dir)
	}
	return dirs
}

// goWorkspace returns the directories of the modules in go.work.
func (s *survey) goWorkspace() (dirs []string) {
	work, err := modfile.ParseWork("go.work", []byte(s.read("go.work")), nil)
	if err != nil {
		s.noteInvalid("go.work", err)
		return nil
	}
	for _, use := range work.Use {
		dirs = append(dirs, path.Clean(use.Path))
	}
	return dirs
}

func (s *survey) goRegistries(ctx context.Context) {
	unset := []string{"GOENV=off"}
	for _, name := range goVariables {
		unset = append(unset, name+"=")
	}
	own := s.goSettings(ctx, nil)
	if own == nil {
		s.noteUnknown("Go")
		return
	}
	defaults := s.goSettings(ctx, unset)
	for _, name := range goVariables {
		if own[name] != defaults[name] {
			s.set(name, own[name])
		}
	}
	s.allow(own["GOPROXY"])
	for _, proxy := range strings.FieldsFunc(withoutCredentials(own["GOPROXY"]), func(r rune) bool { return r == ',' || r == '|' }) {
		s.allowGoServer(proxy)
		s.show(proxy)
	}
	if database := strings.Fields(own["GOSUMDB"]); len(database) > 0 { // NAME[+KEY] [URL]
		server, _, _ := strings.Cut(withoutCredentials(database[len(database)-1]), "+")
		s.allowGoServer(server)
	}
	if own["GONOPROXY"] != "" || own["GOPROXY"] == "direct" {
		s.note("Go fetches some modules without a proxy. Add their hosts to `sandbox-host`, and any login in `triggerd bots shell`.")
	}
	s.noteNetrc()
}

// allowGoServer allows a server whose scheme may be omitted. Words such as "off" are none.
func (s *survey) allowGoServer(server string) {
	if strings.Contains(server, ".") && !strings.Contains(server, "://") {
		server = "https://" + server
	}
	s.allow(server)
}

func (s *survey) goSettings(ctx context.Context, env []string) (settings map[string]string) {
	out := s.ask(ctx, env, "go", append([]string{"env", "-json"}, goVariables...)...)
	_ = json.Unmarshal([]byte(out), &settings) // nil if Go is missing
	return settings
}
