//go:build unix

package worktree

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// prepared returns a new worktree whose branch has the commit "one", which counts as pushed.
func prepared(t *testing.T, s *Set, id string) *Worktree {
	t.Helper()
	w, err := s.Lock(t.Context(), id, "work-1")
	require.NoError(t, err)
	t.Cleanup(w.Release)
	base := s.Repo.Resolve(t.Context(), "HEAD")
	require.NoError(t, w.Prepare(t.Context(), base, func() error { return nil }))
	_, err = w.Switch(t.Context(), w.Branch, base)
	require.NoError(t, err)
	w.State.Shared = sh(t, w.Dir, "echo one > one; git add one; git commit -qm one; git rev-parse HEAD")
	return w
}

func TestCommitFindsTheAgentsWork(t *testing.T) {
	tier.Slow(t)
	s := newSet(t)
	sh(t, s.Repo.Dir, "git branch users")
	for script, want := range map[string]string{
		"git switch -qc other; echo x > b; git add b; git commit -qm b; echo x > c": "b c one sub/a",
		"git switch -q --detach; echo x > ':(odd) *'":                               ":(odd) * one sub/a",
		"git switch -q users; echo x > b":                                           "b one sub/a",
		"git branch -m renamed; git mv one b":                                       "b sub/a",
		"rm -r sub one; echo x > sub; mkdir one; echo x > one/b":                    "one/b sub",
		"echo x > one; git add one; rm one":                                         "sub/a",
		"printf 'Heading\n=======\n' > one":                                         "one sub/a",
		"git switch -qc side @~; echo 2 > one; git add one; git commit -qm 2; git switch -q -; git merge side || echo both > one": "one sub/a",
	} {
		w := prepared(t, s, script)
		sh(t, w.Dir, script)
		require.NoError(t, w.Rejoin(t.Context()), script)
		require.NoError(t, w.Commit(t.Context(), "# Title"), script)
		require.Equal(t, w.Branch, sh(t, w.Dir, "git status --porcelain -uall; git branch --show-current"), script)
		require.Equal(t, want, sh(t, w.Dir, `git ls-files -- . ':!.gitignore' | tr '\n' ' '`), script)
		require.Contains(t, sh(t, w.Dir, "git log --format=%s"), "# Title")
		require.False(t, w.Unfinished())
	}
	require.Equal(t, "first", sh(t, s.Repo.Dir, "git log --format=%s users"), "the user's branch gets no commit")
}

func observe(t *testing.T, w *Worktree) History {
	t.Helper()
	h, err := w.Observe(t.Context(), w.State.Start, "")
	require.NoError(t, err)
	return h
}

func TestReplayAfterARewrite(t *testing.T) {
	s := newSet(t)
	replay := func(w *Worktree, onto string) {
		require.NoError(t, w.Replay(t.Context(), observe(t, w), ReplayParams{From: w.State.Shared, Onto: w.Resolve(t.Context(), onto)}))
	}
	w := prepared(t, s, "by the agent")
	sh(t, w.Dir, "git switch -qc theirs; echo x > b; git add b; git commit -qm b; git switch -q -; echo amended > one; git commit -qa --amend -m one")
	require.True(t, observe(t, w).Rewritten)
	replay(w, "theirs")
	require.Equal(t, "amended\nx", sh(t, w.Dir, "git merge-base --is-ancestor theirs HEAD; cat one b"))

	w = prepared(t, s, "by a person")
	rebased := sh(t, w.Dir, "git switch -qc rebased; echo amended > one; git commit -qa --amend -m one; git switch -q -; echo x > draft; git rev-parse rebased")
	replay(w, "rebased")
	require.Equal(t, rebased+"\namended\nx", sh(t, w.Dir, "git rev-parse HEAD; cat one draft"))
}

func TestSwitchKeepsChangesThatAreInTheWay(t *testing.T) {
	s := newSet(t)
	w := prepared(t, s, "c1")
	former := w.Branch
	sh(t, w.Dir, "echo draft > one")
	keptOn, err := w.Switch(t.Context(), former+"-2", s.Repo.Resolve(t.Context(), "HEAD"))
	require.NoError(t, err)
	require.Equal(t, former, keptOn)
	require.Equal(t, former+"-2\ndraft", sh(t, w.Dir, "git branch --show-current; git show "+former+":one"))
}

func TestRemoveKeepsNestedRepositories(t *testing.T) {
	s := newSet(t)
	s.DiscardIgnored = true
	w, _ := use(t, s, "c1", "work-1", "git init -q nested; git -C nested commit -qm x --allow-empty; git add nested; git commit -qm nested; echo x > nested/draft")
	_, err := s.Remove(t.Context(), "c1")
	require.ErrorContains(t, err, "the submodule nested")
	require.FileExists(t, filepath.Join(w.Dir, "nested/draft"))
}
