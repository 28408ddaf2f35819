package worktree

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// namedFilesMax is how many files a report or a message names.
const namedFilesMax = 10

// status returns the paths that `git status` lists. It does not enter a submodule, which has its own configuration.
func (w *Worktree) status(ctx context.Context, options ...string) (paths []string, err error) {
	out, err := w.Run(ctx, append([]string{"status", "--porcelain", "-z", "--no-renames", "--ignore-submodules=dirty"}, options...)...)
	for _, entry := range git.Paths(out) {
		paths = append(paths, entry[len("XY "):])
	}
	return paths, err
}

// changes returns the files that are not committed, except those that are as the runner has left them. The
// path of a nested repository ends with a slash.
func (w *Worktree) changes(ctx context.Context) ([]string, error) {
	paths, err := w.status(ctx, "--untracked-files=all")
	return slices.DeleteFunc(paths, w.isLeftover), err
}

func (w *Worktree) untracked(ctx context.Context) ([]string, error) {
	out, err := w.Run(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	return git.Paths(out), err
}

// Work describes the worktree. Its new commits are those that none of the bases has.
func (w *Worktree) Work(ctx context.Context, bases ...string) (trigger.RunWork, error) {
	if !w.Exists() || w.State.Preparing {
		return trigger.RunWork{}, nil
	}
	current, _ := w.Run(ctx, "symbolic-ref", "--quiet", "HEAD")
	work := trigger.RunWork{Dir: w.Dir, Branch: cmp.Or(strings.TrimPrefix(current, "refs/heads/"), w.Branch)}
	count, err := w.Run(ctx, slices.Concat([]string{"rev-list", "--count", "--ignore-missing", "HEAD", "--not"}, bases, []string{"--"})...)
	if err != nil {
		return work, err
	}
	work.Commits, _ = strconv.Atoi(count)
	changes, err := w.changes(ctx)
	work.Uncommitted = len(changes)
	work.UncommittedFiles = slices.Clone(changes[:min(len(changes), namedFilesMax)])
	return work, err
}

// stage adds the changes to the index, and returns its tree. It avoids `git add`, which would run git in each
// submodule.
func (w *Worktree) stage(ctx context.Context) (tree string, err error) {
	out, err := w.Run(ctx, "status", "--porcelain", "-z", "--no-renames", "--ignore-submodules=dirty", "--untracked-files=all")
	if err != nil {
		return "", err
	}
	var paths, deleted []string
	for _, entry := range git.Paths(out) {
		code, path := entry[:len("XY")], entry[len("XY "):]
		switch {
		case code[1] == ' ': // it is staged
		case code == "??" && !w.isNewWork(path):
		case code[1] == 'M' && w.keepsGitlink(ctx, path):
		case code[1] == 'D' && code[0] != 'U': // its directory may have become a link
			deleted = append(deleted, path)
		default:
			paths = append(paths, path)
		}
	}
	if err := w.requireLFS(ctx, paths); err != nil {
		return "", err
	}
	if err := w.updateIndex(ctx, deleted, "--force-remove"); err != nil {
		return "", err
	}
	if err := w.updateIndex(ctx, paths, "--add", "--remove", "--replace"); err != nil {
		return "", err
	}
	return w.Run(ctx, "write-tree")
}

// isNewWork reports whether an untracked file belongs in a commit.
func (w *Worktree) isNewWork(path string) bool {
	isRepository := strings.HasSuffix(path, "/")
	return !isRepository && !w.isLeftover(path) && !w.IsSetupEnv(path)
}

func (w *Worktree) updateIndex(ctx context.Context, paths []string, options ...string) error {
	if len(paths) == 0 {
		return nil
	}
	_, err := w.Pipe(ctx, strings.Join(paths, "\x00"), slices.Concat([]string{"update-index"}, options, []string{"-z", "--stdin"})...)
	return err
}

// requireLFS returns an error if a file belongs in Git LFS, and that is not installed.
func (w *Worktree) requireLFS(ctx context.Context, paths []string) error {
	if w.set.Repo.HasLFS {
		return nil
	}
	tracked, err := w.InLFS(ctx, paths)
	tracked = slices.DeleteFunc(tracked, func(path string) bool { return !exists(filepath.Join(w.Dir, path)) })
	if len(tracked) > 0 {
		return fmt.Errorf("the work changes %s: %w", List(tracked), git.ErrNoLFS)
	}
	return err
}

// List names the first of some files.
func List(paths []string) string {
	if len(paths) > namedFilesMax {
		return strings.Join(paths[:namedFilesMax], ", ") + ", …"
	}
	return strings.Join(paths, ", ")
}
