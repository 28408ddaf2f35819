package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
)

// In a sandbox, a private git directory takes the place of the worktree's. It borrows the clone's objects, and
// lasts as long as the worktree, with its stashes. No git outside a sandbox ever reads it: Lend copies the
// worktree's state into it, and Reclaim takes back only checked objects.

// Loan is a worktree's state at the time that a sandbox got it.
type Loan struct {
	Head string `json:"head"`
	// Stamp changes if git changes the private directory.
	Stamp string `json:"stamp"`
}

func (w *Worktree) privateDir() string { return filepath.Join(w.StateDir, "git") }

// Lend calls use, whose commands then have the worktree in the job's sandbox, if it has one.
func (w *Worktree) Lend(ctx context.Context, j *job.Job, use func() error) error {
	if j.Box == nil {
		return use()
	}
	ctx = context.WithoutCancel(ctx)
	if err := w.fillPrivate(ctx); err != nil {
		return fmt.Errorf("prepare git for the sandbox: %w", err)
	}
	j.Mounts = w.mounts()
	err := use()
	if refusals := j.Box.Refusals(); err != nil && refusals != "" && j.ReportURL() != "" { // they may be why the run fails
		err = fmt.Errorf("%w. %s", err, strings.TrimSuffix(refusals, "."))
	}
	return cmp.Or(err, w.Reclaim(ctx, j))
}

func (w *Worktree) mounts() []sandbox.Mount {
	mounts := []sandbox.Mount{
		{Path: w.Dir, Writable: true},
		{Path: filepath.Join(w.Dir, ".git")}, // a person's git in the worktree would follow it
		{Path: w.GitDir, Source: w.privateDir(), Writable: true},
	}
	for _, sub := range append([]submodule{{repo: w.set.Repo}}, w.set.submodules...) {
		for _, dir := range append(sub.repo.ObjectDirs(), sub.repo.CommonPath("lfs/objects")) {
			mounts = append(mounts, sandbox.Mount{Path: dir})
		}
	}
	return mounts
}

// fillPrivate gives the private directory the worktree's commit, index and open merge, and the remotes' refs.
func (w *Worktree) fillPrivate(ctx context.Context) error {
	if err := errors.Join(os.MkdirAll(w.privateDir(), 0o700), writeLine(filepath.Join(w.Dir, ".git"), "gitdir: "+w.GitDir)); err != nil {
		return err
	}
	w.tidyPrivate()
	root, err := os.OpenRoot(w.privateDir())
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	branch := "refs/heads/" + w.Branch
	refs, err := w.Run(ctx, "for-each-ref", "--format=%(objectname) %(refname)", "refs/remotes", "refs/tags", branch)
	if err != nil {
		return err
	}
	commit := w.Resolve(ctx, "HEAD")
	head := commit
	if current, _ := w.Run(ctx, "symbolic-ref", "--quiet", "HEAD"); current == branch {
		head = "ref: " + branch
	}
	for _, name := range []string{"commondir", "refs/remotes", branch} {
		if err := root.RemoveAll(name); err != nil {
			return err
		}
	}
	err = privateRepo{root: root, repo: w.set.Repo, source: w.GitDir, head: head, commit: commit, refs: withLocalBase(refs)}.write()
	for i := range w.set.submodules {
		sub := &w.set.submodules[i]
		if head := w.headOf(ctx, sub); head != "" && err == nil {
			err = privateRepo{root: root, dir: sub.gitDir, repo: sub.repo, source: filepath.Join(w.GitDir, sub.gitDir), head: head, commit: head}.write()
		}
	}
	if err != nil {
		return err
	}
	w.State.Loan = &Loan{Head: commit, Stamp: w.privateStamp()}
	return w.SaveState()
}

// withLocalBase adds the branches that commands such as `git diff main` expect to a list of refs.
func withLocalBase(refs string) string {
	for line := range strings.Lines(refs) {
		commit, name, _ := strings.Cut(strings.TrimSpace(line), "refs/remotes/origin/")
		if name == "main" || name == "master" {
			refs += "\n" + commit + "refs/heads/" + name
		}
	}
	return refs
}

// privateRepo is the private directory, or that of a submodule inside it.
type privateRepo struct {
	root *os.Root
	dir  string
	// source is the git directory that it replaces, in repo.
	repo               *git.Repo
	source             string
	head, commit, refs string
}

func (p privateRepo) write() error {
	return errors.Join(
		p.root.MkdirAll(filepath.Join(p.dir, "refs"), 0o700),
		p.replace("HEAD", p.head+"\n"),
		p.replace("config", p.repo.PrivateConfig(p.commit)),
		p.replace("packed-refs", strings.TrimPrefix(p.refs+"\n", "\n")),
		p.replace("objects/info/alternates", p.repo.CommonPath("objects")+"\n"),
		p.copyFrom(p.source, "index", "MERGE_HEAD", "info/sparse-checkout"),
		p.copyFrom(p.repo.CommonPath(""), "shallow"),
		p.replace("info/exclude", p.repo.IgnoreRules()),
	)
}

// replace writes a new file, or removes the old one if the text is empty.
func (p privateRepo) replace(name, text string) error {
	name = filepath.Join(p.dir, name)
	if err := p.root.RemoveAll(name); err != nil || text == "" {
		return err
	}
	if err := p.root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return p.root.WriteFile(name, []byte(text), 0o600)
}

// copyFrom copies files, which may be missing. Git needs the time of an index to notice changes just after it.
func (p privateRepo) copyFrom(dir string, names ...string) error {
	for _, name := range names {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		if err := p.replace(name, string(text)); err != nil {
			return err
		}
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			_ = p.root.Chtimes(filepath.Join(p.dir, name), info.ModTime(), info.ModTime())
		}
	}
	return nil
}

func (w *Worktree) privateStamp() string {
	var stamp strings.Builder
	for _, name := range []string{"HEAD", "logs/HEAD", "MERGE_HEAD", "index", "packed-refs", "refs/heads/" + w.Branch} {
		if info, err := os.Lstat(filepath.Join(w.privateDir(), name)); err == nil {
			fmt.Fprintln(&stamp, name, info.Size(), info.ModTime().UnixNano())
		}
	}
	return stamp.String()
}
