package project

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/shellword"
)

// noteEnvFiles says how tests can get a file such as .env, which no fresh checkout has. The proposal copies none,
// because the agent could then read its secrets.
func (s *survey) noteEnvFiles(sandboxed bool) {
	if examples := s.find(".env.example", ".env.sample", ".env.template", ".env.dist"); len(examples) > 0 {
		example := examples[0]
		if name := strings.TrimSuffix(example, path.Ext(example)); !s.has(name) {
			s.note("If the tests need %s, and the values of %s are enough, add `%s` to `setup`.", name, example, copyCommand(example, name))
		}
	}
	private := s.ignoredEnvFiles()
	if len(private) == 0 {
		return
	}
	name := private[0]
	remedy := "add `" + copyCommand(filepath.Join(s.dir, name), name) + "` to `setup`"
	if sandboxed {
		remedy += ", and `" + name + "` to `sandbox-read`"
	}
	s.note("Git ignores %s, which the runner's checkouts therefore lack. If the tests need your own %s, %s. The agent can then read that file.",
		strings.Join(private, ", "), name, remedy)
}

// ignoredEnvFiles returns the environment files that git ignores. A directory named .env is a Python environment.
func (s *survey) ignoredEnvFiles() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.ignored)) {
		isEnv := path.Base(name) == ".env" || matches(".env.*", path.Base(name))
		if isEnv && s.read(name) != "" {
			names = append(names, name)
		}
	}
	return names
}

func copyCommand(from, to string) string {
	return "cp " + shellword.Quote(from) + " " + shellword.Quote(to)
}
