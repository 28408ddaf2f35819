//go:build unix

package publish_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// agentGit begins a git command of a script that may create commits.
const agentGit = "git -c user.name=a -c user.email=a@example.com "

// takesInBase has the ways in which an agent gets the newest base. The last one does not update the clone's refs,
// like a fetch in a sandbox.
var takesInBase = []string{
	"git fetch -q origin main; " + agentGit + "merge -q --no-edit origin/main",
	agentGit + "pull -q --rebase origin main",
	agentGit + `pull -q --no-rebase --no-edit "$(git remote get-url origin)" main`,
}

func TestW21_WhatTheAgentMergesIsNotItsChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"`, s.repo.Dir)
	s.agent(clone, "--forge-url", s.forge.URL, "--repository", s.repo.Name, "--check", "test ! -e wrong")
	for _, takeIn := range tier.First(1, takesInBase) {
		s.newCard("Fix the login")
		s.write("repair", "set -e; "+pause+"; "+takeIn+"; rm wrong")
		for _, round := range []string{"first", "later"} {
			s.start("ship", "echo "+round+" > a; touch wrong")
			s.whilePaused(func() { s.repo.Push(t, "main", "echo more >> colleague") })
			branch := s.require(succeeded, s.ended(0)).Work.Branch
			require.Equal(t, []string{"a"}, s.files(branch), "%s round: %s", round, takeIn)
			require.Equal(t, round, s.show(branch, "a"))
			require.Equal(t, s.show("main", "colleague"), s.show(branch, "colleague"))
			require.NotContains(t, s.repo.Git(t, "log", "--format=%B", "main.."+branch), "by a person")
		}
	}
}

func TestW21_ARebaseDropsNoWorkSilently(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := s.agent(s.repo.Clone(t))
	branch := s.round(succeeded, "echo x > a").Work.Branch
	s.repo.Push(t, "main", "echo x > colleague")
	s.repo.Push(t, branch, "git merge -q --no-commit origin/main; echo x > b")
	s.repo.Push(t, "main", "echo more >> colleague")
	s.write("repair", "git checkout origin/"+branch+" -- b")
	s.round(succeeded, agentGit+"rebase -q origin/main; echo x > c")
	require.Equal(t, []string{"a", "b", "c"}, s.files(branch))
	require.Contains(t, lastPrompt(a), "dropped a pushed merge commit, which had changes of its own in b.")
}

// commentToRun comments on the card, and waits until the run can read that.
func (s *site) commentToRun(text string) {
	s.Helper()
	before := len(s.latest().Run.Replies)
	s.call(http.MethodPost, "cards/"+s.card+"/comments", `{"body": "`+text+`"}`, new(any))
	s.await("the comment's arrival at the run", func() bool { return len(s.latest().Run.Replies) > before })
}

func TestW21_ACommentDuringTheCheckArrivesBeforeThePush(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := s.agent(s.repo.Clone(t), "--check", `cat a >> "$SITE/checked"; grep -q semicolons a || { `+pause+"; }")
	s.write("repair", "echo semicolons > a")
	s.start("ship", "echo commas > a")
	s.whilePaused(func() { s.commentToRun("Use semicolons") })
	branch := s.require(succeeded, s.ended(0)).Work.Branch
	require.Len(t, a.Prompts(), 2)
	require.Contains(t, lastPrompt(a), "Use semicolons")
	require.Equal(t, "commas\nsemicolons\n", s.read("checked"))
	require.Equal(t, "semicolons", s.show(branch, "a"))
	require.NotContains(t, s.repo.Git(t, "log", "-p", branch), "commas")
}

func TestW22_PackagesAndVeryManyFilesNeedAPermission(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := s.agent(s.repo.Clone(t))
	s.write("repair", "echo node_modules > .gitignore")
	branch := s.round(succeeded, "mkdir -p web/node_modules/x __pycache__; touch a web/node_modules/x/i.js __pycache__/a.pyc; "+commit+"; rm -r __pycache__").Work.Branch
	require.Contains(t, lastPrompt(a), "installed packages or caches in __pycache__, web/node_modules.")
	require.Equal(t, []string{".gitignore", "a"}, strings.Fields(s.repo.Git(t, "log", "--format=", "--name-only", "main.."+branch)))

	s.write("repair", "")
	s.repo.Push(t, "main", "mkdir theirs; cd theirs; seq 1001 | xargs touch; cd ..")
	s.automatic(s.repo.Pulls()[0])
	s.start("ship", "mkdir icons; cd icons; for i in $(seq 1001); do echo svg > $i; done")
	require.Regexp(t, `(?s)add 1001 files, which is more than 1000, in icons\..*publish it anyway`, s.question())
	require.Len(t, s.files(branch), 2)
	s.reply("yes")
	s.require(succeeded, s.ended(0))

	s.conflict.Store(nil)
	s.round(succeeded, "mv icons images")
	require.Contains(t, s.files(branch), "images/1001", "a moved file is not new")
}

func TestW21_ACloneThatSignsPushesOnlySignedCommits(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `ssh-keygen -q -t ed25519 -N '' -f "$1/key"; echo "* $(cat "$1/key.pub")" > "$1/signers"
		git config gpg.format ssh; git config user.signingKey "$1/key"; git config commit.gpgSign yes`, s.dir)
	s.runner(clone, "--pull-request", "--check", "true")
	const unsigned = commit + " --no-gpg-sign" // as in a sandbox, which lacks the key
	branch := s.round(succeeded, "echo x > a; "+unsigned+"; echo x > b").Work.Branch

	s.start("ship", "echo x > c; "+unsigned+"; "+pause)
	var persons string
	s.whilePaused(func() {
		s.repo.Push(t, branch, "echo x > d")
		persons = s.repo.Git(t, "rev-parse", branch)
	})
	s.require(succeeded, s.ended(0))
	log := s.repo.Git(t, "-c", "gpg.ssh.allowedSignersFile="+s.dir+"/signers", "log", "--first-parent", "--format=%G? %an", "main.."+branch)
	require.Regexp(t, `^G .+\nG a\nG .+\nG a$`, log, "the agent stays the author")
	require.Equal(t, persons, s.repo.Git(t, "rev-parse", branch+"^2"), "a person's unsigned commit stays")
	require.Contains(t, s.repo.Pulls()[0].Body, s.repo.Git(t, "rev-parse", branch), "the signed commit was checked")
}

func TestPublish_ARetryKnowsWhatTheAgentHasHeard(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	ask := acptest.Step{Tool: "ask", Args: map[string]string{"question": "Which branch?"}}
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Say: "Done."}}},
		{Once: true, Steps: []acptest.Step{ask, {Shell: `sh "$SITE/script" >&2`}}},
	}})
	startDoomed := func() {
		r := s.runner(clone, "--pull-request", "--agent", a.Command)
		s.atCreation(false, func() { _ = r.Process.Kill() })
	}
	startDoomed()
	s.start("ship", "echo x > a; "+pause)
	s.question()
	s.reply("main")
	s.whilePaused(func() {
		s.call(http.MethodPatch, "cards/"+s.card, `{"body": "Also the logout"}`, new(any))
		s.commentToRun("Use semicolons")
	})
	s.require(failed, s.ended(0))
	require.Regexp(t, "(?s)Also the logout.*Use semicolons", lastPrompt(a))

	startDoomed()
	s.require(failed, s.retry())
	require.Len(t, a.Prompts(), 2, "it has had the answer, the edit and the comment")

	s.call(http.MethodPost, "cards/"+s.card+"/comments", `{"body": "And tabs"}`, new(any))
	s.runner(clone, "--pull-request", "--agent", a.Command)
	s.require(succeeded, s.retry())
	require.Contains(t, lastPrompt(a), "And tabs")
}

func TestW22_AScriptsLargeChangeIsPublishedWithAWarning(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "mkdir docs vendor; echo x > docs/index.html; echo x > vendor/modules.txt")
	clone := s.repo.Clone(t)
	r := s.runner(clone, "MODEL_API_KEY=hunter2hunter2", "--pull-request")
	for i, c := range []struct {
		script, warning string
		files           int
	}{
		{"for i in $(seq 1200); do echo page > docs/$i.html; done", "1200 files, which is more than 1000, in docs.", 1200},
		{"mkdir vendor/lib; for i in $(seq 1200); do echo code > vendor/lib/$i.go; done", "1200 files, which is more than 1000, in vendor.", 1200},
		{"mkdir -p tools/vendor; echo y > tools/vendor/modules.txt", "installed packages or caches in tools/vendor.", 1},
	} {
		s.newCard("Generate")
		run := s.round(succeeded, c.script)
		require.Len(t, s.files(run.Work.Branch), c.files)
		require.Contains(t, run.FullText(), "Warning: The commits add "+c.warning)
		require.Contains(t, s.repo.Pulls()[i].Body, "Warning: The commits add "+c.warning)
	}

	s.newCard("A secret among packages")
	require.Contains(t, s.round(failed, `mkdir .venv; echo "$MODEL_API_KEY" > .venv/key`).Text, "a secret in .venv/key")

	s.atCreation(false, func() { _ = r.Process.Kill() })
	s.round(failed, "echo x > .venv/key")
	s.runner(clone, "--pull-request")
	require.Contains(t, s.require(succeeded, s.retry()).Text, "caches in .venv.", "the warning outlasts a crash after the push")
	require.Contains(t, s.repo.Pulls()[3].Body, "caches in .venv.")
}
