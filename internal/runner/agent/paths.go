package agent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// pathMaxBytes is the length of the longest path that is resolved.
const pathMaxBytes = 4096

// These match the paths in a worktree whose contents run with more rights than the agent has.
var (
	// settingsPath matches git's files and agents' settings.
	settingsPath = pathWith(`\.git`, `\.(claude|codex|gemini|opencode|agents|cursor|env)`, `\.(mcp|claude)\.json`, `opencode\.jsonc?`)
	// ciPath matches CI workflows, and directories such as .github that contain them.
	ciPath = pathWith(
		`\.(github|gitea|forgejo)(/workflows|/actions|$)`, `\.(circleci|buildkite|woodpecker)`, `Jenkinsfile`,
		`(\.gitlab-ci|\.woodpecker|\.drone|\.travis|azure-pipelines|bitbucket-pipelines)\.ya?ml`,
	)
)

// pathWith returns a pattern for the paths that have one of some parts, at any depth and in any letter case.
func pathWith(parts ...string) *lazyregexp.Regexp {
	return lazyregexp.MustCompile(`(?i)(^|/)(` + strings.Join(parts, "|") + `)(/|$)`)
}

// Protected reports whether a change of a clean path in a worktree needs a permission. No CI reads the workflows of
// a vendored library, but it does run the packages inside one of the project's own actions.
func Protected(path string) bool {
	if path == "." || settingsPath.MatchString(path) {
		return true
	}
	parts := ciPath.Split(path, 2)
	if len(parts) < 2 {
		return false
	}
	above := strings.Split(parts[0], "/")
	return !slices.Contains(above, "vendor") && !slices.Contains(above, "node_modules")
}

// inside reports whether a path stays in the worktree dir and, for an edit, is not protected there.
func inside(dir, path string, edit bool) bool {
	// An agent may expand a home directory or a URL, and a file system may ignore invisible characters.
	if path == "" || len(path) > pathMaxBytes || path[0] == '~' || strings.Contains(path, "://") || visible(path) != path {
		return false
	}
	if !filepath.IsAbs(path) {
		path = dir + string(filepath.Separator) + path
	}
	if named, err := filepath.Rel(dir, path); err != nil || (edit && filepath.IsLocal(named) && Protected(named)) {
		return false
	}
	root, _ := resolve(dir)
	// Behind a symbolic link, ".." means something else to the kernel than to a program that cleans the path first.
	for _, reading := range []string{path, filepath.Clean(path)} {
		target, ok := resolve(reading)
		relative, err := filepath.Rel(root, target)
		if !ok || err != nil || !filepath.IsLocal(relative) || (edit && Protected(relative)) {
			return false
		}
	}
	return true
}

// resolve returns an absolute path without symbolic links. Its end need not exist. It fails at a link that
// leads nowhere, because a write would create that link's target.
func resolve(path string) (string, bool) {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target, true
	}
	path = strings.TrimRight(path, string(filepath.Separator))
	parent, name := filepath.Split(path)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) || name == ".." || parent == "" {
		return "", false
	}
	target, ok := resolve(parent)
	return filepath.Join(target, name), ok
}
