//go:build unix

package publish_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unbroken is a check that fails with the text of the file "broken". It logs each commit in the file "checks".
const unbroken = `git rev-parse HEAD >> "$SITE/checks"; ! cat broken "$SITE/broken" 2>/dev/null | grep .`

// breakBase makes main fail that check, and returns its commit.
func (s *site) breakBase(text string) string {
	s.repo.Push(s, "main", "echo "+text+" > broken")
	return s.repo.Git(s, "rev-parse", "main")
}

// awaitRuns waits until n launches have a run in a state, with a text. None may fail or ask.
func (s *site) awaitRuns(n int, state trigger.RunState, text string) {
	s.Helper()
	s.await("runs that have "+string(state), func() bool {
		var list struct{ Items []launch }
		s.call(http.MethodGet, "effects?limit=100", "", &list)
		return n == len(slices.DeleteFunc(list.Items, func(l launch) bool {
			require.NotContains(s, []trigger.RunState{failed, trigger.RunNeedsInput}, l.Run.State, l.Run.Text)
			if l.Run.State == "" && l.Run.Deferral != nil {
				l.Run.State = trigger.RunDeferred
			}
			return l.Run.State != state || !strings.Contains(l.Run.Text, text)
		}))
	})
}

func TestW26_CardsWaitForARedBase(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	red := s.breakBase("the parser fails")
	a := s.agent(s.repo.Clone(t), "--check", unbroken, "--clean-check", "--parallel", "3")
	for _, title := range []string{"a", "b", "shared"} {
		s.newCard(title)
		s.start("ship", `echo ours > "$LAUNCH_TITLE"`)
	}
	s.awaitRuns(3, trigger.RunDeferred, red[:12])
	require.Len(t, a.Prompts(), 3*2)
	require.Regexp(t, `(?s)the base \(\w+\) fails too.*the parser fails.*on the base.*the parser fails`, lastPrompt(a))
	require.Empty(t, s.repo.Branches(t))

	s.newCard("Repair the base")
	s.write("repair", "rm broken")
	s.round(succeeded, "echo still > broken")
	require.Equal(t, 1, strings.Count(s.read("checks"), red))

	s.write("repair", "echo both > shared")
	s.repo.Push(t, "main", "rm broken; echo theirs > shared")
	s.awaitRuns(4, succeeded, "")
	require.Len(t, a.Prompts(), 4*2+1, "only the conflict needs a prompt")
	require.Contains(t, lastPrompt(a), "conflicts with main in shared")
	require.Len(t, s.repo.Pulls(), 4)
	for _, pull := range s.repo.Pulls()[1:] {
		require.Equal(t, []string{pull.Title}, s.files(pull.Head))
		require.Equal(t, s.repo.Git(t, "rev-parse", "main"), s.repo.Git(t, "rev-parse", pull.Head+"^@"))
		require.NotContains(t, pull.Body, "tries")
		require.Equal(t, pull.Title != "shared", strings.Contains(pull.Body, "All tests pass."), "the last turn that changed files describes the work")
	}
}

func TestW26_WaitingWorkOutlastsRetriesCommandsAndRestarts(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	args := []string{"--pull-request", "--check", "test -e fixed || { " + unbroken + "; }", "--clean-check"}
	r := s.runner(clone, args...)
	branch := s.round(succeeded, "echo x > a").Work.Branch
	pushed := s.repo.Git(t, "rev-parse", branch)
	base := s.repo.Git(t, "rev-parse", "main")

	s.write("broken", "a certificate has expired")
	s.start("ship", "echo x > b")
	s.awaitRuns(1, trigger.RunDeferred, base[:12])
	s.act("replay", "{}")
	s.await("another check of the base", func() bool { return strings.Count(s.read("checks"), base) == 2 })
	s.awaitRuns(1, trigger.RunDeferred, base[:12])
	require.Equal(t, "\n\n", s.read("runs"))
	s.start("ship", "echo x > c")
	s.awaitRuns(2, trigger.RunDeferred, base[:12])
	require.NotContains(t, r.printed(), "Nothing starts here")
	r.stop()

	runs := s.read("runs")
	s.repo.Push(t, "main", "touch fixed")
	s.runner(clone, args...)
	s.awaitRuns(3, succeeded, "")
	require.Equal(t, runs, s.read("runs"), "neither launch repeats its work")
	require.Equal(t, []string{"a", "b", "c"}, s.files(branch))
	require.Contains(t, s.repo.Git(t, "rev-list", branch), pushed)
	require.Contains(t, s.repo.Pulls()[0].Body, "passed on "+s.repo.Git(t, "rev-parse", branch))
}

func TestW26_ABaseThatBreaksTheSetupOrIsRepairedMeanwhile(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "touch bad.lock")
	a := s.agent(s.repo.Clone(t), "--setup", "test ! -e bad.lock", "--check", unbroken, "--clean-check")
	s.start("ship", "echo x > a; "+pause)
	s.awaitRuns(1, trigger.RunDeferred, "the set-up fails on the base")
	require.Empty(t, a.Prompts())
	s.repo.Push(t, "main", "rm bad.lock; echo x > broken")
	s.whilePaused(func() { s.repo.Push(t, "main", "rm broken") })
	s.awaitRuns(1, succeeded, "")
	require.Len(t, a.Prompts(), 1)
	require.Equal(t, []string{"a"}, s.files(s.repo.Pulls()[0].Head))
}

func TestW21_UnpushedWorkFollowsTheBase(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.breakBase("x")
	const setup = `mkdir -p build; cat README.md > build/installed; cat README.md > "left-$(wc -l < README.md)"; echo x >> README.md; echo >> "$SITE/setups"`
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", setup, "--check", "cmp README.md build/installed && { "+unbroken+"; }")
	s.round(failed, "echo ours > a")
	s.repo.Push(t, "main", "rm broken; echo a dependency >> README.md")
	branch := s.round(succeeded, "cmp README.md build/installed").Work.Branch
	require.Equal(t, []string{"a"}, s.files(branch))
	require.Contains(t, s.repo.Pulls()[0].Body, "In the worktree, ")

	s.start("ship", "echo x > b; "+pause)
	s.whilePaused(func() { s.repo.Push(t, branch, "echo another >> README.md") })
	s.require(succeeded, s.ended(0))
	require.Equal(t, "\n\n\n", s.read("setups"), "only other people's commits repeat it")

	s.repo.Push(t, "main", "echo theirs > a; echo third > c")
	s.automatic(s.repo.Pulls()[0])
	s.round(succeeded, "echo both > a")
	require.Equal(t, "\n\n\n\n", s.read("setups"))
	require.Equal(t, []string{"README.md", "a", "b"}, s.files(branch))

	s.conflict.Store(nil)
	s.newCard("A script can't resolve conflicts")
	s.round(failed, "echo ours > d; exit 1")
	s.repo.Push(t, "main", "echo theirs > d")
	require.Equal(t, "ours", s.show(s.round(succeeded, "true").Work.Branch, "d"))
}

func TestW22_TheSetupBypassesNoPermission(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := s.agent(s.repo.Clone(t), "--setup", `cat README.md > "$SITE/seen"`)
	branch := s.round(succeeded, "echo by the agent > README.md; echo x > a").Work.Branch
	s.repo.Push(t, branch, "echo x > b")
	s.write("seen", "")
	s.round(succeeded, "echo x > c")
	require.Empty(t, s.read("seen"), "it would run the agent's code")
	require.Contains(t, lastPrompt(a), "Dependencies may be outdated")
}

func TestW26_ARestartChecksARedBaseAgain(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo .env >> .gitignore")
	base := s.repo.Git(t, "rev-parse", "main")
	clone := s.repo.Clone(t)
	args := []string{"--pull-request", "--clean-check", "--check", unbroken + " && test -e .env"}
	r := s.runner(clone, args...)
	for _, title := range []string{"a", "b"} {
		s.newCard(title)
		s.start("ship", `pwd > "$SITE/dir-$LAUNCH_TITLE"; echo x > "$LAUNCH_TITLE"`)
	}
	s.awaitRuns(2, trigger.RunDeferred, base[:12])
	r.stop()

	s.write("checks", "")
	r = s.runner(clone, args...)
	s.await("both cards' checks", func() bool { return strings.Count(r.printed(), ": deferred: ") >= 2 })
	s.awaitRuns(2, trigger.RunDeferred, base[:12])
	r.stop()
	require.Len(t, strings.Fields(s.read("checks")), 2+1, "the cards share one check of the base, and wait again")

	s.runner(clone, append(args, "--setup", "echo PORT=1 >> .env")...)
	s.awaitRuns(2, succeeded, "")
	require.Equal(t, "\n\n", s.read("runs"))
	for _, pull := range s.repo.Pulls() {
		require.Equal(t, []string{pull.Title}, s.files(pull.Head))
		require.NotContains(t, pull.Body, "unreliable")
		require.FileExists(t, strings.TrimSpace(s.read("dir-"+pull.Title))+"/.env")
	}
	require.Equal(t, "PORT=1", s.show(s.round(succeeded, "cp .env seen").Work.Branch, "seen"), "the changed set-up runs once")
}

func TestCheck_CorrectedSettingsAreNoFlakyCheck(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	const check = `test -n "$DB" && test -e build`
	r := s.runner(clone, "--pull-request", "--check", check, "--setup", "true")
	s.round(failed, "echo x > a")
	r.stop()
	s.runner(clone, "DB=test", "--pull-request", "--check", check, "--setup", "touch build")
	s.require(succeeded, s.retry())
	require.NotContains(t, s.repo.Pulls()[0].Body, "unreliable")
}

func TestW26_ABaseThatHasPassedCanTurnRed(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	base := s.repo.Git(t, "rev-parse", "main")
	a := s.agent(s.repo.Clone(t), "--check", unbroken, "--clean-check")
	s.start("ship", "echo own > broken")
	s.question()
	require.Equal(t, 1, strings.Count(s.read("checks"), base), "the base's success is newer than the first failure")
	s.reply("yes")
	s.require(succeeded, s.ended(0))

	s.write("broken", "the service is down")
	s.newCard("Later")
	s.start("ship", "echo x > a")
	s.awaitRuns(1, trigger.RunDeferred, base[:12])
	require.Equal(t, 2, strings.Count(s.read("checks"), base))
	s.write("broken", "")
	s.act("replay", "{}")
	s.awaitRuns(2, succeeded, "")
	require.Len(t, a.Prompts(), 3+3)
	require.NotContains(t, s.repo.Pulls()[1].Body, "unreliable")
}

func TestW26_AScriptWaitsForABaseThatHasTurnedRed(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	for _, command := range []string{"set-up", "check"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, forgetest.Gitea)
			s.runner(s.repo.Clone(t), "--pull-request", "--clean-check", "--setup", `test ! -e "$SITE/set-up"`, "--check", `test ! -e "$SITE/check" && test ! -e wrong`)
			s.round(failed, "touch wrong")
			s.write(command, "fails")
			s.newCard("Later")
			s.start("ship", "echo x > a")
			var run trigger.Run
			s.await("the end of the run", func() bool {
				run = s.latest().Run
				return run.Deferral != nil || run.State == failed
			})
			require.Contains(t, run.Text, "the "+command+" fails on the base")
		})
	}
}
