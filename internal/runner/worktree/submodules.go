package worktree

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
)

// submodule is one that the user's clone has checked out. Each worktree gets a repository for it that borrows
// the clone's objects. The agent can configure that repository, so the runner reads and writes the submodule's
// files through the clone's.
type submodule struct {
	// path is relative to a worktree, and gitDir to a worktree's git directory.
	path, gitDir string
	// parent is the path of the submodule that contains it; "" if none does.
	parent string
	repo   *git.Repo
}

// declaredSubmodules returns the paths in a tree's .gitmodules, by name.
func declaredSubmodules(ctx context.Context, tree git.Tree) map[string]string {
	if info, err := os.Lstat(filepath.Join(tree.Dir, ".gitmodules")); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	out, _ := tree.Run(ctx, "config", "--file=.gitmodules", "-z", "--get-regexp", `^submodule\..*\.path$`) // fails if there is none
	paths := make(map[string]string)
	for _, entry := range git.Paths(out) {
		key, value, _ := strings.Cut(entry, "\n")
		paths[strings.TrimSuffix(strings.TrimPrefix(key, "submodule."), ".path")] = value
	}
	return paths
}

// FindSubmodules reads which submodules the user's clone has, for all worktrees. It returns those that it lacks.
func (s *Set) FindSubmodules(ctx context.Context) (missing []string, err error) {
	all := []submodule{{repo: s.Repo}}
	for i := 0; i < len(all); i++ {
		parent := all[i]
		for name, dir := range declaredSubmodules(ctx, parent.repo.Tree) {
			sub := submodule{path: path.Join(parent.path, dir), gitDir: path.Join(parent.gitDir, "modules", name), parent: parent.path}
			isInside := filepath.IsLocal(name) && filepath.IsLocal(dir) && path.Clean(dir) != "."
			if !isInside || !exists(filepath.Join(s.Repo.Dir, sub.path, ".git")) {
				missing = append(missing, sub.path)
				continue
			}
			if sub.repo, err = git.Open(ctx, filepath.Join(s.Repo.Dir, sub.path)); err != nil {
				return nil, fmt.Errorf("open the submodule %s: %w", sub.path, err)
			}
			all = append(all, sub)
		}
	}
	s.submodules = all[1:]
	slices.Sort(missing)
	return missing, nil
}

func (s *Set) submodule(path string) *submodule {
	for i := range s.submodules {
		if s.submodules[i].path == path {
			return &s.submodules[i]
		}
	}
	return nil
}

// filesOf returns the worktree's files of a submodule, as a tree of the clone's repository.
func (w *Worktree) filesOf(sub *submodule) git.Tree {
	return sub.repo.On(filepath.Join(w.Dir, sub.path)).WithEnv("GIT_INDEX_FILE=" + filepath.Join(w.GitDir, sub.gitDir, "index"))
}

// headOf returns the commit of the worktree's submodule; "" if it is not checked out. It reads no object.
func (w *Worktree) headOf(ctx context.Context, sub *submodule) string {
	if !exists(filepath.Join(w.Dir, sub.path, ".git")) {
		return ""
	}
	return git.HeadOf(ctx, filepath.Join(w.GitDir, sub.gitDir))
}

// wanted returns the commit that the index names for a submodule; "" if the worktree has no such submodule.
func (w *Worktree) wanted(ctx context.Context, sub *submodule) string {
	root, _ := filepath.EvalSymlinks(w.Dir)
	if dir, _ := filepath.EvalSymlinks(filepath.Join(root, sub.path)); dir != filepath.Join(root, sub.path) {
		return ""
	}
	tree := w.Tree
	if parent := w.set.submodule(sub.parent); parent != nil {
		tree = w.filesOf(parent)
	}
	name := strings.TrimPrefix(sub.path, sub.parent+"/")
	entry, _ := tree.Run(ctx, "--literal-pathspecs", "ls-files", "-z", "--stage", "--", name)
	if rest, isGitlink := strings.CutPrefix(entry, "160000 "); isGitlink && strings.HasSuffix(rest, " 0\t"+name+"\x00") {
		return commitID.FindString(rest)
	}
	return ""
}

// UpdateSubmodules checks out each submodule at the commit that the worktree names. One with edits stays as it is.
func (w *Worktree) UpdateSubmodules(ctx context.Context) error {
	for i := range w.set.submodules {
		sub := &w.set.submodules[i]
		if err := w.updateSubmodule(context.WithoutCancel(ctx), sub); err != nil {
			return fmt.Errorf("check out the submodule %s: %w", sub.path, err)
		}
	}
	return nil
}

func (w *Worktree) updateSubmodule(ctx context.Context, sub *submodule) error {
	want := w.wanted(ctx, sub)
	head := w.headOf(ctx, sub)
	left, known := w.State.Submodules[sub.path]
	interrupted := known && left == ""
	movedByAgent := known && head != "" && head != left
	switch {
	case want == "":
		return nil
	case interrupted:
	case head == want:
		return w.noteSubmodule(sub, want)
	case movedByAgent, w.isEdited(ctx, sub):
		return nil
	}
	if err := sub.fetch(ctx, want); err != nil {
		return err
	}
	if err := w.noteSubmodule(sub, ""); err != nil {
		return err
	}
	if err := w.createRepository(ctx, sub); err != nil {
		return err
	}
	_ = os.Remove(filepath.Join(w.GitDir, sub.gitDir, "index.lock"))
	if _, err := w.filesOf(sub).Run(ctx, "read-tree", "--reset", "-u", want); err != nil {
		return err
	}
	if err := writeLine(filepath.Join(w.GitDir, sub.gitDir, "HEAD"), want); err != nil {
		return err
	}
	return w.noteSubmodule(sub, want)
}

func (w *Worktree) noteSubmodule(sub *submodule, commit string) error {
	if w.State.Submodules == nil {
		w.State.Submodules = make(map[string]string)
	}
	w.State.Submodules[sub.path] = commit
	return w.SaveState()
}

// createRepository gives the worktree's submodule its own repository, where `git submodule update` would put it.
func (w *Worktree) createRepository(ctx context.Context, sub *submodule) error {
	gitDir := filepath.Join(w.GitDir, sub.gitDir)
	if !exists(gitDir) {
		partial := gitDir + ".partial"
		if err := os.RemoveAll(partial); err != nil {
			return err
		}
		url, _ := sub.repo.Run(ctx, "config", "--get", "remote.origin.url")
		head, _ := sub.repo.Run(ctx, "symbolic-ref", "refs/remotes/origin/HEAD")
		for _, args := range [][]string{
			{"clone", "--quiet", "--bare", "--shared", "--template=", sub.repo.GitDir, partial},
			{"--git-dir=" + partial, "config", "core.bare", "false"},
			{"--git-dir=" + partial, "config", "remote.origin.url", url},
			{"--git-dir=" + partial, "config", "remote.origin.fetch", "+refs/heads/*:refs/remotes/origin/*"},
			{"--git-dir=" + partial, "symbolic-ref", "refs/remotes/origin/HEAD", cmp.Or(head, "refs/remotes/origin/main")},
		} {
			if _, err := w.set.Repo.WithoutHooks().WithEnv("GIT_CONFIG_GLOBAL="+os.DevNull).Run(ctx, args...); err != nil {
				return err
			}
		}
		if err := os.Rename(partial, gitDir); err != nil {
			return err
		}
	}
	if err := writeLine(filepath.Join(gitDir, "objects", "info", "alternates"), filepath.Join(sub.repo.GitDir, "objects")); err != nil {
		return err
	}
	return writeLine(filepath.Join(w.Dir, sub.path, ".git"), "gitdir: "+gitDir)
}

// fetch gives the clone's submodule a commit, from the remote that the user has configured for it.
func (sub *submodule) fetch(ctx context.Context, commit string) (err error) {
	args := []string{"fetch", "--quiet", "--no-recurse-submodules", "--no-write-fetch-head", "origin"}
	for _, more := range [][]string{nil, {commit}} { // a shallow clone has only one branch
		if sub.repo.Resolve(ctx, commit) != "" {
			return nil
		}
		_, err = sub.repo.Run(ctx, slices.Concat(args, more)...)
	}
	return err
}

// isEdited reports whether the worktree's submodule has files or commits that exist nowhere else.
func (w *Worktree) isEdited(ctx context.Context, sub *submodule) bool {
	head := w.headOf(ctx, sub)
	if head == "" {
		files, _ := os.ReadDir(filepath.Join(w.Dir, sub.path))
		return len(files) > 0
	}
	if sub.fetch(ctx, head) != nil {
		return true
	}
	files := w.filesOf(sub)
	untracked, _ := files.Run(ctx, "ls-files", "--others", "--exclude-standard")
	return untracked != "" || !files.Succeeds(ctx, "diff", "--quiet", "--no-ext-diff", "--no-textconv", "--ignore-submodules=all", head, "--")
}

// EditedSubmodules returns the paths of the submodules that have work which no push of the branch publishes.
func (w *Worktree) EditedSubmodules(ctx context.Context) (paths []string) {
	for i := range w.set.submodules {
		if sub := &w.set.submodules[i]; w.wanted(ctx, sub) != "" && w.isEdited(ctx, sub) {
			paths = append(paths, sub.path)
		}
	}
	slices.Sort(paths)
	return paths
}

// BrokenSubmodules returns the submodules for which the index names a commit that their remote lacks.
func (w *Worktree) BrokenSubmodules(ctx context.Context) (paths []string) {
	for i := range w.set.submodules {
		sub := &w.set.submodules[i]
		if want := w.wanted(ctx, sub); want != "" && sub.fetch(ctx, want) != nil {
			paths = append(paths, sub.path)
		}
	}
	return paths
}

// keepsGitlink reports whether a path is a submodule whose checked-out commit is not to be staged: the runner has
// left it there, or nobody else could fetch it.
func (w *Worktree) keepsGitlink(ctx context.Context, path string) bool {
	sub := w.set.submodule(path)
	if sub == nil {
		return w.isOutdatedRepository(ctx, path)
	}
	head := w.headOf(ctx, sub)
	left := w.State.Submodules[path]
	movedByAgent := left != "" && head != "" && head != left
	return !movedByAgent || sub.fetch(ctx, head) != nil
}

// isOutdatedRepository reports whether a submodule that the runner does not update, such as one of the setup, is
// at a commit that the repository has named before. Staging that would revert its update.
func (w *Worktree) isOutdatedRepository(ctx context.Context, path string) bool {
	gitDir := filepath.Join(w.Dir, path, ".git")
	if _, err := os.Lstat(gitDir); err != nil {
		return false
	}
	head := git.HeadOf(ctx, gitDir)
	found, _ := w.Run(ctx, "--literal-pathspecs", "log", "--all", "-1", "--no-show-signature", "--format=%H", "--find-object="+head, "--", path)
	return found != ""
}

// movesGitlink reports whether a path is a submodule that has another commit in one tree than in another.
func (w *Worktree) movesGitlink(ctx context.Context, path, from, to string) bool {
	if w.set.submodule(path) == nil {
		return false
	}
	changed, _ := w.Changed(ctx, from, to)
	return slices.Contains(changed, path)
}

// disownSubmoduleMoves makes the commits at which the submodules are nobody's work.
func (w *Worktree) disownSubmoduleMoves(ctx context.Context) {
	for path, left := range w.State.Submodules {
		if sub := w.set.submodule(path); sub != nil && left != "" {
			w.State.Submodules[path] = w.headOf(ctx, sub)
		}
	}
}

// hasUnknownRepository reports whether a submodule that the runner can't inspect may have work.
func (w *Worktree) hasUnknownRepository(path string) bool {
	if w.set.submodule(path) != nil {
		return false
	}
	files, _ := os.ReadDir(filepath.Join(w.Dir, path))
	return len(files) > 0 || exists(filepath.Join(w.GitDir, "modules", path))
}

// cleanSubmodules undoes the edits inside all submodules except some.
func (w *Worktree) cleanSubmodules(ctx context.Context, except []string) error {
	for _, path := range w.EditedSubmodules(ctx) {
		if slices.Contains(except, path) {
			continue
		}
		sub := w.set.submodule(path)
		for _, args := range [][]string{{"read-tree", "--reset", "-u", w.wanted(ctx, sub)}, {"clean", "--quiet", "--force", "-d"}} {
			if _, err := w.filesOf(sub).Run(ctx, args...); err != nil {
				return err
			}
		}
	}
	return nil
}

// UndeclaredGitlinks returns the repositories that were committed since a base, but that .gitmodules does not name.
// Nobody else gets their files.
func (w *Worktree) UndeclaredGitlinks(ctx context.Context, base string) ([]string, error) {
	added, err := w.Changed(ctx, base, "HEAD", "--diff-filter=A")
	declared := slices.Collect(maps.Values(declaredSubmodules(ctx, w.Tree)))
	return slices.DeleteFunc(added, func(path string) bool {
		info, err := os.Lstat(filepath.Join(w.Dir, path))
		return err != nil || !info.IsDir() || slices.Contains(declared, path)
	}), err
}
