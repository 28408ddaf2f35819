//go:build unix

package worktree

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// diverged returns a worktree, and a commit of the base that conflicts with it in "one". That also adds a file
// which has a conflict marker on purpose.
func diverged(t *testing.T, s *Set, id string) (w *Worktree, base string) {
	t.Helper()
	w = prepared(t, s, id)
	return w, sh(t, w.Dir, "git switch -q --detach @~; echo theirs > one; echo '<<<<<<< example' > guide; git add .; git commit -qm base; git rev-parse HEAD; git switch -q -")
}

func requireMerged(t *testing.T, w *Worktree, base, about string) {
	t.Helper()
	require.NoError(t, w.Conclude(t.Context(), "Title"), about)
	require.Nil(t, w.State.Merge, about)
	require.Equal(t, "both", sh(t, w.Dir, "git merge-base --is-ancestor "+base+" HEAD; test -e guide; git status --porcelain -uall; git show "+w.Branch+":one"), about)
	require.NotRegexp(t, "<<<|===|>>>", sh(t, w.Dir, "git log -m -p --format= -- one"), about)
}

func TestW23_NoConflictMarkerIsCommitted(t *testing.T) {
	s := newSet(t)
	for script, why := range map[string]string{
		"echo both > one":                                                "",
		"echo both > one; git commit -qam merged":                        "",
		"git commit -qam merged; echo both > one; git commit -qam fixed": "",
		"true":                   "conflict markers are left in one",
		"git commit -qam merged": "conflict markers are left in one",
		"git commit -qam merged; git switch -qc other":            "conflict markers are left in one",
		"grep -v '^[<>]' one > two; mv two one":                   "conflict markers are left in one",
		"echo '* -diff' > .gitattributes; git commit -qam merged": "conflict markers are left in one",
		"git merge --abort":                                       "the merge of main was aborted",
	} {
		w, base := diverged(t, s, script)
		require.NoError(t, w.MergeBase(t.Context(), "main", base))
		require.Equal(t, []string{"one"}, w.State.Merge.Conflicts)
		sh(t, w.Dir, script)
		if why != "" {
			require.ErrorContains(t, w.Conclude(t.Context(), "Title"), why, script)
			require.Equal(t, w.State.Shared, w.Resolve(t.Context(), w.Branch), script)
			require.NoError(t, w.RecoverMerge(t.Context(), false))
			if w.State.Merge == nil {
				require.NoError(t, w.MergeBase(t.Context(), "main", base))
			}
			sh(t, w.Dir, "rm -f .gitattributes; echo both > one")
		}
		requireMerged(t, w, base, script)
	}
}

func TestW23_AnInterruptedMergeLosesNothing(t *testing.T) {
	s := newSet(t)
	for _, script := range []string{"true", "echo '<<<<<<< HEAD' > one; echo half > guide", "git merge $base || true"} {
		w, base := diverged(t, s, script)
		sh(t, w.Dir, "echo draft > draft")
		require.NoError(t, w.Commit(t.Context(), unfinishedWork))
		w.State.Merge = &BaseMerge{Base: "main", Ours: w.Resolve(t.Context(), "HEAD"), Theirs: base}
		sh(t, w.Dir, "base="+base+"; "+script)
		require.NoError(t, w.RecoverMerge(t.Context(), false))
		require.NoError(t, w.MergeBase(t.Context(), "main", base), script)
		sh(t, w.Dir, "echo both > one; test -e draft")
		require.NoError(t, w.RecoverMerge(t.Context(), false)) // the agent was interrupted too
		requireMerged(t, w, base, script)
	}
}

func TestAnAbandonedMergeFreesTheWorktree(t *testing.T) {
	s := newSet(t)
	w, base := diverged(t, s, "c1")
	require.NoError(t, w.MergeBase(t.Context(), "main", base))
	require.NoError(t, w.RecoverMerge(t.Context(), true))
	_, err := w.Switch(t.Context(), w.Branch+"-2", base)
	require.NoError(t, err)
	require.Nil(t, w.State.Merge)
}
