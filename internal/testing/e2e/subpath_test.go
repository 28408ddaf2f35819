package e2e_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	triggerd "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const screenshot = "\x89PNG\r\n\x1a\nscreenshot"

// The remote is an ssh URL, which does not show the sub-path. A local repository stands for it.
func TestAForgeUnderASubPath(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	gitea := giteatest.StandIn(t, time.Now).Below(t, "/git")
	gitea.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/api/v1/version", r.URL.Path == "/api/v1/user":
			fmt.Fprint(w, `{"version": "1.25.5", "login": "robot"}`)
		case strings.HasPrefix(r.URL.Path, "/attachments/"):
			fmt.Fprint(w, screenshot)
		default:
			return false
		}
		return true
	})
	repo := gitea.Repo(t)
	bare := forgetest.Start(t, forgetest.Other).Repo(t, repo.Name)
	clone := bare.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"; git config "url.$2.insteadOf" "$1"`, "git@127.0.0.1:"+repo.Name+".git", bare.Dir)
	example := manual.Example(t, "docs/reference/init.md", "https://example.com/git")
	flags := strings.NewReplacer("triggerd init ", "", "https://example.com/git", gitea.URL+"/").Replace(example)
	fromInitToTheMerge(t, repo, clone, strings.Fields(flags)...)
	require.Equal(t, "round\nround", bare.Git(t, "show", bare.Branches(t)[0]+":login.txt"))
}

// fromInitToTheMerge plays the workflow of init with a scripted agent: an issue with an image, a pull request, a
// review's round and the merge.
func fromInitToTheMerge(t *testing.T, repo *giteatest.Repo, clone string, initFlags ...string) {
	t.Helper()
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{{Steps: []acptest.Step{{Shell: "echo round >> login.txt"}, {Say: "Fixed."}}}}})
	server := chaos.Serve(t, nil, "server", "--data", filepath.Join(t.TempDir(), "triggerd.db"), "--public-url", "", "--github-every", "2s")
	admin := server.Printed(t, `(trg_[\w-]+)`)
	env := []string{
		"PATH=" + agent.Bin + ":" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "GIT_CONFIG_NOSYSTEM=1",
		"TRIGGERD_SERVER=http://" + server.Addr, "TRIGGERD_TOKEN=" + admin, "TRIGGERD_TENANT=home",
		"GITEA_TOKEN=" + repo.Token(t, giteatest.Robot, append([]string{"read:user"}, giteatest.Scopes...)...),
	}
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), chaos.Binary, args...)
		cmd.Dir = clone
		cmd.Env = env
		cmd.WaitDelay = wait.Deadline
		return cmd
	}
	run := func(args ...string) string {
		out, err := command(args...).CombinedOutput()
		require.NoError(t, err, "%v: %s", args, out)
		return string(out)
	}
	issue := repo.Open(t, giteatest.Owner, "Fix the login")
	image := issue.AttachContent(t, giteatest.Owner, "login.png", screenshot)
	issue.Edit(t, giteatest.Owner, giteatest.Object{"body": "![](/attachments/" + image.UUID + ")"})
	require.Contains(t, run(append([]string{"init"}, initFlags...)...), repo.Page()+"/issues")
	require.Contains(t, run("init", issue.URL), "Kept the connection")
	require.Contains(t, run("cards", "show", issue.URL), "Fix the login")

	forgetest.Shell(t, clone, `settings=$(grep -v ^sandbox "$1"); printf '%s\nsandbox: false\n' "$settings" > "$1"`, ".git/triggerd.yaml")
	runner := command("bots", "run")
	runner.Stdout = t.Output()
	runner.Stderr = runner.Stdout
	runner.Cancel = func() error { return runner.Process.Signal(os.Interrupt) }
	require.NoError(t, runner.Start())
	t.Cleanup(func() { _ = runner.Wait() })

	c, err := triggerd.New(triggerd.Params{URL: "http://" + server.Addr, Token: admin})
	require.NoError(t, err)
	defer c.Close()
	pull := &giteatest.Issue{Repo: repo, Number: issue.Number + 1, URL: fmt.Sprint(repo.Page(), "/pulls/", issue.Number+1)}
	await := func(column string, state tracker.PullState) {
		wait.Until(t, "the card in "+column, func() bool {
			var card api.Card
			_, err := c.Get(t.Context(), triggerd.Path("tenants", "home", "cards", issue.Name()), nil, &card)
			require.NoError(t, err)
			return card.Column == column && card.PullStates[pull.URL] == state
		})
	}
	issue.Label(t, giteatest.Owner, "status/Ready")
	require.Contains(t, agent.Await("session/prompt", 1)[0], "![]("+repo.URL+"/attachments/"+image.UUID+")")
	await("review", tracker.PullOpen)
	require.Equal(t, []string{"image/png " + base64.StdEncoding.EncodeToString([]byte(screenshot))}, agent.Texts("image"))

	pull.Review(t, giteatest.Owner, giteatest.RequestChanges, "Use the cache")
	require.Contains(t, agent.Await("session/prompt", 2)[1], "Use the cache")
	wait.Until(t, "the end of the review's round", func() bool {
		return slices.ContainsFunc(pull.Comments(t), func(text string) bool { return strings.Contains(text, "has finished") })
	})
	await("review", tracker.PullOpen)
	pull.Merge(t, giteatest.Owner)
	await("done", tracker.PullMerged)
	wait.Until(t, "the issue to be closed", func() bool { return issue.State(t).Closed })
	require.Len(t, agent.Prompts(), 2)
	follow := strings.NewReplacer("triggerd ", "", "'", "").Replace(manual.Example(t, "docs/agents.md", "runs logs"))
	require.Regexp(t, `(?s)Fixed\..*Pushed`, run(strings.Fields(follow)...))
}
