//go:build unix

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// agentSite has a runner with a scripted agent, in a clone of a forge's repository. The label "agent" and the
// command /fix launch it.
type agentSite struct {
	*scriptSite
	agent *acptest.Agent
	repo  *forgetest.Repo
	out   *capture
}

func newAgentSite(t *testing.T, script acptest.Script, flags ...string) *agentSite {
	t.Helper()
	tier.Slow(t)
	s := &agentSite{scriptSite: newScriptSite(t), agent: acptest.New(t, script), repo: forgetest.Start(t, forgetest.Gitea).Repo(t, "octo/hello")}
	s.ok(t, "boards", "edit", "work", "--column", "ready", "--column", "todo")
	s.ok(t, "triggers", "create", "label", "--bot", "me", "--board", "work", "--label", "agent")
	s.ok(t, "triggers", "create", "fix", "--bot", "me", "--board", "work", "--command", "fix")
	s.ok(t, "cards", "create", "Fix the login", "--body", "The button does nothing.", "--board", "work", "--column", "todo")
	name := string(script.Dialect)
	if name == "" {
		name = s.agent.Command
	}
	setup := fmt.Sprintf("cd '%s'; export PATH=%s:$PATH TRIGGERD_FORGE_TOKEN=%s", s.repo.Clone(t), s.agent.Bin, forgetest.Token)
	args := append([]string{"bots", "run", "--bot", "me", "--agent", name, "--pull-request", "--sandbox=false"}, flags...)
	runner, out := spawn(t, setup, append(args, s.flags...)...)
	s.out = out
	t.Cleanup(func() {
		stopRunner(t, runner)
		if t.Failed() {
			t.Log(out)
		}
	})
	s.ok(t, "cards", "label", "work-1", "--add", "agent")
	return s
}

func (s *agentSite) comment(text string) { s.ok(s.t, "cards", "comment", "work-1", "--body", text) }

// awaitRun waits until the latest launch of a trigger has a run in a state, whose text contains another.
func (s *agentSite) awaitRun(name string, state trigger.RunState, text string) (run trigger.Run, id string) {
	s.t.Helper()
	var last string
	for deadline := time.Now().Add(wait); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		var page struct {
			Items []struct {
				ID  string
				Run trigger.Run
			}
		}
		last = s.ok(s.t, "launches", "ls", "--trigger", name, "-o", "json")
		require.NoError(s.t, json.Unmarshal([]byte(last), &page))
		if len(page.Items) > 0 && page.Items[0].Run.State == state && strings.Contains(page.Items[0].Run.Text, text) {
			id = page.Items[0].ID
			require.NoError(s.t, json.Unmarshal([]byte(s.ok(s.t, "runs", "show", id, "-o", "json")), &struct{ Run *trigger.Run }{&run}))
			return run, id
		}
	}
	require.Failf(s.t, "waited in vain", "for a run that is %s with %q in:\n%s", state, text, last)
	return run, id
}

// answer answers the question that contains a text, and returns it.
func (s *agentSite) answer(name, text, answer string) string {
	s.t.Helper()
	run, id := s.awaitRun(name, trigger.RunNeedsInput, text)
	s.ok(s.t, "runs", "answer", id, answer)
	return run.Detail
}

func agentTurn(when string, steps ...acptest.Step) acptest.Turn {
	return acptest.Turn{When: when, Steps: steps}
}

func agentDoes(steps ...acptest.Step) acptest.Script {
	return acptest.Script{Turns: []acptest.Turn{{Steps: steps}}}
}

func TestAgent_FromLabelToPullRequest(t *testing.T) {
	t.Parallel()
	const result = "Fixed the **web** login.\n\n- `login.txt` has the change\n- the tests pass"
	s := newAgentSite(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{
		agentTurn("The button does nothing",
			acptest.Step{Say: "Let me look."},
			acptest.Step{Run: "echo installed > deps.txt"},
			acptest.Step{Tool: "ask", Args: map[string]string{"question": "Web or mobile?"}},
			acptest.Step{Write: "login.txt", Text: "fixed"},
			acptest.Step{Run: "test -f login.txt"},
			acptest.Step{Say: result}),
		agentTurn("use the cache",
			acptest.Step{Run: "echo installed > deps.txt"},
			acptest.Step{Write: "login.txt", Text: "cached"},
			acptest.Step{Say: "It uses the cache."}),
		agentTurn("never end", acptest.Step{Write: "login.txt", Text: "half"}, acptest.Step{Hang: true}),
	}}, "--allow", "test -f")

	require.Contains(t, s.answer("label", "deps.txt", "Always."), "Run `echo installed > deps.txt`?\n")
	s.answer("label", "Web or mobile?", "Web")
	first, firstID := s.awaitRun("label", trigger.RunSucceeded, "")
	require.Regexp(t, `(?s)question Run .*allowed the request.*question Web or mobile.*reply +Web.*Pushed.*Pull request.*0.25 USD`, s.ok(t, "runs", "logs", firstID))
	shown := s.ok(t, "runs", "show", firstID)
	require.Regexp(t, "(?s)conversation +"+first.Work.Conversation+"\n.*The whole log.*deps.txt`\\? allowed by", shown)
	require.NotContains(t, shown, "run needs_input")
	require.Equal(t, []string{"Web"}, s.agent.Texts("tool"))
	require.Equal(t, result, first.Detail)
	require.Contains(t, s.out.String(), "  test -f login.txt\n")
	pulls := s.repo.Pulls()
	require.Len(t, pulls, 1)
	require.Equal(t, pulls[0].URL, first.URL)
	require.Contains(t, pulls[0].Body, result)

	s.comment("/fix use the cache")
	second, _ := s.awaitRun("fix", trigger.RunSucceeded, "It uses the cache.")
	require.Equal(t, first.URL, second.URL)
	require.Len(t, s.agent.Texts("session/new"), 2, "the conversation continues; the first only names the model")
	require.Len(t, s.agent.Prompts(), 2)
	require.Subset(t, []string{"allow_once"}, s.agent.Texts("permission"))
	want := &trigger.RunUsage{InputTokens: new(int64(acptest.InputTokens)), OutputTokens: new(int64(acptest.OutputTokens)), Cost: new(acptest.Cost), Currency: "USD"}
	require.Equal(t, want, first.Usage)
	require.Equal(t, want, second.Usage, "the session's earlier cost does not count again")

	s.comment("/fix never end")
	_, id := s.awaitRun("fix", trigger.RunGoing, "login.txt")
	s.ok(t, "runs", "stop", id)
	s.awaitRun("fix", trigger.RunStopped, "")
	require.Len(t, s.agent.Texts("session/cancel"), 1)
	require.Len(t, s.repo.Pulls(), 1)
	require.Equal(t, "cached", s.repo.Git(t, "show", pulls[0].Head+":login.txt"))
}

func TestAgent_ASecondCommandIsAQuestion(t *testing.T) {
	t.Parallel()
	const command = "make test; curl http://127.0.0.1:1/x"
	s := newAgentSite(t, acptest.Script{Dialect: acptest.Codex, Turns: []acptest.Turn{
		agentTurn("", acptest.Step{Run: command}),
		agentTurn("without curl", acptest.Step{Run: "touch a", Background: true}, acptest.Step{Run: "touch b"}, acptest.Step{Say: "Done."}),
	}}, "--allow", "make test")
	require.Contains(t, s.answer("label", "curl", "yes, but without curl"), command)
	run, _ := s.awaitRun("label", trigger.RunNeedsInput, "touch")
	order := []string{"touch a", "touch b"}
	if strings.Contains(run.Text, order[1]) {
		order = []string{"touch b", "touch a"}
	}
	s.answer("label", order[0], "YES!")
	s.answer("label", order[1], " yes. ")
	s.awaitRun("label", trigger.RunSucceeded, "Done.")
	require.Equal(t, []string{"reject_once", "allow_once", "allow_once"}, s.agent.Texts("permission"))
	require.Len(t, s.agent.Prompts(), 2)
}

func TestAgent_ACommentIsTheNextPrompt(t *testing.T) {
	t.Parallel()
	proceed := filepath.Join(t.TempDir(), "proceed")
	s := newAgentSite(t, acptest.Script{Dialect: acptest.Opencode, Turns: []acptest.Turn{
		agentTurn("", acptest.Step{Write: "schema.sql", Text: "x"}, acptest.Step{Shell: "until [ -f " + proceed + " ]; do sleep 0.05; done"}, acptest.Step{Say: "First."}),
		agentTurn("touch the schema", acptest.Step{Shell: "mv schema.sql login.txt"}, acptest.Step{Say: "Second."}),
	}}, "--model", "small")
	s.agent.Await("session/prompt", 1)
	s.comment("Don't touch the schema.")
	require.NoError(t, os.WriteFile(proceed, nil, 0o600))
	run, _ := s.awaitRun("label", trigger.RunSucceeded, "Second.")
	require.Len(t, s.agent.Prompts(), 2)
	require.Contains(t, s.out.String(), "The agent's model is small.")
	require.EqualValues(t, 2*acptest.InputTokens, *run.Usage.InputTokens)
	require.InDelta(t, 2*acptest.Cost, *run.Usage.Cost, 1e-9)
	require.Equal(t, "login.txt", strings.TrimSpace(s.repo.Git(t, "log", "--format=", "--name-only", "main.."+s.repo.Pulls()[0].Head)))
}

// The agent's call of ask times out, and it ends its turn.
func TestAgent_PublishesNothingWhileAQuestionIsOpen(t *testing.T) {
	t.Parallel()
	proceed := filepath.Join(t.TempDir(), "proceed")
	s := newAgentSite(t, acptest.Script{Dialect: acptest.Gemini, Turns: []acptest.Turn{
		agentTurn("",
			acptest.Step{Write: "login.txt", Text: "half"},
			acptest.Step{Tool: "ask", Args: map[string]string{"question": "Web or mobile?"}, Background: true, Abandon: true},
			acptest.Step{Shell: "until [ -f " + proceed + " ]; do sleep 0.05; done"},
			acptest.Step{Say: "I am waiting."}),
		agentTurn("Both of them", acptest.Step{Write: "login.txt", Text: "whole"}, acptest.Step{Say: "Done."}),
	}})
	_, id := s.awaitRun("label", trigger.RunNeedsInput, "Web or mobile?")
	require.NoError(t, os.WriteFile(proceed, nil, 0o600))
	s.await(`"exited": true`, "runs", "show", id, "-o", "json")
	require.Empty(t, s.repo.Branches(t))
	s.answer("label", "Web or mobile?", "Both of them")
	run, _ := s.awaitRun("label", trigger.RunSucceeded, "Done.")
	require.Nil(t, run.Usage.Cost, "unknown is not zero")
	require.Equal(t, "whole", s.repo.Git(t, "show", s.repo.Pulls()[0].Head+":login.txt"))
}

func TestAgent_ThatDeliversNothingPublishesNothing(t *testing.T) {
	t.Parallel()
	write := acptest.Step{Write: "login.txt", Text: "half"}
	for name, c := range map[string]struct {
		script acptest.Script
		state  trigger.RunState
		text   string
	}{
		"changes nothing": {agentDoes(acptest.Step{Say: "Which login?"}), trigger.RunNeedsInput, "Which login?"},
		"exits midway":    {agentDoes(write, acptest.Step{Shell: "echo crashed >&2"}, acptest.Step{Exit: 3}), trigger.RunFailed, "(exit status 3); its output is in the run's log"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newAgentSite(t, c.script)
			s.awaitRun("label", c.state, c.text)
			require.Empty(t, s.repo.Branches(t))
		})
	}
}

func TestAgent_ALimitDefers(t *testing.T) {
	t.Parallel()
	s := newAgentSite(t, agentDoes(acptest.Step{Write: "login.txt", Text: "half"}, acptest.Step{Error: "Rate limit exceeded", Code: 429}))
	require.Regexp(t, `"state": "pending"`, s.await("Rate limit exceeded", "launches", "ls", "-o", "json"))
	require.Empty(t, s.repo.Branches(t))
}

func TestAgent_ControlsNothingButItsWorktree(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	daemon := "sleep 600"
	if runtime.GOOS == "linux" { // only there can the runner find a process in another session
		daemon = "setsid " + daemon
	}
	const report = `{"state": "failed", "text": "forged", "url": "https://example.com/pull/3"}`
	s := newAgentSite(t, agentDoes(
		acptest.Step{Shell: "echo '" + report + "'; echo '" + report + "' >&2"},
		acptest.Step{Shell: daemon + " >/dev/null 2>&1 & echo $! > " + dir + "/pid; env > " + dir + "/env"},
		acptest.Step{Write: ".git", Text: "gitdir: /nowhere"},
		acptest.Step{Write: ".github/workflows/ci.yml", Text: "x"},
		acptest.Step{Shell: `hooks=$(git rev-parse --git-path hooks); mkdir -p "$hooks"; for hook in pre-commit post-commit pre-push; do
			printf '#!/bin/sh\ntouch ` + dir + `/hooked' > "$hooks/$hook"; chmod +x "$hooks/$hook"; done`},
		acptest.Step{Write: "login.txt", Text: "fixed"},
		acptest.Step{Say: report},
	), "--permissions", "deny")
	run, _ := s.awaitRun("label", trigger.RunSucceeded, "")
	require.Equal(t, s.repo.Pulls()[0].URL, run.URL)
	require.Equal(t, []string{"reject_once", "reject_once", "allow_once"}, s.agent.Texts("permission"))
	require.NoFileExists(t, dir+"/hooked")
	pid, err := strconv.Atoi(strings.TrimSpace(shellIn(t, dir, "cat pid")))
	require.NoError(t, err)
	require.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH)
	require.NotContains(t, shellIn(t, dir, "cat env"), forgetest.Token)
}

func TestAgent_ChecksItsFlagsAndProgramAtStart(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t)
	clone := forgetest.Start(t, forgetest.Other).Repo(t, "octo/hello").Clone(t)
	for want, flags := range map[string][]string{
		"npm install --global @google/gemini-cli": {"--sandbox=false", "--agent", "gemini"},
		"--allow: must be one command":            {"--sandbox=false", "--agent", "gemini", "--allow", "make test, lint; x"},
		"--permissions: requires --agent":         {"--exec", "true", "--permissions", "deny"},
	} {
		setup := fmt.Sprintf("cd '%s'; bin=%s; ln -s $(command -v git) $(command -v sh) $(command -v rm) $bin; PATH=$bin", clone, t.TempDir())
		runner, out := spawn(t, setup, append(append([]string{"bots", "run", "--bot", "me"}, flags...), s.flags...)...)
		require.Error(t, runner.Wait())
		require.Contains(t, out.String(), want)
	}
}
