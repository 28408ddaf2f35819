//go:build unix

package publish_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW21_StoppedWorkIsPublishedOnlyIfAsked(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	s.runner(clone, "--pull-request")
	branch := s.round(succeeded, "echo x > a").Work.Branch
	const savePrompt = `cp "$LAUNCH_PROMPT_FILE" "$SITE/prompt"; `

	// Only the server knows of this stop, because the script has exited.
	s.start("ship tidy", `rm README.md; echo x > draft; echo '{"state": "needs_input", "text": "More?"}'`)
	s.require(trigger.RunNeedsInput, s.ended(0))
	s.act("stop", "{}")
	s.automatic(s.repo.Pulls()[0])
	run := s.round(succeeded, savePrompt+"echo x > b")
	require.Equal(t, []string{"a", "b"}, s.files(branch))
	require.NotContains(t, s.read("prompt"), "tidy")
	ref := regexp.MustCompile(`refs/triggerd/aside/[\w/-]+`).FindString(run.FullText())
	require.Equal(t, "x", forgetest.Shell(t, clone, `git show "$1:draft"`, ref))
	require.Contains(t, forgetest.Shell(t, clone, manual.Example(t, "docs/worktrees.md", "for-each-ref")), ref)

	s.conflict.Store(nil)
	s.start("ship", "echo x > c; "+pause)
	s.whilePaused(func() { s.act("stop", "{}") })
	s.require(trigger.RunStopped, s.ended(0))
	s.round(succeeded, savePrompt+"echo x > d")
	require.Contains(t, s.read("prompt"), "The last run was stopped")
	require.Equal(t, []string{"a", "b", "c", "d"}, s.files(branch))
}

func TestW21_WhatAPersonRemovedStaysRemoved(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.write("check", "")
	a := s.agent(s.repo.Clone(t), "--check", `sh "$SITE/check"`)
	branch := s.round(succeeded, "echo one > a; echo x > secrets.env").Work.Branch
	s.write("repair", "grep -q theirs a && grep -q mine a && echo both > a")
	s.start("ship", "echo mine > a; "+pause)
	s.whilePaused(func() { s.repo.Push(t, branch, "git reset -q @~; rm secrets.env; echo theirs > a") })
	s.require(succeeded, s.ended(0))
	require.Contains(t, lastPrompt(a), `no conflict marker is left: ["a"]`)
	require.Equal(t, "both", s.show(branch, "a"))
	require.NotContains(t, s.repo.Git(t, "rev-list", "--objects", branch), "secrets.env")

	s.write("check", `: > "$SITE/check"; `+pause+"\n")
	s.start("ship", "echo x > b")
	s.whilePaused(func() { s.repo.Git(t, "update-ref", "refs/heads/"+branch, branch+"^") })
	s.require(succeeded, s.ended(0))
	require.Equal(t, "theirs", s.show(branch, "a"), "git would have fast-forwarded the dropped commit")
	require.Equal(t, []string{"a", "b"}, s.files(branch))

	s.repo.Push(t, "main", "echo x > leaked")
	s.newCard("The base is rewritten")
	s.start("ship", "echo x > c; "+pause)
	s.whilePaused(func() { s.repo.Git(t, "update-ref", "refs/heads/main", "main^") })
	require.Equal(t, []string{"c"}, s.files(s.require(succeeded, s.ended(0)).Work.Branch))
}

func TestW21_AConflictWithARewriteFailsAScript(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request")
	branch := s.round(succeeded, "echo one > a; echo x > secrets.env").Work.Branch
	s.start("ship", "echo mine > a; "+pause)
	s.whilePaused(func() { s.repo.Push(t, branch, "git reset -q @~; rm secrets.env; echo theirs > a") })
	run := s.require(failed, s.ended(0))
	require.Contains(t, run.Text, "in a. Nothing is lost")
	forgetest.Shell(t, run.Work.Dir, "grep -q mine a; echo both > a")
	s.require(succeeded, s.retry())
	require.Equal(t, "both", s.show(branch, "a"))
	require.Equal(t, []string{"a"}, s.files(branch))
}

func TestW23_AnUntouchedConflictIsAQuestion(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", `printf '\0old' > logo.png; echo old > legacy.py`)
	a := s.agent(s.repo.Clone(t))
	branch := s.round(succeeded, `printf '\0ours' > logo.png; echo ours > legacy.py; echo '<<<<<<< HEAD' > guide.md`).Work.Branch
	s.repo.Push(t, "main", `printf '\0theirs' > logo.png; rm legacy.py`)
	s.automatic(s.repo.Pulls()[0])
	s.start("ship", "echo '>>>>>>> main' >> guide.md; "+commit)
	require.Contains(t, s.question(), "a conflict in legacy.py, logo.png is not resolved")
	require.Contains(t, lastPrompt(a), `"legacy.py": changed here, but deleted in main`)
	require.Len(t, s.subjects(branch), 1)

	s.write("repair", "rm legacy.py; "+pause)
	s.reply("Delete the old module")
	s.whilePaused(func() {})
	require.Contains(t, s.question(), "a conflict in logo.png is not resolved")
	s.reply("yes")
	s.require(succeeded, s.ended(0))
	require.Equal(t, []string{"guide.md", "logo.png"}, s.files(branch))
	require.Equal(t, "Merge branch 'main' into "+branch, s.subjects(branch)[1])
}

func TestPublish_FilesOfTheSetupHaveNoOwner(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", "touch one.lock two.lock")
	branch := s.round(succeeded, "echo x > a").Work.Branch
	s.start("ship", "echo stopped >> one.lock; "+pause)
	s.whilePaused(func() { s.act("stop", "{}") })
	s.require(trigger.RunStopped, s.ended(0))
	s.repo.Push(t, branch, "echo theirs > two.lock")
	s.automatic(s.repo.Pulls()[0])
	s.round(succeeded, "cat two.lock >> one.lock")
	require.Equal(t, "theirs", s.show(branch, "one.lock"))
}

func TestPublish_ARecreatedWorktreeKnowsWhatWasPushed(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, "git remote set-branches origin main")
	r := s.runner(clone, "--pull-request")
	work := s.round(succeeded, "echo x > a; echo y > secret").Work
	// The runner deletes its saved result after the server has recorded the run's end.
	s.await("the runner's clean-up", func() bool { return strings.Contains(r.printed(), "work-1: done") })
	forgetest.Shell(t, clone, `rm -r "$1" "$1.state"`, work.Dir)
	s.repo.Push(t, work.Branch, "git reset -q @~; rm secret")
	s.round(succeeded, "echo x > b")
	require.Equal(t, []string{"a", "b"}, s.files(work.Branch))
}

func TestW21_WhatLeavesTheBaseDuringTheCheckDoesNotReturn(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo x > leaked")
	s.runner(s.repo.Clone(t), "--pull-request", "--check", "test ! -e leaked || { "+pause+"; }")
	s.start("ship", "echo x > a")
	s.whilePaused(func() { s.repo.Git(t, "update-ref", "refs/heads/main", "main~") })
	require.Equal(t, []string{"a"}, s.files(s.require(succeeded, s.ended(0)).Work.Branch))
}
