//go:build unix

package publish_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stepsIn counts a run's changes to a state.
func stepsIn(run trigger.Run, state trigger.RunState) int {
	return len(slices.DeleteFunc(slices.Clone(run.Steps), func(step trigger.RunStep) bool { return step.State != state }))
}

// cutPower kills the runner and all its descendants. It suspends them first, so that no watchdog reports.
func (r *runner) cutPower() {
	r.site.Helper()
	pids := []int{r.Process.Pid}
	for i := 0; i < len(pids); i++ {
		_ = syscall.Kill(pids[i], syscall.SIGSTOP)
		table, err := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=").Output()
		require.NoError(r.site, err)
		for line := range strings.Lines(string(table)) {
			var pid, parent int
			if _, err := fmt.Sscan(line, &pid, &parent); err == nil && parent == pids[i] {
				pids = append(pids, pid)
			}
		}
	}
	for _, pid := range slices.Backward(pids) {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	_ = r.Wait()
}

// The bot has no retry_runs, so a restart that counted as a failure would end the launch.
func TestW20_RestartsKeepARunAndItsQuestions(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	ask := acptest.Step{Tool: "ask", Args: map[string]string{"question": "Which branch?"}}
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{ask, {Run: "touch allowed"}}},
		{When: "touch allowed", Steps: []acptest.Step{{Run: "touch allowed"}, {Run: "touch other"}}},
		{When: "only tomorrow", Steps: []acptest.Step{{Say: "Done."}}},
		{Once: true, Steps: []acptest.Step{{Hang: true}}},
	}})
	start := func() *runner { return s.runner(clone, "--pull-request", "--agent", a.Command) }
	r := start()
	s.start("ship", "")
	a.Await("session/prompt", 1)
	r.stop()
	require.Equal(t, trigger.ShutDownText, s.latest().Run.Text)

	r = start()
	require.Equal(t, "Which branch?", s.question())
	r.stop()
	r = start()
	s.reply("main")
	require.Contains(t, s.question(), "touch allowed")
	r.stop()
	require.Contains(t, s.cli("runs", "answer", s.latest().ID, "Yes please"), "The request was allowed.")
	start()
	require.Contains(t, s.question(), "touch other")
	require.Contains(t, s.cli("runs", "answer", s.latest().ID, "ok, but only tomorrow"), "The request was denied")

	run := s.require(succeeded, s.ended(3))
	require.Equal(t, []string{"allowed"}, s.files(run.Work.Branch))
	require.Equal(t, 3, stepsIn(run, trigger.RunNeedsInput))
}

func TestW14_ACardContinuesAfterAPowerCut(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.cli("bots", "edit", "coder", "--retry-runs", "1")
	clone := s.repo.Clone(t)
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Run: "touch after"}}},
		{Once: true, Steps: []acptest.Step{{Write: "before", Text: "work"}, {Shell: pause}, {Hang: true}}},
	}})
	start := func() *runner { return s.runner(clone, "--pull-request", "--agent", a.Command) }
	r := start()
	s.start("ship", "")
	s.whilePaused(r.cutPower)
	s.require(trigger.RunGoing, s.latest().Run)

	r = start()
	require.Contains(t, s.question(), "touch after")
	r.cutPower()
	start()
	s.require(trigger.RunNeedsInput, s.ended(1))
	s.reply("👍")
	run := s.require(succeeded, s.ended(2))
	require.Equal(t, []string{"after", "before"}, s.files(run.Work.Branch))
	require.Equal(t, 1, stepsIn(run, trigger.RunRetried))
	require.Equal(t, 1, stepsIn(run, trigger.RunNeedsInput))
}

func TestW16_AnEditArrivesBeforePublishing(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Write: "limit", Text: "10"}, {Shell: pause}}},
		{When: "Use a limit of 500", Steps: []acptest.Step{{Write: "limit", Text: "500"}}},
	}})
	s.runner(s.repo.Clone(t), "--pull-request", "--agent", a.Command)
	s.start("ship", "")
	s.whilePaused(func() {
		s.call(http.MethodPatch, "cards/"+s.card, `{"title": "Raise the limit", "body": "Use a limit of 500."}`, &struct{}{})
	})
	run := s.require(succeeded, s.ended(0))
	require.Len(t, a.Prompts(), 2)
	require.Contains(t, lastPrompt(a), "Title: Raise the limit")
	require.Equal(t, "500", s.show(run.Work.Branch, "limit"))
	require.Len(t, s.subjects(run.Work.Branch), 1)
}
