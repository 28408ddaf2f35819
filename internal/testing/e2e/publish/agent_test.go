//go:build unix

package publish_test

import (
	"encoding/json"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// agent starts a runner whose agent executes the script for a launch, and the file "repair" when it gets its work
// back. It claims success whatever they do.
func (s *site) agent(clone string, args ...string) *acptest.Agent {
	s.Helper()
	s.write("repair", "")
	a := acptest.New(s, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Shell: `sh "$SITE/script" >&2`}, {Say: "All tests pass."}}},
		{When: "triggerd has not published", Steps: []acptest.Step{{Shell: `sh "$SITE/repair" >&2`}, {Say: "Now they really pass."}}},
	}})
	s.runner(clone, append(args, "--pull-request", "--agent", a.Command)...)
	return a
}

func lastPrompt(a *acptest.Agent) string {
	prompts := a.Prompts()
	return prompts[len(prompts)-1]
}

// automatic presents the following launches as those for a conflict of a pull request, beside a failed check.
func (s *site) automatic(pull forgetest.Pull) {
	s.conflict.Store(&trigger.LaunchFeedback{PullRequest: pull.URL, Conflicts: true, FailedChecks: []tracker.Check{{Name: "lint"}}})
}

// question waits for the question of the latest launch.
func (s *site) question() string {
	s.Helper()
	var run trigger.Run
	s.await("a question", func() bool {
		run = s.latest().Run
		return run.State != "" && run.State != trigger.RunGoing
	})
	s.require(trigger.RunNeedsInput, run)
	return run.FullText()
}

// reply answers the question of the latest launch.
func (s *site) reply(text string) {
	s.Helper()
	body, err := json.Marshal(map[string]string{"text": text})
	require.NoError(s, err)
	s.act("answer", string(body))
}

// subjects returns the subjects of a branch's commits on the forge, oldest first.
func (s *site) subjects(branch string) []string {
	return strings.Split(s.repo.Git(s, "log", "--reverse", "--topo-order", "--format=%s", "main.."+branch), "\n")
}

// describes is a line of a script that writes the change file.
func describes(object string) string {
	return "\ncat > \"$LAUNCH_CHANGE_FILE\" <<'END'\n" + object + "\nEND\n"
}
