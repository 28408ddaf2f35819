package deliver

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// addedFilesMax is how many files one push may add without a person's permission.
const addedFilesMax = 1000

var (
	// installedDirs are the directories in which tools keep installed packages or caches.
	installedDirs = []string{
		"node_modules", "bower_components", ".npm", ".pnpm-store", ".yarn/cache", ".next", ".nuxt", ".turbo", ".parcel-cache",
		".venv", "site-packages", "__pycache__", ".pytest_cache", ".mypy_cache", ".ruff_cache", ".tox", ".nox",
		".gradle", ".m2/repository", "vendor/bundle", ".gocache", ".gomodcache", ".dart_tool", ".terraform", ".cache",
	}
	// installedMarkers are the files that identify such a directory: a Python environment, a cache such as
	// Cargo's target, and the packages of Go and Composer.
	installedMarkers = []string{"pyvenv.cfg", "CACHEDIR.TAG", "vendor/modules.txt", "vendor/autoload.php"}
)

const bulkAdvice = "Delete the files that don't belong in the repository, or add them to .gitignore. " +
	"triggerd then replaces the unpublished commits by one, so you need no git command. If the card needs them all, change nothing, and a person will be asked."

// checkBulk refuses commits that add installed packages, caches or very many files, unless a person has allowed that.
// A script does what its author has decided, so its work only gets a warning.
func (c *candidate) checkBulk(ctx context.Context) error {
	if c.r.result.Allowed[bulkFiles] != "" {
		return nil
	}
	added, err := c.addedFiles(ctx)
	if err != nil || describeBulk(added, nil) == "" { // most work needs no list of the whole repository
		return err
	}
	published, err := c.publishedPaths(ctx)
	if err != nil {
		return err
	}
	bulk := c.r.mask(describeBulk(added, published))
	if bulk == "" {
		return nil
	}
	if c.hasAgent() {
		return &refusal{fault: bulkFiles, reason: "its commits add " + bulk, advice: bulkAdvice}
	}
	c.warnings = append(c.warnings, "The commits add "+bulk+".")
	return nil
}

// addedFiles returns the files that any unpublished commit adds. A moved file does not count, nor one that a merge brings.
func (c *candidate) addedFiles(ctx context.Context) ([]string, error) {
	commits, err := c.r.tree.Run(ctx, append([]string{"rev-list", c.commit, "--not"}, c.published...)...)
	if err != nil || commits == "" {
		return nil, err
	}
	out, err := c.r.tree.Pipe(ctx, commits+"\n", "diff-tree", "--stdin", "--no-commit-id", "-r", "-c", "-z", "--name-only", "--find-renames", "--diff-filter=A")
	return slices.Compact(slices.Sorted(slices.Values(git.Paths(out)))), err
}

// publishedPaths returns the files and directories that the base or the card's branch has on origin.
func (c *candidate) publishedPaths(ctx context.Context) (map[string]bool, error) {
	paths := make(map[string]bool)
	for _, commit := range c.published {
		out, err := c.r.tree.Run(ctx, "ls-tree", "-r", "-t", "-z", "--name-only", commit)
		if err != nil {
			return nil, err
		}
		for _, name := range git.Paths(out) {
			paths[name] = true
		}
	}
	return paths, nil
}

// describeBulk says which of the added files need a permission; "" if none does. A project that has published a
// directory of packages keeps them there on purpose.
func describeBulk(added []string, published map[string]bool) string {
	installed := make(map[string]bool)
	places := make(map[string]bool)
	count := 0
	for _, file := range added {
		if published[file] {
			continue
		}
		count++
		top, _, _ := strings.Cut(file, "/")
		places[top] = true
		if dir := installedDir(file); dir != "" && !published[dir] {
			installed[dir] = true
		}
	}
	var parts []string
	if len(installed) > 0 {
		parts = append(parts, "installed packages or caches in "+worktree.List(slices.Sorted(maps.Keys(installed))))
	}
	if count > addedFilesMax {
		parts = append(parts, fmt.Sprintf("%d files, which is more than %d, in %s", count, addedFilesMax, worktree.List(slices.Sorted(maps.Keys(places)))))
	}
	return strings.Join(parts, ", and ")
}

// installedDir returns the outermost directory of packages or caches in a file's path; "" if there is none. The
// file may itself be a link to such a directory.
func installedDir(file string) (outermost string) {
	if endsInAny(file, installedMarkers) {
		outermost = path.Dir(file)
	}
	for dir := file; dir != path.Dir(dir); dir = path.Dir(dir) {
		if endsInAny(dir, installedDirs) || path.Ext(dir) == ".egg-info" {
			outermost = dir
		}
	}
	return outermost
}

// endsInAny reports whether the last elements of a path are one of some endings.
func endsInAny(name string, endings []string) bool {
	return slices.ContainsFunc(endings, func(ending string) bool { return name == ending || strings.HasSuffix(name, "/"+ending) })
}
