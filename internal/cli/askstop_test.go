//go:build unix

package cli

import "testing"

// `runs ask` learns of a stop before the runner's next heartbeat, and fails. That must not fail the run.
func TestScript_StoppedWhileItAsks(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	// Output would make the runner report, and so learn of the stop.
	runner, _ := spawn(t, "", s.runner(`triggerd runs ask 'Which branch?' 2>/dev/null`)...)
	s.await("needs input: Which branch?", "runs", "ls")
	s.ok(t, "runs", "stop", "1/ship")
	s.await(`"outcome": "stopped"`, "runs", "show", "1/ship", "-o", "json")
	stopRunner(t, runner)
}
