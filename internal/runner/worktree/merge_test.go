//go:build unix

package worktree

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// diverged returns a worktree, and a commit of the base that conflicts with it in "one". That also adds a file
// which has a conflict marker on purpose.
func diverged(t *testing.T, s *Set, id string) (w *Worktree, base string) {
	t.Helper()
	w = prepared(t, s, id)
	return w, sh(t, w.Dir, "git switch -q --detach @~; echo theirs > one; echo '<<<<<<< example' > guide; git add .; git commit -qm base; git rev-parse HEAD; git switch -q -")
}

func mergeBase(t *testing.T, w *Worktree, base string) {
	t.Helper()
	require.NoError(t, w.Merge(t.Context(), observe(t, w), MergeParams{Name: "main", Commit: base}))
	require.Equal(t, []string{"one"}, w.State.Merge.Conflicts)
}

func conflicts(t *testing.T, w *Worktree) Conflicts {
	t.Helper()
	c, err := w.Conflicts(t.Context(), observe(t, w))
	require.NoError(t, err)
	return c
}

func TestConflictsAreThoseThatGitHasReported(t *testing.T) {
	s := newSet(t)
	w := prepared(t, s, "c1")
	sh(t, w.Dir, "echo '<<<<<<< example' > guide")
	require.Empty(t, conflicts(t, w).Marked)
	sh(t, w.Dir, "echo 2 > one; git stash -q; echo 3 > one; git commit -qam 3; git stash pop || git add one")
	require.Equal(t, []string{"one"}, conflicts(t, w).Marked)
}

func TestW23_AnInterruptedMergeLosesNothing(t *testing.T) {
	tier.Slow(t)
	s := newSet(t)
	for version, begin := range map[string]func(w *Worktree, base string){
		"current": func(w *Worktree, _ string) {
			_, err := w.begin(t.Context())
			require.NoError(t, err)
		},
		"0.4.0": func(w *Worktree, base string) {
			require.NoError(t, w.Commit(t.Context(), unfinishedWork))
			w.State.Merge = &Merge{Base: "main", Ours: w.Resolve(t.Context(), "HEAD"), Theirs: base}
		},
	} {
		for _, script := range []string{"true", "echo '<<<<<<< HEAD' > one; echo half > guide; : > draft", "git merge $base || true"} {
			w, base := diverged(t, s, version+script)
			sh(t, w.Dir, "echo draft > draft")
			begin(w, base)
			sh(t, w.Dir, "base="+base+"; "+script)
			require.NoError(t, w.Recover(t.Context()))
			require.Equal(t, "one\ndraft", sh(t, w.Dir, "test ! -e guide; cat one draft"), script)
			mergeBase(t, w, base)
			sh(t, w.Dir, "echo both > one")
			require.NoError(t, w.Recover(t.Context())) // the agent was interrupted too
			require.Zero(t, conflicts(t, w), script)
			require.NoError(t, w.Commit(t.Context(), "Title"))
			merged := "git merge-base --is-ancestor " + base + " HEAD; test -e guide; git status --porcelain -uall; git show @:one @:draft"
			require.Equal(t, "both\ndraft", sh(t, w.Dir, merged), script)
		}
	}
}

func TestAnAbandonedMergeFreesTheWorktree(t *testing.T) {
	s := newSet(t)
	w, base := diverged(t, s, "c1")
	mergeBase(t, w, base)
	sh(t, w.Dir, "echo x > draft")
	keptOn, err := w.Switch(t.Context(), w.Branch+"-2", base)
	require.NoError(t, err)
	require.Nil(t, w.State.Merge)
	require.Equal(t, "theirs\nx", sh(t, w.Dir, "git status --porcelain -uall; cat one; git show "+keptOn+":draft"))
}
