package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW23_AColleaguesPullRequestStartsNoAgent(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	t.Run("a new file", func(t *testing.T) { colleaguesPull(t, "") })
	t.Run("the file of 0.5.0", func(t *testing.T) {
		released, err := os.ReadFile("testdata/init-0.5.0.yaml")
		require.NoError(t, err)
		colleaguesPull(t, string(released))
	})
}

// colleaguesPull has a review, a failed check and a command on a person's pull request, and then starts its issue.
func colleaguesPull(t *testing.T, olderFile string) {
	t.Helper()
	t.Parallel()
	gitea := newGitea(t)
	repo := gitea.Repo(t)
	issue := repo.Open(t, giteatest.Writer, "Fix the login")
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{{Steps: []acptest.Step{{Say: "Nothing is left to do."}}}}})
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea))
	sh.clone(t, repo.Page()+".git")
	sh.pushAll(t, repo.Page()+".git")
	declined := 1
	if olderFile != "" {
		sh.call(t, exit.Done, "triggerd init --board hello && rm .git/triggerd.yaml")
		sh.write(t, "triggers.yaml", olderFile)
		sh.call(t, exit.Done, "triggerd apply -f triggers.yaml")
		declined = 3
	}
	out := sh.call(t, exit.Done, "triggerd init --board hello && triggerd apply -f triggers.yaml --check && rm .git/triggerd.yaml")
	require.Equal(t, olderFile != "", strings.Contains(out, "`when: event.notice.from_run`"), out)
	over := filepath.Join(t.TempDir(), "over")
	_, finish := sh.start(t, "PATH="+agent.Bin+":$PATH triggerd bots run --bot agent --agent claude --pull-request --sandbox=false &\n"+
		"until [ -e "+output.ShellWord(over)+" ]; do sleep 0.1; done")
	defer func() {
		require.NoError(t, os.WriteFile(over, nil, 0o600))
		finish()
	}()
	awaitComment := func(on *giteatest.Issue, text string) {
		t.Helper()
		require.Eventually(t, func() bool { return strings.Contains(strings.Join(on.Comments(t), ""), text) }, wait, 50*time.Millisecond, text)
	}

	issue.Label(t, giteatest.Writer, "status/Review")
	inReview := expect("triggerd cards ls --board hello --column Review", "Fix the login")
	sh.run(t, inReview)
	pull := repo.OpenPull(t, giteatest.Writer, "My own fix", "Fixes #1")
	pull.Status(t, "lint", "failure")
	pull.Review(t, giteatest.Owner, giteatest.RequestChanges, "Rename the helper.")
	const events = "triggerd events ls -o json"
	sh.run(t, expect(events, "pull_request.checks_failed")+expect(events, "pull_request.changes_requested"))
	pull.Comment(t, giteatest.Owner, "/fix the lint")
	awaitComment(pull, trigger.OtherPullText)
	sh.run(t, expect("echo declined $(triggerd launches ls -o json | grep -o '\"other_pull_request\"' | wc -l)", fmt.Sprint("declined ", declined)))
	require.Empty(t, agent.Prompts())
	require.NotContains(t, sh.call(t, exit.Done, "triggerd launches ls -o json"), `"then"`, "no action moves or labels the card")
	sh.run(t, inReview)

	issue.Label(t, giteatest.Owner, "status/Ready")
	prompt := agent.Await("session/prompt", 1)[0]
	require.Contains(t, prompt, "which is not your branch: "+pull.URL)
	require.NotContains(t, prompt, "Pull request: ")
	require.NotContains(t, prompt, "Rename the helper.")
	awaitComment(issue, "Somebody else already has an open pull request for this issue ("+pull.URL+")")
}
