//go:build unix

package publish_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func forEachForge(t *testing.T, test func(t *testing.T, s *site)) {
	t.Helper()
	for _, kind := range []forgetest.Kind{forgetest.Gitea, forgetest.GitHub} {
		t.Run(string(kind), func(t *testing.T) {
			tier.SoakUnless(t, kind == forgetest.Gitea)
			t.Parallel()
			test(t, newSite(t, kind))
		})
	}
}

func TestPublish_FromIssueToSecondPullRequest(t *testing.T) {
	t.Parallel()
	forEachForge(t, func(t *testing.T, s *site) {
		s.isIssue("octo/hello", 12)
		clone := s.repo.Clone(t)
		forgetest.Shell(t, clone, "echo x > unpushed; git add .; git commit -qm unpushed; echo dirty > README.md")
		variable := map[forgetest.Kind]string{forgetest.Gitea: "GITEA_TOKEN", forgetest.GitHub: "GH_ENTERPRISE_TOKEN"}[s.forge.Kind]
		r := s.runner(clone, "TRIGGERD_FORGE_TOKEN=", variable+"="+forgetest.Token, "MY_API_KEY=hunter2hunter2", "--pull-request")
		require.Contains(t, r.printed(), "opened by robot. That account can't approve its own pull requests")
		s.repo.Push(t, "main", "echo x > fresh")

		run := s.round(succeeded, `test -e fresh; env > "$SITE/env"; echo one > login.txt; mkdir build; echo x > build/out; rm README.md
			printf '{"text": "Done, @mona, with %s. Fixes #3"}\n' "$MY_API_KEY"`)
		require.NotContains(t, s.read("env"), forgetest.Token)
		pull := s.repo.Pulls()[0]
		require.Equal(t, pull.URL, run.URL)
		require.Equal(t, &trigger.RunWork{Dir: run.Work.Dir, Branch: pull.Head, Commits: 1, Notes: run.Work.Notes}, run.Work)
		require.Equal(t, []string{"README.md", "login.txt"}, s.files(pull.Head))
		require.Equal(t, "Fix the login", pull.Title)
		require.True(t, strings.HasPrefix(pull.Body, "Closes #12\n\nDone, "), pull.Body)
		for _, text := range []string{pull.Body, s.repo.Git(t, "log", "-1", "--format=%B", pull.Head)} {
			require.Contains(t, text, "mona, with ")
			require.NotRegexp(t, `@mona|Fixes #3|hunter2`, text)
		}

		s.repo.Push(t, pull.Head, "echo x > before")
		s.start("ship", "test -e before; echo two > login.txt; "+pause)
		s.whilePaused(func() { s.repo.Push(t, pull.Head, "echo x > during") })
		require.Equal(t, pull.URL, s.require(succeeded, s.ended(0)).URL)
		require.Equal(t, []string{"README.md", "before", "during", "login.txt"}, s.files(pull.Head))

		run = s.round(succeeded, says("Because it is simpler."))
		require.Equal(t, pull.URL, run.URL, "a later round may just answer")
		require.Equal(t, "Because it is simpler.", run.Text)

		run = s.round(failed, "echo draft > draft; exit 1")
		require.Equal(t, []string{"draft"}, run.Work.UncommittedFiles)
		s.repo.Squash(t, 1)
		run = s.round(succeeded, "echo three > login.txt")
		require.Len(t, s.repo.Pulls(), 2)
		second := s.repo.Pulls()[1]
		require.Equal(t, second.URL, run.URL)
		require.Equal(t, []string{pull.Head + "-2"}, s.repo.Branches(t))
		require.Equal(t, []string{"draft", "login.txt"}, s.files(second.Head))
		require.Equal(t, 1, run.Work.Commits)

		s.repo.Close(2)
		s.round(succeeded, "test ! -e draft; echo four > login.txt")
		require.Equal(t, pull.Head+"-3", s.repo.Pulls()[2].Head)
		require.Equal(t, "M README.md", forgetest.Shell(t, clone, "git status --porcelain"), "the user's checkout is untouched")
	})
}

func TestPublish_OnlyFinishedWork(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request")

	run := s.round(trigger.RunNeedsInput, "echo x > a; "+commit+"; rm a; "+says("Which login?"))
	require.Equal(t, "Which login?", run.Text, "the branch does not differ")
	s.answer(`echo half > a; echo '{"state": "needs_input", "text": "Go on?"}'`)
	run = s.require(trigger.RunNeedsInput, s.ended(1))
	require.Equal(t, "Go on?", run.Text)
	require.Equal(t, []string{"a"}, run.Work.UncommittedFiles)

	s.answer(`trap '' TERM; echo more > a; ` + pause)
	s.whilePaused(func() { s.act("stop", "{}") })
	run = s.require(trigger.RunStopped, s.ended(2))
	require.Equal(t, []string{"a"}, run.Work.UncommittedFiles)
	require.Empty(t, s.repo.Branches(t))

	s.write("script", "echo again >> a")
	s.require(succeeded, s.ended(s.act("rerun", "{}")+1))
	pull := s.repo.Pulls()[0]
	require.Equal(t, "more\nagain", s.show(pull.Head, "a"))
	require.Equal(t, "Card: [work-1](<http://triggerd.example/w/home/cards/"+s.card+">)", pull.Body)

	s.start("ship", "echo late > b; "+pause)
	s.whilePaused(func() { s.repo.Squash(t, 1) })
	require.Contains(t, s.require(failed, s.ended(0)).Text, "the pull request was merged during the run, so nothing was published")
	s.require(failed, s.retry())
	require.Empty(t, s.repo.Branches(t))
	s.round(succeeded, "true")
	require.Equal(t, []string{"b"}, s.files(s.repo.Pulls()[1].Head))
}

func TestPublish_RetryOnlyPublishes(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	s.runner(s.repo.Clone(t), "--pull-request")
	forgetest.Shell(t, s.repo.Dir, `mkdir hooks; printf '#!/bin/sh\necho pushes are frozen; exit 1' > hooks/pre-receive; chmod +x hooks/*`)
	run := s.round(failed, "echo one > a; "+says("The first result"))
	require.Regexp(t, "origin rejected the push: .*pre-receive hook declined.*pushes are frozen", run.Text)
	require.Equal(t, 1, run.Work.Commits)
	require.Contains(t, run.Work.Notes[0], "a retry only publishes")

	s.round(failed, "echo two > a; "+says("The second result"))
	require.Len(t, s.read("runs"), 2, "another launch gets no saved result")
	s.call(http.MethodPost, "cards/"+s.card+"/comments", `{"body": "Leave out the large file"}`, new(any))
	s.require(failed, s.ended(s.act("rerun", "{}")+1))
	require.Len(t, s.read("runs"), 3, "nor does a run that has a new comment")
	require.NoError(t, os.RemoveAll(filepath.Join(s.repo.Dir, "hooks")))
	s.reject("/api/", http.StatusUnauthorized)
	s.act("replay", "{}")
	awaitText := func(text string) { s.await(text, func() bool { return strings.Contains(s.latest().Run.Text, text) }) }
	awaitText("GitHub rejects the token of TRIGGERD_FORGE_TOKEN (401 Unauthorized). Run `gh auth login")
	s.reject("/api/", http.StatusBadGateway)
	awaitText("responded with 502 Bad Gateway")
	s.forge.Intercept(nil)
	awaitText("The second result")
	s.require(succeeded, s.latest().Run)
	require.Len(t, s.read("runs"), 3)
	require.Contains(t, s.repo.Pulls()[0].Body, "The second result")

	s.require(succeeded, s.ended(s.act("rerun", "{}")+1))
	require.Len(t, s.read("runs"), 4, "a rerun does the work again")
}

func TestPublish_ConflictLosesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request")
	branch := s.round(succeeded, "echo one > a").Work.Branch
	s.start("ship", "echo mine > a; "+pause)
	s.whilePaused(func() { s.repo.Push(t, branch, "echo theirs > a") })
	run := s.require(failed, s.ended(0))
	require.Contains(t, run.Text, "the work conflicts with origin/"+branch+" in a. Nothing is lost")
	require.Equal(t, "theirs", s.show(branch, "a"))
	require.Equal(t, "mine", forgetest.Shell(t, run.Work.Dir, "git status --porcelain; cat a"))

	forgetest.Shell(t, run.Work.Dir, "! git merge origin/"+branch)
	require.Contains(t, s.require(failed, s.retry()).Text, "conflict markers are left in a")
	s.write("script", "echo both > a")
	s.require(succeeded, s.retry())
	require.Equal(t, "both", s.show(branch, "a"))
}

func TestPublish_FromAFork(t *testing.T) {
	t.Parallel()
	forEachForge(t, func(t *testing.T, s *site) {
		fork := s.repo.Fork(t, "robot/hello")
		clone := fork.Clone(t)
		forgetest.Shell(t, clone, `git remote add upstream "$1"`, s.repo.URL)
		s.repo.Push(t, "main", "echo x > fresh")
		s.isIssue("octo/hello", 12)
		s.runner(clone, "--pull-request")
		s.atCreation(true, func() {}) // the response is lost
		s.round(succeeded, "test -e fresh; echo one > a")
		run := s.round(succeeded, "echo two > a")
		require.Len(t, s.repo.Pulls(), 1)
		require.Equal(t, s.repo.Pulls()[0].URL, run.URL)
		require.Equal(t, "robot/hello", s.repo.Pulls()[0].HeadRepo)
		require.Empty(t, s.repo.Branches(t))
		require.Empty(t, fork.Pulls())
	})
}

func TestPublish_NoStrangersFork(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	s.runner(s.repo.Clone(t), "--pull-request")
	isPull := func(pull forgetest.Pull) {
		s.newCard("A pull request")
		s.issue.Store(&tracker.External{Provider: "github", Repo: "octo/hello", Number: int64(pull.Number), URL: pull.URL, PullRequest: true})
	}
	s.repo.Push(t, "feature", "echo x > of-a-colleague")
	stranger := s.repo.Fork(t, "eve/hello")
	stranger.Push(t, "feature", "echo x > of-a-stranger")

	isPull(s.repo.Open(stranger, "feature"))
	run := s.round(succeeded, "echo x > a")
	require.Contains(t, run.Work.Notes[0], "does not have the commits of this pull request")
	require.Equal(t, []string{"a"}, s.files(run.Work.Branch))
	require.NotContains(t, s.repo.Pulls()[1].Body, "Closes")

	pull := s.repo.Open(s.repo, "feature")
	isPull(pull)
	require.Equal(t, pull.URL, s.round(succeeded, "echo x > b").URL)
	require.Equal(t, []string{"b", "of-a-colleague"}, s.files("feature"))

	s.newCard("A script reports another pull request")
	s.issue.Store(nil)
	s.round(failed, `echo '{"url": "`+pull.URL+`"}'; exit 1`)
	require.NotEqual(t, pull.URL, s.round(succeeded, "echo x > c").URL)
	require.Equal(t, []string{"b", "of-a-colleague"}, s.files("feature"))
}

func TestPublish_OnAnotherHost(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Other)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"`, strings.Replace(s.repo.URL, "://", "://mona:"+forgetest.Token+"@", 1))
	s.repo.Push(t, "develop", "echo x > of-develop")
	r := s.runner(clone, "--pull-request", "--base", "origin/develop")
	require.Contains(t, r.printed(), "pushed without a pull request")
	run := s.round(succeeded, "echo one > a")
	require.Contains(t, run.Work.Notes[0], "was pushed to origin. No pull request was opened")
	require.Equal(t, []string{"a", "of-develop"}, s.files(run.Work.Branch))

	s.repo.Push(t, "develop", "git merge -q --squash origin/"+run.Work.Branch)
	require.Equal(t, run.Work.Branch+"-2", s.round(succeeded, "echo two > a").Work.Branch, "git alone shows the squash")
}

func TestPublish_ChecksAtStart(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.Header.Get("Authorization"), "of-github") {
			t.Error("Gitea got GitHub's token")
		}
		next.ServeHTTP(w, r)
	})
	for _, c := range []struct{ prepare, args, want string }{
		{"", "TRIGGERD_FORGE_TOKEN= GITHUB_TOKEN=of-github GH_TOKEN=of-github --pull-request", "/code/user/settings/applications, run `export TRIGGERD_FORGE_TOKEN=TOKEN`"},
		{"", "TRIGGERD_FORGE_TOKEN=expired --pull-request", "Gitea rejects the token of TRIGGERD_FORGE_TOKEN (401 invalid"},
		{"", "TRIGGERD_FORGE_TOKEN=" + forgetest.ReaderToken + " --pull-request", "may not write to octo/hello"},
		{"git remote set-url origin " + s.forge.URL + "/octo/gone.git", "--pull-request", "can't see octo/gone"},
		{"git remote remove origin", "--pull-request", "git remote add origin URL"},
		{"git remote set-url origin " + strings.Replace(s.front, "://", "://secret-token@", 1) + "/a/b.git", "--pull-request", "make `git ls-remote origin` work"},
		{"", "--pull-request --base nowhere", "--base: nowhere is neither"},
		{"", "--pull-request --repository hello", "--repository: must be OWNER/NAME"},
		{"", "--worktree --setup make", "--setup: requires --agent or --pull-request"},
	} {
		clone := s.repo.Clone(t)
		forgetest.Shell(t, clone, c.prepare)
		out, err := s.command(clone, strings.Fields(c.args)...).CombinedOutput()
		require.Error(t, err)
		require.Contains(t, strings.Join(strings.Fields(string(out)), " "), c.want)
		require.NotContains(t, string(out), "secret-token")
	}

	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"`, s.repo.Dir)
	r := s.runner(clone, "TRIGGERD_FORGE_TOKEN="+forgetest.NamelessToken, "--pull-request", "--forge-url", s.forge.URL+"/", "--repository", "Octo/Hello")
	require.Contains(t, r.printed(), "read:user")
	require.Equal(t, s.round(succeeded, "echo x > a").URL, s.repo.Pulls()[0].URL)
}
