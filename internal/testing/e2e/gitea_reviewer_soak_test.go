//go:build soak

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// reviewed is a clone after `triggerd init`. Each bot's runner executes the script of its name.
type reviewed struct {
	story.Story
	t           *testing.T
	issue, pull *giteatest.Issue
}

func newReviewed(t *testing.T, gitea *giteatest.Server, webhooks bool) *reviewed {
	t.Helper()
	repo := gitea.Repo(t)
	home := t.TempDir()
	r := &reviewed{t: t, issue: repo.Open(t, giteatest.Owner, "Client hangs when the server does not answer")}
	r.pull = &giteatest.Issue{Repo: repo, Number: 2, URL: repo.Page() + "/pulls/2"}
	r.Params = story.Params{Home: home, Env: []string{"HOME=" + home}, Patience: wait.Deadline}
	address := freeport.Address(t)
	token := gitea.Token(t, giteatest.Robot, "write:issue", "write:repository", "read:organization", "read:user")
	flags := []string{"--public-url=", "--github-every=3s"}
	connects := token
	if webhooks { // only an owner can create one
		flags = []string{"--public-url=http://" + address}
		connects = gitea.Token(t, giteatest.Owner, giteatest.Scopes...)
	}
	chaos.Serve(t, r.Env, "server", append(flags, "--data", filepath.Join(home, "triggerd.db"), "--listen", address)...)
	r.Env = append(r.Env, "GITEA_TOKEN="+token, "PATH="+filepath.Dir(chaos.Binary)+":"+os.Getenv("PATH"))
	r.write(".gitconfig", "[user]\nname = Robot\nemail = robot@example.com\n[credential]\nhelper = store\n")
	r.write(".git-credentials", strings.Replace(repo.URL, "://", "://"+giteatest.Robot+":"+token+"@", 1)+"\n")
	require.NoError(t, os.Mkdir(filepath.Join(home, "hello"), 0o700))
	r.shell("git clone -q " + repo.Page() + ".git .; GITEA_TOKEN=" + connects + " triggerd init --board hello")
	r.startRunner("agent", "--pull-request")
	return r
}

func (r *reviewed) write(name, text string) {
	require.NoError(r.t, os.WriteFile(filepath.Join(r.Home, name), []byte(text), 0o600))
}

func (r *reviewed) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = filepath.Join(r.Home, "hello")
	cmd.Env = r.Env
	return cmd
}

func (r *reviewed) shell(script string) string {
	out, err := r.command(script).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
	return string(out)
}

func (r *reviewed) startRunner(bot, flag string) {
	r.start("exec triggerd bots run --bot " + bot + " " + flag + " --exec 'sh -e ~/" + bot + "'")
}

// start runs a runner's command until the test ends.
func (r *reviewed) start(command string) {
	var out strings.Builder
	runner := r.command(command)
	runner.Stdout = &out
	runner.Stderr = &out
	require.NoError(r.t, runner.Start())
	r.t.Cleanup(func() {
		_ = runner.Process.Signal(syscall.SIGTERM)
		_ = runner.Wait()
		if r.t.Failed() {
			r.t.Log(out.String(), r.shell("triggerd launches ls"))
		}
	})
}

// willChange sets the agent's next change, after some commands.
func (r *reviewed) willChange(result string, commands ...string) {
	r.write("agent", strings.Join(append(commands, `echo "`+result+`" >> client.txt`, `printf '{"text": "%s"}\n' "`+result+`"`), "\n"))
}

// shows waits for a comment with all texts.
func (r *reviewed) shows(on *giteatest.Issue, texts ...string) {
	r.t.Helper()
	r.Await(r.t, strings.Join(texts, " … "), func() bool {
		return slices.ContainsFunc(on.Comments(r.t), func(comment string) bool {
			return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(comment, text) })
		})
	})
}

func (r *reviewed) hasLabels(labels ...string) {
	r.t.Helper()
	r.Await(r.t, "the labels "+strings.Join(labels, ", "), func() bool { return slices.Equal(r.issue.State(r.t).Labels, labels) })
}

// TestSoakGiteaReviewer checks that the pull request alone tells what started each round, what that changed, and why
// nothing runs now.
func TestSoakGiteaReviewer(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for name, webhooks := range map[string]bool{"polling": false, "webhooks": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newReviewed(t, gitea, webhooks)
			r.Run(t, "triggers", "edit", "revise", "--rounds", "1")
			r.willChange("Add a timeout")
			r.issue.Label(t, giteatest.Owner, "status/Ready")
			r.shows(r.issue, "has finished", "[pull request](<"+r.pull.URL+">)")
			r.hasLabels("status/Review")

			r.willChange("Set the timeout to $answer", "answer=$(triggerd runs ask 'Which timeout does the test expect?')")
			r.pull.Status(t, "tests", "failure")
			r.shows(r.pull, "needs input", "Which timeout")
			r.pull.Comment(t, giteatest.Writer, "30 seconds")
			r.shows(r.pull, "has finished: Set the timeout to 30 seconds", "In response to [failed checks]", "(tests)")
			require.NotContains(t, strings.Join(r.pull.Comments(t), ""), "needs input")

			r.willChange("Rename the constant")
			r.pull.Review(t, giteatest.Writer, giteatest.RequestChanges, "Please rename the constant.")
			r.shows(r.pull, "has finished: Rename the constant", "In response to [changes requested by writer]")
			r.pull.Status(t, "lint", "failure")
			r.shows(r.pull, "used up its rounds", "/triggerd approve", "(lint)")
			r.pull.Comment(t, giteatest.Writer, "/triggerd why")
			r.shows(r.pull, "used up its rounds", "Failed checks: lint.")
			r.hasLabels("status/Review")

			_, head := r.pull.Head(t)
			r.willChange("Rewrite it", "sleep 600")
			r.pull.Comment(t, giteatest.Writer, "This leads nowhere.\n\n/fix rewrite it")
			r.hasLabels("status/In progress")
			r.issue.Unlabel(t, giteatest.Writer, "status/In progress")
			r.shows(r.pull, "was stopped because writer moved the card to Backlog", "In response to [a comment by writer]")
			r.pull.Comment(t, giteatest.Writer, "/triggerd why")
			r.shows(r.pull, "is running nothing", "Failed checks: lint. Next step: comment `/fix`", "**fix** has fired, and **agent** was stopped")
			_, now := r.pull.Head(t)
			require.Equal(t, head, now)
			require.Len(t, r.issue.Comments(t), 1)

			r.issue.Label(t, giteatest.Writer, "status/Review")
			r.pull.Merge(t, giteatest.Owner)
			r.hasLabels()
			require.True(t, r.issue.State(t).Closed)
		})
	}
	t.Run("second agent", func(t *testing.T) {
		t.Parallel()
		r := newReviewed(t, gitea, true)
		blocks := manual.Read(t, "docs/agents.md").Blocks
		r.write("reviewer.yaml", blocks[slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Title == "reviewer.yaml" })].Text)
		r.shell("triggerd apply -f ~/reviewer.yaml")
		r.write("reviewer", `echo '{"no_change": true}' > "$LAUNCH_CHANGE_FILE"
if grep -q 'Only write a plan' "$LAUNCH_PROMPT_FILE"; then text='Use a deadline.'
elif grep -q tested client.txt; then text=APPROVED; else text='CHANGES: test it'; fi
printf '{"text": "%s"}\n' "$text"`)
		r.willChange("Add a $how deadline", `grep -q 'Use a deadline' "$LAUNCH_PROMPT_FILE"`, `if grep -q 'test it' "$LAUNCH_PROMPT_FILE"; then how=tested; fi`)
		r.startRunner("reviewer", "--pull-request") // so that a script sees the card's branch, as an agent does
		r.issue.Comment(t, giteatest.Writer, "/plan")
		r.shows(r.issue, "has finished", "Use a deadline.")
		r.issue.Label(t, giteatest.Writer, "status/Ready")
		r.shows(r.issue, "**agent** has finished")
		r.shows(r.pull, "CHANGES: test it", "In response to the run of **agent**")
		r.shows(r.pull, "Add a tested deadline", "In response to the run of **reviewer**")
		r.shows(r.pull, "APPROVED")
		r.hasLabels("status/Review")
	})
}
