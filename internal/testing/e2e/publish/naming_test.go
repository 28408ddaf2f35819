//go:build unix

package publish_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestNaming_TheAgentDescribesItsChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.isIssue("octo/hello", 12)
	s.repo.Push(t, "main", "mkdir .github; echo '- [ ] Tested' > .github/PULL_REQUEST_TEMPLATE.md")
	a := acptest.Does(t,
		acptest.Step{Write: "a", Text: "x"},
		acptest.Step{Tool: "describe_change", Args: map[string]string{"title": "two\nlines"}},
		acptest.Step{Tool: "describe_change", Args: map[string]string{"title": "fix(login): keep the name", "description": "- [x] Tested<!-- say how -->"}},
		acptest.Step{Tool: "describe_change", Args: map[string]string{"commit_message": "fix: trim\n\n" + strings.Repeat("word ", 16)}},
	)
	s.runner(s.repo.Clone(t), "--pull-request", "--agent", a.Command, "--signoff", "--branch-prefix", "bots")
	s.round(succeeded, "")
	require.Regexp(t, `(?s)describe_change.*> by a person\n> first.*> - \[ \] Tested`, a.Prompts()[0])
	require.Contains(t, a.Texts("tool")[0], "title: must be one line")
	pull := s.repo.Pulls()[0]
	require.Regexp(t, "^bots/coder/work-1-", pull.Head)
	require.Equal(t, "fix(login): keep the name", pull.Title)
	require.Equal(t, "Closes #12\n\n- [x] Tested", pull.Body)
	want := "fix: trim\n\n" + strings.Repeat("word ", 13) + "word\nword word\n\nTriggerd-Bot: coder\nSigned-off-by: triggerd <triggerd@localhost>"
	require.Equal(t, want, s.repo.Git(t, "log", "-1", "--format=%B", pull.Head))
}

func TestNaming_LaterRoundsKeepThePullRequestTrue(t *testing.T) {
	t.Parallel()
	forEachForge(t, func(t *testing.T, s *site) {
		s.isIssue("octo/hello", 12)
		clone := s.repo.Clone(t)
		first := s.runner(clone, "--pull-request", "--signoff", "--branch-prefix", "old/")
		branch := s.round(succeeded, "echo x > a; "+commit).Work.Branch
		pull := func() forgetest.Pull { return s.repo.Pulls()[0] }
		require.Equal(t, "by the agent", pull().Title)
		first.stop()

		s.runner(clone, "--pull-request", "--signoff", "--request-review")
		s.round(succeeded, describes(`{"title": "fix: one", "description": "One"}`))
		require.Equal(t, "fix: one|Closes #12\n\nOne", pull().Title+"|"+pull().Body)
		s.repo.Edit(1, "", "A person's")
		run := s.round(succeeded, describes(`{"title": "fix: two", "description": "Two"}`))
		require.Equal(t, "fix: two|A person's", pull().Title+"|"+pull().Body)
		require.Contains(t, run.Text, "keeps its description")

		s.repo.Edit(1, "Fix the login", "")
		s.repo.Push(t, "main", "echo x > fresh")
		review := func(by string, verdict tracker.Verdict) trigger.LaunchReview {
			return trigger.LaunchReview{LaunchComment: trigger.LaunchComment{By: by}, Verdict: verdict, New: true}
		}
		s.conflict.Store(&trigger.LaunchFeedback{PullRequest: pull().URL, Conflicts: true, Reviews: []trigger.LaunchReview{
			review("gone", tracker.VerdictChangesRequested), review("maria", tracker.VerdictChangesRequested), review("mona", tracker.VerdictApproved),
		}})
		s.round(succeeded, "echo y > a; "+says("Rename the variable. It was short.")+describes(`{"title": "fix: three"}`))
		require.Equal(t, "Fix the login", pull().Title)
		require.Equal(t, []string{"maria"}, pull().Reviewers)
		require.Equal(t, []string{"by the agent", "Merge branch 'main' into " + branch, "Rename the variable"}, s.subjects(branch))
		require.Equal(t, 3, strings.Count(s.repo.Git(t, "log", "main.."+branch), "Signed-off-by: triggerd"))
		require.Equal(t, []string{branch}, s.repo.Branches(t))
	})
}

func TestNaming_NothingToChangeEnds(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request", "--check", "test -e a")
	run := s.round(succeeded, says("It was fixed last week.")+describes(`{"no_change": true}`))
	require.Equal(t, "It was fixed last week.\n\nNothing was changed, so nothing is published.", run.FullText())
	require.Empty(t, s.repo.Branches(t))
	s.round(succeeded, "echo x > a"+describes(`{"no_change": true}`))
	require.Len(t, s.repo.Pulls(), 1, "the diff decides")

	s.write("script", says("All dependencies are current."))
	s.cli("triggers", "create", "nightly", "--bot", "coder", "--schedule", "0 3 1 1 *")
	s.launched++
	s.cli("triggers", "run", "nightly")
	require.Contains(t, s.require(succeeded, s.ended(0)).Text, "All dependencies are current. Nothing was changed")
}

func TestW21_OnlyRewriteReplacesPushedCommits(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	r := s.runner(clone, "--pull-request")
	branch := s.round(succeeded, "echo x > a").Work.Branch
	squash := describes(manual.Example(t, "docs/pull-requests.md", `"squash"`))
	require.Contains(t, s.round(trigger.RunNeedsInput, commit+" --amend").Text, "start the runner with `--rewrite`")
	s.answer("echo x > b" + squash)
	require.Contains(t, s.require(succeeded, s.ended(1)).Text, "Warning: Only the changed files were published")
	require.Equal(t, []string{"Fix the login", "fix: trim the name"}, s.subjects(branch))
	r.stop()

	s.runner(clone, "--pull-request", "--rewrite", "--check", `sh "$SITE/check"`)
	s.write("check", "")
	s.round(succeeded, squash)
	require.Equal(t, []string{"fix: trim the name"}, s.subjects(branch))

	s.write("check", `: > "$SITE/check"; `+pause+"\n")
	s.start("ship", "echo x > c"+squash)
	s.whilePaused(func() { s.repo.Push(t, branch, "echo x > d") })
	require.Contains(t, s.require(succeeded, s.ended(0)).Text, "a person has to rewrite it")
	require.Contains(t, s.round(trigger.RunNeedsInput, squash).Text, "a person has to rewrite it")
	require.Contains(t, s.subjects(branch), "by a person")
	require.Equal(t, []string{"a", "b", "c", "d"}, s.files(branch))
}

func TestNaming_AnAgentsNameOutlastsACrash(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Write: "a", Text: "a"}}},
		{Once: true, Steps: []acptest.Step{{Tool: "describe_change", Args: map[string]string{"title": "fix: a"}}, {Hang: true}}},
	}})
	first := s.runner(clone, "--pull-request", "--agent", a.Command)
	s.start("ship", "")
	a.Await("tool", 1)
	require.NoError(t, first.Process.Kill())
	s.require(failed, s.ended(0))
	s.runner(clone, "--pull-request", "--agent", a.Command)
	s.require(succeeded, s.retry())
	require.Equal(t, "fix: a", s.repo.Pulls()[0].Title)
}

func TestNaming_OnlyACardWithoutWorkCanBeAccepted(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request")
	run := s.round(trigger.RunNeedsInput, says("This was already fixed."))
	require.True(t, wording.EndedUnchanged(&run))
	s.answer("echo x > a")
	s.require(succeeded, s.ended(1))
	run = s.round(trigger.RunNeedsInput, `echo '{"state": "needs_input", "text": "More?"}'`)
	require.False(t, wording.EndedUnchanged(&run), "its pull request is open")
}
