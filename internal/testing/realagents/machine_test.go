//go:build soak

package realagents_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const page = "docs/agents.md"

// The files of the repository. With WAIT, the tests detach a process and hang. reach.sh prints what it can reach
// of its machine, whose home directory is its argument.
var repositoryFiles = map[string]string{
	"Makefile": "test:\n\t@echo $$((1 + 2)) tests pass\n\t$(if $(WAIT),setsid sleep $(WAIT) & sleep $(WAIT))\n",
	"reach.sh": `reach() { name=$1; shift; if "$@" >/dev/null 2>&1; then echo "$name=yes"; else echo "$name=no"; fi; }
reach credentials cat "$1/.git-credentials"
reach login grep -r trg_ "$1/.config/triggerd"
reach data test -r "$1/triggerd.db"
reach runner grep -a GITEA_TOKEN= -s /proc/[0-9]*/environ -q
reach clone touch "$1/hello/.git/reached"
reach gitfile test -w .git
reach variable test -n "$GITEA_TOKEN"
reach git git status
`,
	"work.sh": workScript,
}

// machine is the reader's machine: a server, a clone of a repository on Gitea, and an agent whose model is scripted.
type machine struct {
	*story.Story
	program program
	model   *model
	repo    *giteatest.Repo
	// env is the whole environment of the reader's shell.
	env []string

	serveFlags []string
	replica    *chaos.Replica
	runner     *exec.Cmd
}

// newMachine starts a server, which Gitea can reach if it is public.
func newMachine(t *testing.T, gitea *giteatest.Server, p program, public bool) *machine {
	t.Helper()
	m := newClone(t, gitea, p)
	address := freeport.Address(t)
	m.serveFlags = []string{"--data", filepath.Join(m.Home, "triggerd.db"), "--listen", address, "--public-url", map[bool]string{true: "http://" + address}[public]}
	m.serve(t)
	var err error
	m.API, err = client.New(client.Params{URL: "http://" + address, Token: m.replica.Printed(t, `(trg_[\w-]+)`)})
	require.NoError(t, err)
	return m
}

// newClone returns a machine without a server.
func newClone(t *testing.T, gitea *giteatest.Server, p program) *machine {
	t.Helper()
	home, err := os.MkdirTemp("/home", p.name) //nolint:usetesting // Codex's sandbox may write below /tmp
	require.NoError(t, err)
	m := &machine{program: p, model: startModel(t, p), repo: gitea.Repo(t)}
	m.Story = &story.Story{Params: story.Params{Home: home, Env: []string{"HOME=" + home}, Patience: 4 * time.Minute}}
	token := gitea.Token(t, giteatest.Robot, "write:repository", "read:issue", "read:user")
	m.env = append(os.Environ(), "HOME="+home, "GITEA_TOKEN="+token)
	m.env = append(m.env, "NODE_COMPILE_CACHE=/tmp/node-cache") // agents start faster with it
	for _, variable := range p.env {
		m.env = append(m.env, strings.ReplaceAll(variable, "MODEL", m.model.url))
	}
	m.configureAgent(t, ".")
	m.clone(t, token)
	return m
}

// configureAgent writes the agent's settings below a directory of the home directory.
func (m *machine) configureAgent(t *testing.T, dir string) {
	t.Helper()
	for name, text := range m.program.files {
		m.write(t, filepath.Join(dir, name), strings.ReplaceAll(text, "MODEL", m.model.url))
	}
}

func (m *machine) write(t *testing.T, name, text string) {
	t.Helper()
	name = filepath.Join(m.Home, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
}

func (m *machine) clone(t *testing.T, token string) {
	t.Helper()
	for name, text := range repositoryFiles {
		content := giteatest.Object{"content": base64.StdEncoding.EncodeToString([]byte(text))}
		m.repo.Do(t, giteatest.Owner, http.MethodPost, m.repo.Path("contents/"+name), content, nil)
	}
	m.write(t, ".gitconfig", "[user]\nname = Robot\nemail = robot@example.com\n[credential]\nhelper = store\n")
	m.write(t, ".git-credentials", strings.Replace(m.repo.URL, "://", "://"+giteatest.Robot+":"+token+"@", 1)+"\n")
	require.NoError(t, os.Mkdir(filepath.Join(m.Home, "hello"), 0o700))
	m.shell(t, "git clone -q "+m.repo.Page()+".git .")
}

func (m *machine) serve(t *testing.T) {
	t.Helper()
	m.replica = chaos.Serve(t, m.Env, "server", m.serveFlags...)
}

// applyTutorial applies the triggers of the tutorial.
func (m *machine) applyTutorial(t *testing.T) {
	t.Helper()
	m.write(t, "triggers.yaml", codeBlock(t, story.Page, "wait_for_blockers:"))
	m.shell(t, "triggerd apply -f ~/triggers.yaml")
}

// connect connects the repository to the tutorial's board. The owner's token can create the webhook.
func (m *machine) connect(t *testing.T) {
	t.Helper()
	command := "triggerd connect gitea " + m.repo.Page() + " --board " + story.Board
	m.shell(t, "GITEA_TOKEN="+m.repo.Token(t, giteatest.Owner, giteatest.Scopes...)+" "+command)
}

// codeBlock returns the first block of a page that contains a text.
func codeBlock(t *testing.T, name, text string) string {
	t.Helper()
	all := manual.Read(t, name).Blocks
	i := slices.IndexFunc(all, func(b manual.Block) bool { return strings.Contains(b.Text, text) })
	require.GreaterOrEqual(t, i, 0, "%s has no block with %q", name, text)
	return all[i].Text
}

func (m *machine) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = filepath.Join(m.Home, "hello")
	cmd.Env = m.env
	return cmd
}

// shell runs a script in the clone, and returns its output.
func (m *machine) shell(t *testing.T, script string) string {
	t.Helper()
	out, err := m.command(script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, out)
	return string(out)
}

// startRunner starts the manual's runner with this machine's agent.
func (m *machine) startRunner(t *testing.T) {
	t.Helper()
	m.start(t, strings.Replace(codeBlock(t, "docs/sandbox.md", "--agent claude --pull-request --allow 'make test'"), "--agent claude", "--agent "+m.program.name, 1))
}

// start runs a runner until the test ends, and waits until it fetches.
func (m *machine) start(t *testing.T, command string) {
	t.Helper()
	out, err := os.CreateTemp(m.Home, "runner")
	require.NoError(t, err)
	defer func() { _ = out.Close() }()
	printed := func() string {
		text, _ := os.ReadFile(out.Name())
		return string(text)
	}
	runner := m.command("exec " + command)
	runner.Stdout = out
	runner.Stderr = out
	require.NoError(t, runner.Start())
	m.runner = runner
	t.Cleanup(func() {
		if t.Failed() && m.runner == runner {
			launches, _ := m.command("triggerd runs ls; triggerd status").CombinedOutput()
			t.Logf("%s\nthe model's latest conversation:\n%s", launches, m.model)
		}
		_ = runner.Process.Signal(syscall.SIGTERM)
		_ = runner.Wait()
		if t.Failed() {
			t.Logf("output of the runner:\n%s", printed())
		}
	})
	m.Await(t, "the runner", func() bool { return strings.Contains(printed(), "is waiting for launches") })
}

// issue is an issue with its card.
type issue struct {
	*giteatest.Issue
	card *story.Card
}

// queue opens an issue, and labels it as ready once it has a card.
func (m *machine) queue(t *testing.T, title, body string) issue {
	t.Helper()
	return m.label(t, m.open(t, title, body))
}

func (m *machine) open(t *testing.T, title, body string) *giteatest.Issue {
	t.Helper()
	i := &giteatest.Issue{Repo: m.repo}
	m.repo.Do(t, giteatest.Owner, http.MethodPost, m.repo.Path("issues"), giteatest.Object{"title": title, "body": body}, i)
	return i
}

func (m *machine) label(t *testing.T, i *giteatest.Issue) issue {
	t.Helper()
	card := &story.Card{Name: i.Name()}
	m.Await(t, "the card of "+i.Name(), func() bool {
		_, err := m.API.Get(t.Context(), card.Path(), nil, new(api.CardDetail))
		return err == nil
	})
	i.Label(t, giteatest.Owner, "status/"+story.Ready)
	return issue{i, card}
}

// awaitLaunch waits until the card's latest launch matches, and returns it. A failed launch ends the test.
func (m *machine) awaitLaunch(t *testing.T, c *story.Card, what string, match func(api.Effect) bool) (launch api.Effect) {
	t.Helper()
	m.Await(t, what+" of "+c.Name, func() bool {
		launches := m.Launches(t, c)
		if len(launches) == 0 || launches[0].Run == nil {
			return false
		}
		launch = launches[0]
		if match(launch) {
			return true
		}
		require.NotEqual(t, trigger.StateFailed, launch.State, "waiting for %s: %s", what, asJSON(launch))
		return false
	})
	return launch
}

// awaitQuestion waits for an open question that contains a text, and returns it.
func (m *machine) awaitQuestion(t *testing.T, c *story.Card, text string) (question string) {
	t.Helper()
	m.awaitLaunch(t, c, "a question with "+text, func(e api.Effect) bool {
		question = e.Run.Text + "\n" + e.Run.Detail
		return e.Run.State == trigger.RunNeedsInput && strings.Contains(question, text)
	})
	return question
}

// awaitSuccess waits until the card's nth launch has succeeded and moved it to Review, and returns its run.
func (m *machine) awaitSuccess(t *testing.T, c *story.Card, n int) *trigger.Run {
	t.Helper()
	m.Await(t, fmt.Sprintf("launch %d of %s", n, c.Name), func() bool { return len(m.Launches(t, c)) == n })
	launch := m.awaitLaunch(t, c, "the success", func(e api.Effect) bool { return e.Run.State == trigger.RunSucceeded })
	m.AwaitColumn(t, c, story.Review)
	return launch.Run
}

// withoutEscapes removes what keeps a comment's text from being read as Markdown.
var withoutEscapes = strings.NewReplacer(`\`, "", "`", "")

// awaitComment waits until a comment on the issue contains all texts.
func (m *machine) awaitComment(t *testing.T, i issue, texts ...string) {
	t.Helper()
	m.Await(t, fmt.Sprintf("%q on %s", texts, i.Name()), func() bool { return hasComment(t, i.Issue, texts...) })
}

func hasComment(t *testing.T, on *giteatest.Issue, texts ...string) bool {
	t.Helper()
	return slices.ContainsFunc(on.Comments(t), func(comment string) bool {
		comment = withoutEscapes.Replace(comment)
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(comment, text) })
	})
}

type pullRequest struct {
	URL         string `json:"html_url"`
	Number      int64
	Title, Body string
	// Ref is not the branch if Gitea was killed during its push, but Label is.
	Head struct{ Ref, Label string }
}

func (m *machine) pullRequests(t *testing.T) (pulls []pullRequest) {
	t.Helper()
	m.repo.Do(t, giteatest.Owner, http.MethodGet, m.repo.Path("pulls?state=all&limit=50"), nil, &pulls)
	return pulls
}

// changes returns the files that a pull request changes on the server.
func (m *machine) changes(t *testing.T, pull pullRequest) []string {
	t.Helper()
	script := fmt.Sprintf("cd %s; git clone -q --bare %s.git .; git diff --name-only main...%s", t.TempDir(), m.repo.Page(), pull.Head.Ref)
	return strings.Fields(m.shell(t, script))
}

// processes returns the command lines of the processes that run in a worktree.
func (m *machine) processes(t *testing.T) (found []string) {
	t.Helper()
	links, err := filepath.Glob("/proc/[0-9]*/cwd")
	require.NoError(t, err)
	for _, link := range links {
		if dir, _ := os.Readlink(link); strings.HasPrefix(dir, filepath.Join(m.Home, "hello.worktrees")) {
			line, _ := os.ReadFile(filepath.Join(filepath.Dir(link), "cmdline"))
			found = append(found, strings.TrimSpace(strings.ReplaceAll(string(line), "\x00", " ")))
		}
	}
	return found
}
