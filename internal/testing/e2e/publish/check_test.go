//go:build unix

package publish_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const check = `echo x > coverage; echo x >> README.md; git log --format=%s "$LAUNCH_BASE..HEAD" > "$SITE/checked"; cat a; grep -q right a`

func TestW21_TheCheckDecidesAndNotTheAgent(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := s.agent(s.repo.Clone(t), "--check", check)
	s.write("repair", pause+"; echo right > a")
	s.start("ship", "echo 2 tests fail > a")
	s.whilePaused(func() {
		require.Empty(t, s.repo.Branches(t))
		require.Equal(t, "Fix the login\n", s.read("checked"), "it sees the commit")
	})
	run := s.require(succeeded, s.ended(0))
	require.Regexp(t, `(?s)^triggerd has not published your work, because the check .* failed \(exit status 1\).*2 tests fail`, lastPrompt(a))
	require.EqualValues(t, 2*acptest.InputTokens, *run.Usage.InputTokens)
	pull := s.repo.Pulls()[0]
	require.Equal(t, []string{"Fix the login"}, s.subjects(pull.Head))
	require.Equal(t, []string{"a"}, s.files(pull.Head))
	require.Zero(t, run.Work.Uncommitted)
	require.Regexp(t, "grep -q right a` passed on "+s.repo.Git(t, "rev-parse", pull.Head)+`. \[See the run\]\(<http://triggerd.example/w/home/runs/\S+>\)$`, pull.Body)

	s.repo.Edit(1, "", pull.Body+"\n\nA person's remark")
	s.write("repair", "")
	s.start("ship", "echo still wrong > a")
	require.Regexp(t, `failed \(exit status 1\)\.\n\nThe run's log has the output\.\n\nAnswer \*\*yes\*\* to publish it anyway`, s.question())
	s.await("the output in the log", func() bool { return strings.Contains(s.logs(), "still wrong") })
	require.Len(t, a.Prompts(), 2+3, "it gets the failure twice")
	s.reply("Try the other parser")
	require.Contains(t, a.Await("session/prompt", 8)[5], "Try the other parser")
	s.question()
	require.Equal(t, "right", s.show(pull.Head, "a"))
	s.reply("yes")
	require.Regexp(t, "^Warning: The check .* failed, and .* allowed publishing anyway", s.require(succeeded, s.ended(0)).Text)
	require.Len(t, s.subjects(pull.Head), 2)
	require.Contains(t, s.repo.Pulls()[0].Body, "**failed** on "+s.repo.Git(t, "rev-parse", pull.Head))
	require.NotContains(t, s.repo.Pulls()[0].Body, "passed on")
	require.Contains(t, s.repo.Pulls()[0].Body, "A person's remark")
}

func TestCheck_BadInputFailsAScriptAndLosesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	r := s.runner(clone, "--pull-request", "--check", "sleep 600", "--check-timeout", "1s")
	require.Contains(t, s.round(failed, "echo x > a").Text, "did not end within the --check-timeout of 1s")
	r.stop()

	s.runner(clone, "--pull-request", "--check", "test ! -e floods || yes")
	require.Contains(t, s.round(failed, "touch floods").Text, "it printed more than 64 MiB")
	require.Contains(t, s.round(failed, "rm floods; echo x > b"+describes(`{"titel": "x"}`)).Text, `unknown field "titel"`)
	require.Empty(t, s.repo.Branches(t))
	branch := s.round(succeeded, "true").Work.Branch
	require.Equal(t, []string{"a", "b"}, s.files(branch))
	require.Len(t, s.subjects(branch), 1)
}

func TestW22_TheCommitsAreGuarded(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.rejectBadFiles()
	s.repo.Push(t, "main", "echo image: postgres > compose.yaml")
	a := s.agent(s.repo.Clone(t), "MODEL_API_KEY=hunter2hunter2", "DB_PASSWORD=postgres", "--setup", "echo MAIL_SECRET=swordfish42 > .env")
	for _, c := range []struct{ script, reason, repair string }{
		{`printf '\0%s' "$MODEL_API_KEY" > debug.log`, "a secret in debug.log", "rm debug.log"},
		{`echo "$MODEL_API_KEY" > old; ` + commit + "; rm old", `old \(MODEL_API_KEY\)`, ""},
		{`git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m "$MODEL_API_KEY"`, "a secret in a commit message", ""},
		{"mv .env settings", "a secret in settings", "rm settings"},
		{"echo PORT=3000 >> .env", "it changes .env", "echo MAIL_SECRET=swordfish42 > .env"},
		{"dd if=/dev/zero of=app bs=1048576 count=51", "above 50 MiB outside Git LFS: app", "echo /app >> .gitignore"},
		{"echo x > bad", "origin rejected the push", "rm bad"},
	} {
		s.newCard("Guarded")
		s.write("repair", c.repair)
		branch := s.round(succeeded, "echo postgres > a; "+c.script).Work.Branch
		require.Regexp(t, "^triggerd has not published.*"+c.reason, lastPrompt(a))
		require.Subset(t, []string{"a", ".gitignore"}, s.files(branch))
		require.Len(t, s.subjects(branch), 1)
		require.NotRegexp(t, "hunter2|swordfish", s.repo.Git(t, "log", "--text", "-p", branch)+lastPrompt(a))
	}

	s.newCard("Nobody can allow it")
	s.write("repair", "")
	before := len(a.Prompts())
	s.start("ship", `echo "$MODEL_API_KEY" > key`)
	require.NotContains(t, s.question(), "anyway")
	s.write("repair", "echo x > key")
	s.reply("yes")
	require.Equal(t, "x", s.show(s.require(succeeded, s.ended(0)).Work.Branch, "key"))
	require.Len(t, a.Prompts(), before+4)
}

const workflow = ".github/workflows/ci.yml"

func TestW22_AProtectedChangeNeedsOnePermission(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	s.repo.Push(t, "main", "mkdir -p .github/workflows; seq 30 > "+workflow)
	s.agent(s.repo.Clone(t))
	s.start("ship", "echo 'run: deploy' >> "+workflow)
	require.Regexp(t, `(?s)protected files: `+workflow+`.*\+run: deploy`, s.question())
	require.Empty(t, s.repo.Branches(t))
	s.reply("yes")
	branch := s.require(succeeded, s.ended(0)).Work.Branch

	s.repo.Push(t, "main", "seq 2 30 > "+workflow+"; echo x > .github/workflows/other.yml")
	s.automatic(s.repo.Pulls()[0])
	s.round(succeeded, "echo x > a")
	require.Regexp(t, `(?s)^2\n.*run: deploy$`, s.show(branch, workflow), "what the base brings is not the round's")

	s.conflict.Store(nil)
	s.start("ship", "echo x > b; echo x > Jenkinsfile")
	require.Contains(t, s.question(), "protected files: Jenkinsfile.")
	s.write("repair", "rm Jenkinsfile")
	s.reply("no")
	s.require(succeeded, s.ended(0))
	require.Equal(t, []string{workflow, "a", "b"}, s.files(branch))
	require.NotContains(t, s.repo.Git(t, "rev-list", "--objects", branch), "Jenkinsfile")
}

func TestW22_AGrantedEditIsNotAskedAgain(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	a := acptest.Does(t, acptest.Step{Write: workflow, Text: "on: push\n"}, acptest.Step{Shell: `sh "$SITE/script" >&2`})
	clone := s.repo.Clone(t)
	r := s.runner(clone, "--pull-request", "--agent", a.Command)
	s.start("ship", "true")
	s.question()
	s.reply("yes")
	require.Equal(t, "on: push", s.show(s.require(succeeded, s.ended(0)).Work.Branch, workflow))

	s.newCard("More than was granted")
	s.start("ship", pause+"; echo more >> "+workflow)
	s.question()
	s.reply("yes")
	s.whilePaused(func() {})
	require.Contains(t, s.question(), "+more")
	r.stop()

	s.runner(clone, "--pull-request", "--agent", a.Command, "--permissions", "allow")
	s.newCard("Everything is allowed")
	s.round(succeeded, "true")
}

func TestW22_AVendoredWorkflowNeedsNoPermission(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "mkdir -p vendor/log; echo x > vendor/log/.travis.yml")
	s.agent(s.repo.Clone(t))
	s.start("ship", "cd vendor/log; rm .travis.yml; echo y > Jenkinsfile; echo z > .mcp.json")
	require.Contains(t, s.question(), "protected files: vendor/log/.mcp.json.")
	s.write("repair", "rm vendor/log/.mcp.json")
	s.reply("no")
	require.Equal(t, []string{"vendor/log/.travis.yml", "vendor/log/Jenkinsfile"}, s.files(s.require(succeeded, s.ended(0)).Work.Branch))
}

func TestCheck_ATurnWithoutAChangeKeepsTheDescription(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.agent(s.repo.Clone(t), "--check", `sh "$SITE/check"`)
	requireFirstText := func(pull forgetest.Pull) {
		for _, text := range []string{pull.Body, s.repo.Git(t, "log", "-1", pull.Head)} {
			require.Contains(t, text, "All tests pass.")
			require.NotContains(t, text, "really")
		}
	}
	s.write("check", `! rm "$SITE/flaky"`)
	run := s.round(succeeded, `echo x > a; touch "$SITE/flaky"`)
	require.NotContains(t, run.FullText(), "really")
	requireFirstText(s.repo.Pulls()[0])
	require.Contains(t, s.repo.Pulls()[0].Body, "It took two tries")

	s.newCard("A person asks")
	s.write("check", `if rm "$SITE/slow"; then `+pause+"; fi")
	s.start("ship", `echo x > a; touch "$SITE/slow"`)
	s.whilePaused(func() { s.commentToRun("Do they pass?") })
	run = s.require(succeeded, s.ended(0))
	require.Contains(t, run.FullText(), "All tests pass.\n\nNow they really pass.", "the reply reaches the person")
	requireFirstText(s.repo.Pulls()[1])
}
