package worktree

import (
	"cmp"
	"context"
	"fmt"
	"os"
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

// changes returns the files that are not committed, except those that are as the setup has left them. The
// path of a nested repository ends with a slash.
func (w *Worktree) changes(ctx context.Context) ([]string, error) {
	paths, err := w.status(ctx, "--untracked-files=all")
	return slices.DeleteFunc(paths, func(path string) bool {
		left, ok := w.State.Leftovers[path]
		return ok && left == w.fingerprint(path)
	}), err
}

func (w *Worktree) fingerprint(path string) string {
	info, err := os.Lstat(filepath.Join(w.Dir, path))
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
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

func (w *Worktree) merging() bool { return exists(filepath.Join(w.GitDir, "MERGE_HEAD")) }

func (w *Worktree) rebasing() bool {
	return exists(filepath.Join(w.GitDir, "rebase-merge")) || exists(filepath.Join(w.GitDir, "rebase-apply"))
}

// Unfinished reports whether the worktree is in the middle of a merge or a rebase.
func (w *Worktree) Unfinished() bool { return w.merging() || w.rebasing() }

// Commit commits what is uncommitted, also to conclude a merge. If the agent has left the worktree's branch,
// that branch gets its commits.
func (w *Worktree) Commit(ctx context.Context, message string) error {
	ctx = context.WithoutCancel(ctx)
	if w.rebasing() {
		return fmt.Errorf("a rebase is unfinished in %s", w.Dir)
	}
	ref := "refs/heads/" + w.Branch
	current, _ := w.Run(ctx, "symbolic-ref", "--quiet", "HEAD")
	if current == ref {
		return w.commitChanges(ctx, message)
	}
	if _, err := w.Run(ctx, "update-ref", "--no-deref", "HEAD", "HEAD"); err != nil { // the other branch may be the user's
		return err
	}
	if err := w.commitChanges(ctx, message); err != nil {
		return err
	}
	if w.Resolve(ctx, ref) != "" {
		if err := w.merge(ctx, ref); err != nil {
			return err
		}
	}
	_, err := w.Run(ctx, "checkout", "--quiet", "-B", w.Branch)
	return err
}

// commitChanges avoids `git add`, which would run git in each submodule. A nested repository stays uncommitted.
func (w *Worktree) commitChanges(ctx context.Context, message string) error {
	paths, err := w.changes(ctx)
	if err != nil {
		return err
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "/") })
	if _, err := w.Pipe(ctx, strings.Join(paths, "\x00"), "update-index", "--add", "--remove", "--replace", "-z", "--stdin"); err != nil {
		return err
	}
	if !w.merging() && w.Succeeds(ctx, "diff-index", "--cached", "--quiet", "HEAD", "--") {
		return nil
	}
	if err := w.checkMarkers(ctx); err != nil {
		return err
	}
	_, err = w.Pipe(ctx, message, "commit", "--quiet", "--allow-empty", "--cleanup=whitespace", "--file=-")
	return err
}

// The lines that mark a conflict. The inner one is also common in other texts, such as below a heading.
const (
	outerMarker = "^(<{7,}|>{7,}|[|]{7,}) "
	innerMarker = "^={7}[[:space:]]*$"
)

// checkMarkers returns an error if a staged file gains a conflict marker.
func (w *Worktree) checkMarkers(ctx context.Context) error {
	found, err := w.gaining(ctx, outerMarker)
	if m := w.State.Merge; m != nil && found == "" && err == nil {
		found, err = w.gaining(ctx, innerMarker, m.Conflicts...)
	}
	if found == "" {
		return err
	}
	return fmt.Errorf("conflict markers are left in %s. The work stays in %s", list(found), w.Dir)
}

// gaining returns the staged files, of all or some, that have a matching line which no parent of the commit has.
func (w *Worktree) gaining(ctx context.Context, pattern string, paths ...string) (string, error) {
	parents := []string{"HEAD"}
	if w.merging() {
		parents = append(parents, "MERGE_HEAD")
	}
	for _, parent := range parents {
		changed, err := w.Run(ctx, append([]string{"--literal-pathspecs", "diff-index", "--cached", "--text", "--name-only", "-z", "-G" + pattern, parent, "--"}, paths...)...)
		if changed == "" {
			return "", err
		}
		paths = git.Paths(changed) // they may also lose one
	}
	// grep fails if it finds nothing.
	found, _ := w.Run(ctx, append([]string{"--literal-pathspecs", "grep", "--cached", "--no-color", "-Elz", "-e", pattern, "--"}, paths...)...)
	return found, nil
}

// list names the first files in the output of a command with -z.
func list(out string) string {
	paths := git.Paths(out)
	if len(paths) > namedFilesMax {
		paths = append(paths[:namedFilesMax], "…")
	}
	return strings.Join(paths, ", ")
}
