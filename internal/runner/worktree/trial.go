package worktree

import (
	"context"
	"os"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
)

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

// Try calls use with the job in a temporary worktree of a commit. That belongs to no card, and has no branch.
func (s *Set) Try(ctx context.Context, j *job.Job, commit string, use func() error) error {
	dir, err := os.MkdirTemp(s.Repo.Worktrees, ".trial-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	trials := &Set{Dir: dir, Repo: s.Repo, BranchPrefix: s.BranchPrefix, bot: s.bot, submodules: s.submodules}
	w, err := trials.Lock(ctx, dir, "trial")
	if err != nil {
		return err
	}
	defer w.Release()
	defer func() {
		_, _ = s.Repo.WithoutHooks().Run(context.WithoutCancel(ctx), "worktree", "remove", "--force", w.Dir)
	}()
	j.Dir = w.Dir
	return w.Prepare(ctx, commit, func() error { return w.Lend(ctx, j, use) })
}
