//go:build unix

package publish_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW23_TheRunnerMergesTheBase(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "release", "echo old > version")
	clone := s.repo.Clone(t)
	first := s.runner(clone, "--pull-request", "--base", "release")
	s.round(succeeded, "echo ours > a")
	first.stop()
	s.runner(clone, "--pull-request") // the pull request's base counts, not the runner's
	pull := s.repo.Pulls()[0]
	conflicts := func(baseChange string, reviews ...trigger.LaunchReview) (head string) {
		s.repo.Push(t, "release", baseChange)
		head = s.repo.Git(t, "rev-parse", pull.Head)
		s.conflict.Store(&trigger.LaunchFeedback{PullRequest: pull.URL, Head: head, Conflicts: true, Reviews: reviews})
		return head
	}

	head := conflicts("echo new > version", trigger.LaunchReview{Verdict: tracker.VerdictChangesRequested})
	run := s.round(succeeded, "exit 1")
	require.Equal(t, "Merged release, without conflicts.", run.Text)
	require.Equal(t, head, run.Work.Replaced)
	require.Equal(t, "new", s.show(pull.Head, "version"))

	conflicts("echo newer > version", trigger.LaunchReview{Verdict: tracker.VerdictChangesRequested, New: true})
	s.round(succeeded, "cp version reviewed")
	require.Equal(t, "newer", s.show(pull.Head, "reviewed"))

	head = conflicts("echo theirs > a")
	require.Contains(t, s.round(failed, commit).Detail, "conflict markers are left in a")
	require.Equal(t, head, s.repo.Git(t, "rev-parse", pull.Head))
	s.write("script", `cp "$LAUNCH_PROMPT_FILE" "$SITE/prompt"; grep -q theirs a && echo both > a`)
	s.require(succeeded, s.retry())
	require.Contains(t, s.read("prompt"), `no conflict marker is left: ["a"]`)
	require.Equal(t, "both", s.show(pull.Head, "a"))
	require.Equal(t, s.repo.Git(t, "rev-parse", "release"), s.repo.Git(t, "rev-parse", pull.Head+"^2"))
}

func TestW23_NoConflictMarkerIsCommitted(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request")
	branch := s.round(succeeded, "echo ours > one").Work.Branch
	s.automatic(s.repo.Pulls()[0])
	const left = "conflict markers are left in one"
	for n, c := range tier.First(2, []struct{ script, why string }{
		{commit + "; echo both > one; " + commit, ""},
		{"true", left},
		{"echo both > one", ""},
		{"echo both > one; " + commit, ""},
		{"git reset -q", left},
		{commit + "; git switch -qc other", left},
		{"grep -v '^[<>]' one > two; mv two one", left},
		{"echo '* -diff' > .gitattributes; " + commit, left},
		{"git merge --abort", "the merge of main was aborted"},
		{"git merge --abort; GIT_SEQUENCE_EDITOR='echo break >' git rebase -qi @", "a rebase is unfinished"},
	}) {
		s.repo.Push(t, "main", fmt.Sprintf("echo theirs %d > one; echo '<<<<<<< example' >> guide", n))
		script := c.script
		if c.why != "" {
			require.Contains(t, s.round(failed, script).Text, c.why, script)
			script = "rm -f .gitattributes; echo both > one"
		}
		if strings.Contains(c.why, "rebase") {
			s.round(succeeded, "git rebase --abort")
		}
		s.round(succeeded, script)
		require.Equal(t, "both", s.show(branch, "one"), c.script)
		require.Equal(t, s.repo.Git(t, "rev-parse", "main"), s.repo.Git(t, "rev-parse", branch+"^2"), c.script)
	}
	require.NotRegexp(t, "<<<|===|>>>", s.repo.Git(t, "log", "-m", "-p", "--full-history", "--format=", branch, "--", "one"))
}
