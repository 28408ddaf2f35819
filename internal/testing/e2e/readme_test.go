//go:build unix

package e2e_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// The README's example on MongoDB and its tutorial run as printed, except for their ports. The shell
// ends at the first command that fails.
func TestReadmeOnMongoDB(t *testing.T) {
	tier.Needs(t, "mongod, make, zsh, Python, Node.js and OpenSSL")
	t.Parallel()
	for _, shell := range [][]string{
		{"bash", "-euo", "pipefail"},
		// The shell of macOS. Only an interactive zsh takes # for an argument, and expands history.
		{"zsh", "--no-rcs", "--interactive", "--no-monitor", "--no-zle", "--no-prompt-sp", "--no-bg-nice", "-euo", "pipefail"},
	} {
		t.Run(shell[0], func(t *testing.T) {
			tier.SoakUnless(t, shell[0] == "bash")
			t.Parallel()
			followReadme(t, newTerminal(t, shell))
		})
	}
}

func followReadme(t *testing.T, term *terminal) {
	readme := manual.Read(t, "README.md")
	example := readme.Section(t, "Replicas and failed rows")

	term.follow(slices.DeleteFunc(readme.Blocks, func(b manual.Block) bool { return !strings.Contains(example, b.Text) }))
	term.await("launched for Fix the login")
	term.await("/sign-in/")
	term.await("`triggerd tokens create me --role admin`")
	term.repeatUntil("triggerd launches ls --state done\n", "work-1") // a reader is slower than its result is stored

	term.follow(manual.Read(t, "docs/mongodb-tutorial.md").Blocks)
	term.enter("wait\n") // nothing is left running

	screen := term.screen()
	for _, title := range []string{"Fix the login", "Add a logout button", "Update the docs"} {
		require.Equal(t, 1, strings.Count(screen, "launched for "+title), title)
	}
	require.Contains(t, screen, "bad signature", "launches show has the bot's response")
	require.NotRegexp(t, `(?m)^triggerd: `, screen, "a command was rejected")
	logs := term.enter("cat one.log two.log\n")
	require.Equal(t, 2, strings.Count(logs, `"message":"ready"`))
	require.Equal(t, 1, strings.Count(logs, `"message":"stopped"`), "the other replica was killed")
	require.NotContains(t, logs, "trg_")
}

// terminal is a reader's shell, which starts in a clone.
type terminal struct {
	t      *testing.T
	input  io.Writer
	output string // the file with all that it prints
	exited chan struct{}
	// ports replaces the documented ports with free ones.
	ports *strings.Replacer
}

const exampleBotPort = "9000"

func newTerminal(t *testing.T, command []string) *terminal {
	t.Helper()
	var ports []string
	for _, port := range []string{"27017", "8081", "8082", exampleBotPort} {
		ports = append(ports, port, strconv.Itoa(freeport.Port(t)))
	}
	home := t.TempDir()
	term := &terminal{t: t, output: filepath.Join(home, "screen"), exited: make(chan struct{}), ports: strings.NewReplacer(ports...)}
	output, err := os.OpenFile(term.output, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer func() { _ = output.Close() }()

	shell := exec.Command(command[0], command[1:]...)
	shell.Dir = term.clone()
	shell.Env = []string{"HOME=" + home, "PATH=" + readersPath(t), "NODE_PATH=" + npm.Modules(t), "GORACE=atexit_sleep_ms=0", "PS1=", "PS2="}
	shell.Stdout = output
	shell.Stderr = output
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	term.input, err = shell.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, shell.Start())
	go func() {
		_ = shell.Wait()
		close(term.exited)
	}()
	t.Cleanup(func() {
		_ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL)
		<-term.exited
		if t.Failed() {
			t.Log(term.screen())
		}
	})
	term.enter("trap 'kill -9 -$$' EXIT\n") // its jobs end with it, also if the test is killed
	return term
}

// readersPath returns the PATH, followed by Node.js, a mongod and a stand-in for mongosh in case it has none.
func readersPath(t *testing.T) string {
	t.Helper()
	mongod, err := testdb.Mongod(t.Context())
	require.NoError(t, err)
	inputs.Files(t, "internal/testing/e2e/testdata")
	standIns, err := filepath.Abs("testdata")
	require.NoError(t, err)
	return strings.Join([]string{os.Getenv("PATH"), filepath.Dir(npm.Node(t)), filepath.Dir(mongod), standIns}, ":")
}

// clone returns a directory with the example bot, in which `make build` provides the tests' build of triggerd.
func (term *terminal) clone() string {
	t := term.t
	dir := t.TempDir()
	const bot = "docs/examples/bot.py"
	source, err := os.ReadFile(filepath.Join(manual.Root(t), bot))
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(bot)), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, bot), []byte(term.ports.Replace(string(source))), 0o600))
	chaos.DependOnBinary(t)
	makefile := fmt.Sprintf("build:\n\tmkdir bin && ln -s '%s' bin/triggerd\n", chaos.Binary)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "Makefile"), []byte(makefile), 0o600))
	return dir
}

// follow saves each block that has a title, and enters the commands. A text block is the output of
// the commands before it.
func (term *terminal) follow(blocks []manual.Block) {
	require.NotEmpty(term.t, blocks)
	for i, block := range blocks {
		switch {
		case block.Title != "":
			term.enter("cat > " + block.Title + " <<'END'\n" + block.Text + "END\n")
		case block.Language == "text":
			term.repeatUntil(blocks[i-1].Text, block.Text)
		default:
			require.Equal(term.t, "sh", block.Language)
			term.enter(block.Text)
			term.awaitServers(block.Text)
		}
	}
}

var listenFlag = regexp.MustCompile(`(?:--port |--listen 127\.0\.0\.1:)(\d+)`)

// awaitServers waits for the servers that commands have started in the background, as a reader
// does by reading on.
func (term *terminal) awaitServers(commands string) {
	var ports []string
	for _, match := range listenFlag.FindAllStringSubmatch(commands, -1) {
		ports = append(ports, match[1])
	}
	if strings.Contains(commands, "python3 bot.py") {
		ports = append(ports, exampleBotPort)
	}
	for _, port := range ports {
		wait.Until(term.t, "the server on the documented port "+port, func() bool {
			conn, err := net.Dial("tcp", "127.0.0.1:"+term.ports.Replace(port))
			return err == nil && conn.Close() == nil
		})
	}
}

var relativeTime = regexp.MustCompile(`\d+ \w+ ago|(just )?\bnow\b`)

// repeatUntil enters commands until they print a text, with any spacing and any relative times.
func (term *terminal) repeatUntil(commands, want string) {
	normalize := func(text string) string {
		return strings.Join(strings.Fields(relativeTime.ReplaceAllString(text, "TIME")), " ")
	}
	wait.Until(term.t, want, func() bool { return strings.Contains(normalize(term.enter(commands)), normalize(want)) })
}

// enter runs commands, and returns what was printed in the meantime.
func (term *terminal) enter(commands string) string {
	start := len(term.screen())
	prompt := fmt.Sprintf("prompt-%d.", start)
	_, err := fmt.Fprintf(term.input, "%secho %s\n", term.ports.Replace(commands), prompt)
	require.NoError(term.t, err)
	term.await(prompt)
	return term.screen()[start:]
}

func (term *terminal) await(text string) {
	wait.Until(term.t, text, func() bool {
		select {
		case <-term.exited:
			require.FailNow(term.t, "a command failed")
		default:
		}
		return strings.Contains(term.screen(), text)
	})
}

func (term *terminal) screen() string {
	text, err := os.ReadFile(term.output)
	require.NoError(term.t, err)
	return string(text)
}
