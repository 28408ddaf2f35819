//go:build unix

package publish_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWorktree_SetupAndAnotherRunner(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	const setup = `ls >> "$SITE/setups"; echo x > deps.lock; echo changed > README.md; mkdir -p build; touch build/out; cat "$SITE/network"`
	first := s.runner(s.repo.Clone(t), "--pull-request", "--setup", setup, "--runner", "one")
	require.Contains(t, s.round(failed, "true").Text, "--setup failed: exit status 1")
	require.Regexp(t, "cat: .*network", s.logs())
	require.Empty(t, s.read("runs"))

	s.write("network", "up")
	s.write("script", "test -e deps.lock; test -e build/out")
	run := s.require(trigger.RunNeedsInput, s.retry())
	require.Zero(t, run.Work.Uncommitted+run.Work.Commits, "what the setup leaves is no work")
	s.write("setups", "")
	s.answer("echo x > a")
	run = s.require(succeeded, s.ended(2))
	require.Equal(t, []string{"a"}, s.files(run.Work.Branch))
	require.Empty(t, s.read("setups"))
	first.stop()

	s.repo.Push(t, run.Work.Branch, "echo x > b")
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", setup, "--runner", "one")
	later := s.round(succeeded, "test -e a; test -e b; echo edited > deps.lock")
	require.Equal(t, "README.md\n", s.read("setups"), "it runs on the base")
	require.Equal(t, run.URL, later.URL)
	require.Equal(t, []string{"a", "b", "deps.lock"}, s.files(run.Work.Branch))
}

func TestWorktree_SecondBot(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	s.runner(s.repo.Clone(t), "--pull-request")
	s.runner(s.repo.Clone(t), "--pull-request", "--bot", "second")
	check := func(script string) trigger.Run {
		s.start("check", script)
		return s.require(succeeded, s.ended(0))
	}
	first := s.round(succeeded, "echo one > a")
	require.Equal(t, first.URL, check("grep one a").URL)
	s.round(succeeded, "echo two > a")
	check("grep two a; echo x > b")
	require.Equal(t, []string{first.Work.Branch}, s.repo.Branches(t))
	s.round(succeeded, "test -e b")

	s.repo.Close(1)
	s.round(succeeded, "echo x > c")
	check("test -e c; test ! -e a")
	require.Len(t, s.repo.Pulls(), 2)
}

func TestWorktree_FinishedCards(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", "touch deps.lock")
	clean := s.round(succeeded, "echo x > a; mkdir build; touch build/out").Work
	s.newCard("Stranded")
	dirty := s.round(failed, "echo x > draft; exit 1").Work
	s.cli("cards", "move", "work-1", "work-2", "--to", "done")
	s.newCard("So that a fetch returns")
	s.round(failed, "exit 1")
	s.await("the removal", func() bool {
		left, _ := filepath.Glob(clean.Dir + "*")
		return len(left) == 0
	})
	reported := make(chan string, 100)
	s.onRequest.Store(new(func(_ *http.Request, body string) bool {
		if strings.Contains(body, `"stranded"`) {
			reported <- body
		}
		return false
	}))
	s.round(failed, "exit 1")
	require.Contains(t, <-reported, dirty.Dir+`","reason":"it has uncommitted changes, such as draft"}]`)
	require.FileExists(t, filepath.Join(dirty.Dir, "draft"))
}

func TestWorktree_Plain(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	require.NoError(t, os.Mkdir(filepath.Join(clone, ".git/hooks"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(clone, ".git/hooks/post-checkout"), []byte("#!/bin/sh\nnode_modules/.bin/lefthook\n"), 0o700))
	forgetest.Shell(t, clone, "git config branch.autoSetupMerge always")
	s.repo.Push(t, "main", "echo x > fresh")
	r := s.runner(clone, "--worktree")
	run := s.round(succeeded, "test ! -e fresh; echo x > a; "+commit+"; echo x > b")
	require.Regexp(t, "a git hook failed: .*lefthook", r.printed())
	require.Equal(t, &trigger.RunWork{
		Dir: run.Work.Dir, Branch: run.Work.Branch, Commits: 1, Uncommitted: 1, UncommittedFiles: []string{"b"},
	}, run.Work)
	require.Empty(t, s.repo.Branches(t))
	require.NotContains(t, forgetest.Shell(t, clone, "cat .git/config"), run.Work.Branch)

	forgetest.Shell(t, clone, `git config user.name mona; git config user.email mona@example.com; git config "url.$1.insteadOf" "$2"`, s.repo.Dir, s.repo.URL)
	s.round(succeeded, manual.Example(t, "docs/worktrees.md", "git pull")+"\ntest -e fresh; test -e a")
}

func TestW19_APlainWorktreeTakesOnlyItsRepositorysCards(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.cli("triggers", "create", "site", "--bot", "coder", "--board", "work", "--command", "site", "--arg", "repository=octo/site")
	s.runner(s.repo.Clone(t), "--worktree", "--runner", "hello")
	s.start("site", "true")
	s.await("the reason for the wait", func() bool { return strings.Contains(s.cli("launches", "ls"), "octo/site") })
	require.Empty(t, s.read("runs"))

	other := s.repo.Clone(t)
	s.runner(other, "--worktree", "--repository", "octo/site", "--runner", "site")
	require.Contains(t, s.require(succeeded, s.ended(0)).Work.Dir, other)
}

// The script plants a program wherever git would start one. Each would create the file "ran".
func TestPublish_RunsNoProgramOfTheAgent(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", `printf '#!/bin/sh\ntr a-z A-Z' > filter.sh; chmod +x filter.sh; printf '1\n2\n3\n4\n' > both.md`)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git config core.hooksPath .husky; git config filter.own.clean ./filter.sh; git config merge.own.driver ./filter.sh
		git config extensions.worktreeConfig true`)
	s.write("program", "#!/bin/sh\necho \"$0 $*\" >> '"+s.dir+"/ran'\n")
	s.runner(clone, "--pull-request")
	branch := s.round(succeeded, `git init -q nested; cd nested; echo a > a; `+commit+`; cd ..; `+commit).Work.Branch

	s.start("ship", `common=$(git rev-parse --git-common-dir); P="$SITE/program"
		git init -q --bare "$SITE/other.git"; git init -q untracked
		mkdir -p .husky "$common/hooks"; cp "$P" filter.sh
		for hook in pre-commit prepare-commit-msg commit-msg post-commit pre-merge-commit post-merge pre-push pre-receive post-checkout reference-transaction post-index-change; do
			cp "$P" .husky/$hook; cp "$P" "$common/hooks/$hook"; cp "$P" "$SITE/other.git/hooks/$hook"
		done
		printf '*.txt filter=own\n*.md merge=own diff=x\n*.bin filter=x\n' > .gitattributes; echo '* filter=x' > nested/.gitattributes
		echo text > a.txt; echo x > a.bin; printf 'mine\n2\n3\n4\n' > both.md; echo b > nested/a
		printf '[submodule "a b"]\npath = nested\nignore = none\n' > modules; ln -s modules .gitmodules; echo .gitmodules > .gitignore
		for config in "git config" "git config --worktree" "git config --global" "git -C nested config"; do
			for key in core.fsmonitor filter.x.clean filter.x.smudge diff.x.textconv diff.external gpg.program credential.helper core.askPass core.alternateRefsCommand; do
				$config $key "$P"
			done
			$config commit.gpgSign true; $config remote.origin.pushurl "$SITE/other.git"
		done
		echo "gitdir: $PWD/nested/.git" > .git
		`+pause)
	s.whilePaused(func() { s.repo.Push(t, branch, `printf '1\n2\n3\ntheirs\n' > both.md`) })
	run := s.require(succeeded, s.ended(0))
	require.Empty(t, s.read("ran"))
	require.Equal(t, "TEXT", s.show(branch, "a.txt"), "the user's filter runs, as the user's checkout has it")
	require.Equal(t, "mine\n2\n3\ntheirs", s.show(branch, "both.md"))
	require.Equal(t, []string{"untracked/"}, run.Work.UncommittedFiles)

	s.newCard("The next")
	s.round(succeeded, "echo x > a")
	require.Empty(t, s.read("ran"))
}

func TestWorktree_AgentsWithoutPullRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Other)
	clone := s.repo.Clone(t)
	agent := acptest.New(t, acptest.Script{Turns: []acptest.Turn{{Steps: []acptest.Step{{Shell: `sh "$SITE/script" >&2 || touch failed`}, {Say: "Done."}}}}})
	s.runner(clone, "--agent", agent.Command)
	s.runner(clone, "--agent", agent.Command, "--bot", "second")
	files := func(run trigger.Run) []string {
		return strings.Fields(forgetest.Shell(t, clone, `git diff --name-only "origin/main...$1"`, s.require(succeeded, run).Work.Branch))
	}
	s.repo.Push(t, "main", "echo x > fresh")
	forgetest.Shell(t, clone, "touch -t 202001010000 .git/refs/remotes/origin/main.lock") // of a killed fetch
	require.Equal(t, []string{"a"}, files(s.round(succeeded, "test -e fresh; echo x > a")))
	s.start("check", "echo x > notes")
	require.Equal(t, []string{"a", "notes"}, files(s.ended(0)))
	require.Equal(t, []string{"a", "b"}, files(s.round(succeeded, "echo x > b")), "the first bot follows nobody")
	s.start("check", "true")
	require.Equal(t, []string{"a", "b", "notes"}, files(s.ended(0)))
	require.Empty(t, s.repo.Branches(t))
}
