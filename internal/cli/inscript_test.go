//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// await repeats a command until its output contains the text, and returns that output.
func (s *scriptSite) await(text string, args ...string) (out string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		out = s.ok(s.t, args...)
		return strings.Contains(out, text)
	}, wait, 50*time.Millisecond, "%q in %v", text, args)
	return out
}

// newRepository returns a git repository with one commit.
func newRepository(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "repo")
	require.NoError(t, os.Mkdir(dir, 0o700))
	shellIn(t, dir, "git init -q; git config user.name t; git config user.email t@example.com; git commit -qm first --allow-empty")
	return dir
}

func shellIn(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Dir(dir)}
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func stopRunner(t *testing.T, runner *exec.Cmd) {
	t.Helper()
	require.NoError(t, runner.Process.Signal(syscall.SIGTERM))
	require.NoError(t, runner.Wait())
}

func TestScript_UsesOnlyItsRunsCredential(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t, "--may", "read,move,label,comment")
	s.ok(t, "boards", "edit", "work", "--column", "ready", "--column", "Review")
	s.ok(t, "cards", "create", "Other", "--board", "work", "--column", "review")
	s.card("Fix")
	// The runner itself uses a stored login, and there is a data file to fall back to.
	setup := "cd " + t.TempDir() + `; "$0" login ` + strings.Join(s.flags, " ") + "; touch triggerd.db; export MY_API_KEY=hunter2hunter2"
	runner, out := spawn(t, setup, "bots", "run", "--bot", "me", "--server", s.flags[1], "--exec", `
triggerd cards show "$LAUNCH_CARD" | grep title
triggerd cards move "$LAUNCH_CARD" --to Review
triggerd cards label "$LAUNCH_CARD" --add seen
triggerd cards comment "$LAUNCH_CARD" --body "key $MY_API_KEY"
for call in 'cards move work-1 --to ready' 'tokens ls' 'cards ls --data triggerd.db' 'cards ls --server http://127.0.0.1:1' logout; do
	said=$(triggerd $call 2>&1); echo "$call: $? $said"
done
TRIGGERD_TOKEN=$(cat `+s.flags[3]+`) triggerd cards ls | grep -c work-`)
	out.await(t, "work-2: done")
	stopRunner(t, runner)
	for _, want := range []string{
		`title:? +Fix`, `card work-2 is in review`, `has the labels: seen`,
		`cards move work-1 --to ready: 1 .*only its own card, work-2. While LAUNCH_REPORT_URL is set`,
		`tokens ls: 1 .*While LAUNCH_REPORT_URL is set, commands use only the run's credential`,
		`--data triggerd.db: 1 .*LAUNCH_REPORT_URL is set`, `127.0.0.1:1: 1 .*LAUNCH_REPORT_URL is set`, `logout: 1 `, `\n  2\n`,
	} {
		require.Regexp(t, want, out.String())
	}
	comments := s.ok(t, "cards", "comments", "work-2", "-o", "json")
	require.Contains(t, comments, `"kind": "bot"`)
	require.Contains(t, comments, `"key ***"`)
}

func TestScript_AsksAndWaitsThroughARestart(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data.db")
	serve := begin(t, "serve", "--data", data, "--listen", "127.0.0.1:0")
	s := scriptSiteOf(t, serve)
	s.card("Fix")
	// The runner sends the first line late, which withdraws the question for a moment.
	runner, out := spawn(t, "", s.runner(`echo '{"text":"one"}'; sleep 0.1; echo '{"state":"running","text":"two"}'; echo "got [$(triggerd runs ask 'Which branch?')]"`)...)
	s.await("needs input: Which branch?", "runs", "ls")
	serve.interrupt()
	serve.end(t)
	serve = begin(t, "serve", "--data", data, "--listen", strings.TrimPrefix(s.flags[1], "http://"))
	serve.err.await(t, `"ready"`)
	require.Eventually(t, func() bool {
		return command(t, append([]string{"runs", "answer", "1/ship", "main,\nplease"}, s.flags...)...).code == 0
	}, wait, 50*time.Millisecond)
	out.await(t, "work-1: done")
	require.Contains(t, out.String(), "  got [main,\n  please]\n")
	s.await("succeeded", "launches", "ls")
	stopRunner(t, runner)
	serve.interrupt()
	serve.end(t)

	r := command(t, "runs", "ask", "Which branch?")
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, "only inside a run")
}

func TestScript_AnAnswerStartsTheNextRunWithItsPrompt(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.ok(t, "cards", "create", "Fix", "--body", "It is $(broken).", "--board", "work", "--column", "ready")
	s.ok(t, "cards", "comment", "work-1", "--body", "Mind the cache.")
	prompt := filepath.Join(t.TempDir(), "prompt")
	bot := begin(t, s.runner(`
grep -q 'You asked' "$LAUNCH_PROMPT_FILE" && cp "$LAUNCH_PROMPT_FILE" `+prompt+` && exec echo "file $(find "$LAUNCH_PROMPT_FILE" -perm 600) 600."
echo '{"state":"needs_input","text":"Which branch?"}'; echo bye; echo warning >&2`)...)
	bot.err.await(t, "work-1: waits for an answer")
	require.Contains(t, s.await("needs input", "runs", "ls"), "Which branch?")
	s.await(`"exited": true`, "runs", "show", "1/ship", "-o", "json")
	s.ok(t, "runs", "answer", "1/ship", "main")
	s.await("succeeded", "launches", "ls")
	text, err := os.ReadFile(prompt)
	require.NoError(t, err)
	require.Equal(t, "# work-1: Fix\n\n> It is $(broken).\n\nComment by first:\n> Mind the cache.\n\nYou asked: Which branch?\nAnswer by first:\n> main\n", string(text))
	require.NoDirExists(t, filepath.Dir(find(t, bot.err.String(), `file (\S+) 600\.`)))
	bot.interrupt()
	bot.end(t)
}

func TestBotRun_Worktree(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t)
	board := filepath.Join(t.TempDir(), "board.yaml")
	require.NoError(t, os.WriteFile(board, []byte(`{name: work, columns: [{id: ready}, {id: done, terminal: true}]}`), 0o600))
	s.ok(t, "boards", "replace", "work", "-f", board)
	s.ok(t, "triggers", "create", "fix", "--bot", "me", "--board", "work", "--command", "fix")
	s.ok(t, "triggers", "create", "daily", "--bot", "me", "--schedule", "0 9 1 1 *")
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte(find(t, s.ok(t, "tokens", "create", "r", "--role", "bot", "--bot", "me"), `(trg_\S+)`)), 0o600))
	repo := newRepository(t)
	// The script is not committed, so the worktrees don't contain it.
	require.NoError(t, os.WriteFile(filepath.Join(repo, "agent.sh"), []byte(`#!/bin/sh
[ -n "$LAUNCH_CARD" ] || exit 0
[ "$LAUNCH_TITLE" != Busy ] || exec sleep 600
echo x >> rounds
[ "$LAUNCH_TITLE" = Dirty ] || { git add .; git commit -qm round; }
echo "$LAUNCH_CARD round $(grep -c x rounds), $(tail -1 "$LAUNCH_PROMPT_FILE")"`), 0o700))
	start := func() (*exec.Cmd, *capture) {
		return spawn(t, "cd "+repo, append(s.runner("./agent.sh"), "--worktree", "--token-file", token)...)
	}

	s.card("Clean")
	s.card("Dirty")
	s.ok(t, "triggers", "run", "daily")
	runner, out := start()
	for _, text := range []string{"work-1 round 1", "work-2 round 1", "daily: done"} {
		out.await(t, text)
	}
	clean, dirty := find(t, out.String(), `work-1: in (\S+)`), find(t, out.String(), `work-2: in (\S+)`)
	require.NoDirExists(t, find(t, out.String(), `daily: in (\S+)`))
	stopRunner(t, runner)

	s.ok(t, "cards", "comment", "work-1", "--body", "/fix the cache")
	runner, out = start()
	out.await(t, "work-1 round 2, Command: /fix the cache")
	out.await(t, "work-1: done")
	who := s.ok(t, "bots", "who", "me", "-o", "json")
	require.Equal(t, 1, strings.Count(who, `"keeps"`), "one instance, with the same name")
	require.Contains(t, who, find(t, s.ok(t, "cards", "show", "work-2", "-o", "json"), `"id": "([^"]+)"`))
	stopRunner(t, runner)

	s.ok(t, "cards", "move", "work-1", "work-2", "--to", "done")
	s.card("Next") // so that the first fetch returns immediately
	runner, out = start()
	out.await(t, "Removed the worktree "+clean)
	out.await(t, "uncommitted changes, such as rounds")
	require.NoDirExists(t, clean)
	require.FileExists(t, filepath.Join(dirty, "rounds"))
	s.ok(t, "cards", "move", "work-1", "--to", "ready")
	out.await(t, "work-1 round 3")
	require.DirExists(t, find(t, out.String(), `work-3: in (\S+)`))

	// A runner without a free slot still renews its cards, and leaves the worktree of its run.
	s.card("Busy")
	out.await(t, "work-4: in ")
	s.ok(t, "cards", "move", "work-4", "--to", "done")
	s.ok(t, "cards", "delete", "work-3")
	out.await(t, "Removed the worktree "+find(t, out.String(), `work-3: in (\S+)`))
	require.DirExists(t, find(t, out.String(), `work-4: in (\S+)`))
	stopRunner(t, runner)
	require.NotContains(t, shellIn(t, repo, "git branch"), "daily")
}
