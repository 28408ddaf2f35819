package worktree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
)

// trialsDir contains the temporary worktrees. No tenant has this name. Some tools skip paths with a leading dot.
const trialsDir = "_trials"

// OpenForTrials returns a Set of the repository that contains dir, for Try only.
func OpenForTrials(ctx context.Context, dir string) (*Set, error) {
	repo, err := git.Open(ctx, dir)
	if err != nil {
		return nil, err
	}
	s := &Set{Repo: repo, BranchPrefix: DefaultBranchRoot}
	if _, err := s.FindSubmodules(ctx); err != nil {
		return nil, err
	}
	return s, os.MkdirAll(repo.Worktrees, 0o750)
}

// Trial is a fresh checkout of a commit. It belongs to no card, and has no branch.
//
// It takes the first free one of numbered slots, because build caches such as Go's only serve a path that they have
// seen. The next trial in a slot also removes what a killed runner has left there.
type Trial struct {
	*Worktree
	// Slot is the name of the slot.
	Slot string
}

// Try calls use with the job in a temporary worktree of a commit.
func (s *Set) Try(ctx context.Context, j *job.Job, commit string, use func() error) error {
	return s.WithTrial(ctx, j, commit, func(*Trial) error { return use() })
}

// WithTrial calls use with the job in a Trial, which is removed afterwards. Nothing that git does in a sandbox is kept.
func (s *Set) WithTrial(ctx context.Context, j *job.Job, commit string, use func(*Trial) error) error {
	t, err := s.lockSlot(ctx)
	if err != nil {
		return fmt.Errorf("create a temporary worktree: %w", err)
	}
	defer t.Release()
	defer func() { _ = t.remove(ctx) }()
	if err := os.MkdirAll(t.StateDir, 0o700); err != nil {
		return err
	}
	if err := t.Prepare(ctx, commit, func() error { return nil }); err != nil {
		return err
	}
	j.Dir = t.Dir
	if j.Box != nil {
		if err := t.fillPrivate(ctx); err != nil {
			return fmt.Errorf("prepare git for the sandbox: %w", err)
		}
		j.Mounts = t.mounts()
	}
	return use(t)
}

// NoteSetup records the files that a set-up has created, for SetupEnvFiles.
func (t *Trial) NoteSetup(ctx context.Context) error {
	if t.set.Confined {
		t.tidyFiles()
	}
	return t.noteLeftovers(ctx)
}

// lockSlot returns a trial in an empty slot.
func (s *Set) lockSlot(ctx context.Context) (*Trial, error) {
	root := filepath.Join(s.Repo.Worktrees, trialsDir)
	if err := os.MkdirAll(root, 0o750); err != nil {
		return nil, err
	}
	for n := 1; ctx.Err() == nil; n++ {
		slot := strconv.Itoa(n)
		lock, err := filelock.Lock(filepath.Join(root, slot+".lock"))
		if errors.Is(err, filelock.ErrLocked) {
			continue
		}
		if err != nil {
			return nil, err
		}
		dir := filepath.Join(root, slot, "trial-"+slot)
		w := &Worktree{Tree: git.Tree{Dir: dir}, Branch: s.BranchPrefix + "trial", StateDir: dir + stateSuffix, set: s, record: lock}
		if t := (&Trial{Worktree: w, Slot: slot}); t.remove(ctx) == nil { // a container may have left files of another user
			return t, nil
		}
		w.Release()
	}
	return nil, context.Cause(ctx)
}

// remove empties the trial's slot.
func (t *Trial) remove(ctx context.Context) error {
	slot := filepath.Dir(t.Dir)
	if !exists(slot) {
		return nil
	}
	if err := removeTree(t.Dir); err != nil {
		return err
	}
	t.set.changing.Lock()
	// The second --force overrides the lock that a killed `git worktree add` leaves.
	_, _ = t.set.Repo.WithoutHooks().Run(context.WithoutCancel(ctx), "worktree", "remove", "--force", "--force", t.Dir)
	t.set.changing.Unlock()
	return removeTree(slot)
}

// removeTree is like os.RemoveAll, but also removes read-only directories, such as those of Go's modules.
func removeTree(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = os.Chmod(path, 0o700) //nolint:gosec // WalkDir follows no link, and no command is running
		}
		return nil
	})
	return os.RemoveAll(dir)
}
