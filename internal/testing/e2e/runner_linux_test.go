package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
)

const runnerConfig = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: ready}, {id: confined}, {id: done, terminal: true}]}]
    bots: [{name: agent, kind: pull}, {name: confined, kind: pull}]
    subscriptions:
      - {name: ship, bot: agent, max_per_minute: 0, on: {board: work, to: ready}, then: {succeeded: {move: done}}}
      - {name: confine, bot: confined, max_per_minute: 0, on: {board: work, to: confined}, then: {succeeded: {move: done}}}
`

// runnerRepositories creates an origin with 500 files, a clone for each runner, and one to compare with.
const runnerRepositories = `git config --global user.name agent
git config --global user.email agent@example.com
git init -q --bare --initial-branch main origin.git
git init -q --initial-branch main first
(cd first && for n in $(seq 500); do seq $n >file-$n; done && git add . && git commit -qm Start && git push -q ../origin.git main)
git clone -q origin.git agent
git clone -q origin.git confined
git clone -q origin.git plain
`

// runnerBench is a server, and a runner whose agent writes one file.
type runnerBench struct {
	*grownServer
	agent  *acptest.Agent
	runner *exec.Cmd
	output bytes.Buffer
	// bot is also the name of its clone. A card in the column launches it.
	bot, column string
}

// BenchmarkRunner measures what `bots run --agent --pull-request` adds between a card's move and the agent's first
// prompt, and what the runner holds after each 50 of 200 runs, in turns with and without --sandbox.
// Run it with -benchtime 1x.
func BenchmarkRunner(b *testing.B) {
	const runs, early = 200, 20
	r := &runnerBench{grownServer: &grownServer{b: b, dir: b.TempDir()}, bot: "agent", column: "ready"}
	r.agent = acptest.Does(b, acptest.Step{Write: "login.txt", Text: "fixed\n"}, acptest.Step{Say: strings.Repeat("It works. ", 1000)})
	require.NoError(b, os.WriteFile(filepath.Join(r.dir, "triggers.yaml"), []byte(runnerConfig), 0o600))
	r.start("--apply", "triggers.yaml")
	b.Cleanup(r.stop)
	r.run(".", "sh", "-ec", runnerRepositories)

	// Only a runner that quits shows its goroutines, so a first one does fewer runs.
	r.startRunner("--sandbox=false")
	for range early {
		r.withRunner()
	}
	goroutines := r.quitRunner()

	r.startRunner("--sandbox=false")
	r.withRunner() // waits for the runner's own start
	confined := &runnerBench{grownServer: r.grownServer, bot: "confined", column: "confined", agent: r.agent.In(r.dir + "/confined.worktrees/.home/confined")}
	confined.startRunner("--sandbox-read", r.agent.Bin)
	confined.withRunner()
	var with, without, added, bySandbox []time.Duration
	fmt.Fprintf(os.Stdout, "\n%5s %12s %12s %25s\n", "runs", "memory, MiB", "descriptors", "both with --sandbox")
	for n := 1; n <= runs; n++ {
		runner, plain := r.withRunner(), r.withoutRunner()
		with = append(with, runner)
		without = append(without, plain)
		added = append(added, runner-plain)
		bySandbox = append(bySandbox, confined.withRunner()-runner)
		if n == early || n%50 == 0 {
			memory, descriptors := r.held()
			fmt.Fprintf(os.Stdout, "%5d %12.1f %12d", n, memory, descriptors)
			memory, descriptors = confined.held()
			fmt.Fprintf(os.Stdout, " %12.1f %12d\n", memory, descriptors)
		}
	}
	fmt.Fprintf(os.Stdout, "goroutines: %d after %d runs, %d after %d, and %d with --sandbox\n", goroutines, early, r.quitRunner(), runs, confined.quitRunner())

	row := func(name string, times []time.Duration) {
		slices.Sort(times)
		fmt.Fprintf(os.Stdout, "%-32s %6d %6d %6d\n", name, times[runs/2].Milliseconds(), times[runs*95/100].Milliseconds(), times[runs-1].Milliseconds())
	}
	fmt.Fprintf(os.Stdout, "\n%-32s %6s %6s %6s\n", "to the first prompt, ms", "median", "p95", "max")
	row("from the card's move", with)
	row("git and the agent's start alone", without)
	row("added", added)
	row("added by --sandbox", bySandbox)
}

func (r *runnerBench) command(dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.b.Context(), args[0], args[1:]...)
	cmd.Dir = filepath.Join(r.dir, dir)
	cmd.Env = []string{"HOME=" + r.dir, "PATH=" + os.Getenv("PATH")}
	return cmd
}

func (r *runnerBench) run(dir string, args ...string) {
	out, err := r.command(dir, args...).CombinedOutput()
	require.NoError(r.b, err, "%s", out)
}

func (r *runnerBench) startRunner(flags ...string) {
	r.output.Reset()
	r.runner = r.command(r.bot, chaos.Binary, "bots", "run", "--bot", r.bot, "--agent", r.agent.Command, "--pull-request")
	r.runner.Args = append(r.runner.Args, flags...)
	r.runner.Stderr = &r.output
	require.NoError(r.b, r.runner.Start())
}

// quitRunner ends the runner once it is idle, and returns how many goroutines it had besides the runtime's.
func (r *runnerBench) quitRunner() int {
	require.Eventually(r.b, func() bool {
		worktrees, err := filepath.Glob(filepath.Join(r.dir, r.bot, ".git", "worktrees", "*"))
		return err == nil && len(worktrees) == 0
	}, time.Minute, 100*time.Millisecond, "the worktrees of finished cards stay")
	require.NoError(r.b, r.runner.Process.Signal(syscall.SIGQUIT))
	_ = r.runner.Wait()
	count := func(pattern string) int { return len(regexp.MustCompile(pattern).FindAll(r.output.Bytes(), -1)) }
	return count(`(?m)^created by `) - count(`(?m)^created by runtime\.`)
}

// held returns the runner's private memory in MiB and its open descriptors, as the medians of ten samples.
func (r *runnerBench) held() (memory float64, descriptors int) {
	proc := fmt.Sprint("/proc/", r.runner.Process.Pid)
	var memories []float64
	var counts []int
	for range 10 {
		time.Sleep(200 * time.Millisecond)
		open, err := os.ReadDir(proc + "/fd")
		require.NoError(r.b, err)
		counts = append(counts, len(open))
		memories = append(memories, r.number(proc+"/status", `RssAnon:\s+(\d+)`)/1024)
	}
	slices.Sort(memories)
	slices.Sort(counts)
	return memories[5], counts[5]
}

// untilPrompt returns the time from the start of a function to the prompt that the agent receives meanwhile.
func (r *runnerBench) untilPrompt(do func()) time.Duration {
	start := time.Now()
	do()
	events := r.agent.Events()
	i := slices.IndexFunc(events, func(e acptest.Event) bool { return e.Kind == "session/prompt" && e.At.After(start) })
	require.GreaterOrEqual(r.b, i, 0, "the agent got no prompt")
	return events[i].At.Sub(start)
}

// withRunner moves a new card to the runner's column, and waits until its run has moved it to done.
func (r *runnerBench) withRunner() time.Duration {
	card := r.create("todo")
	return r.untilPrompt(func() {
		r.call(card+"/move", `{"column":"`+r.column+`"}`)
		require.Eventually(r.b, func() bool {
			var now struct{ Column string }
			return json.Unmarshal(r.call(card, ""), &now) == nil && now.Column == "done"
		}, time.Minute, 100*time.Millisecond, "the run did not succeed")
	})
}

// withoutRunner does only what no runner can avoid: it fetches, adds a worktree, and starts the agent there.
func (r *runnerBench) withoutRunner() time.Duration {
	defer r.run("plain", "git", "worktree", "remove", "--force", "../plain.worktree")
	return r.untilPrompt(func() {
		r.run("plain", "git", "fetch", "-q", "origin")
		r.run("plain", "git", "worktree", "add", "-q", "-B", "card", "../plain.worktree", "origin/main")
		agent := r.command("plain.worktree", r.agent.Command)
		in, err := agent.StdinPipe()
		require.NoError(r.b, err)
		out, err := agent.StdoutPipe()
		require.NoError(r.b, err)
		require.NoError(r.b, agent.Start())
		responses := json.NewDecoder(out)
		for _, request := range []string{
			`"method":"initialize","params":{"protocolVersion":1}`,
			fmt.Sprintf(`"method":"session/new","params":{"cwd":%q}`, agent.Dir),
			`"method":"session/prompt","params":{"prompt":[{"type":"text","text":"Fix the login"}]}`,
		} {
			fmt.Fprintf(in, `{"jsonrpc":"2.0","id":1,%s}`+"\n", request)
			require.NoError(r.b, responses.Decode(new(json.RawMessage)))
		}
		require.NoError(r.b, in.Close())
		require.NoError(r.b, agent.Wait())
	})
}
