//go:build unix

package publish_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPublish_TellsTheUserAndTheAgent(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	out, _ := s.command(t.TempDir(), "--pull-request").CombinedOutput()
	require.Contains(t, string(out), "--pull-request: start this command in a git repository")
	r := s.runner(s.repo.Clone(t), "--pull-request", "--parallel", "2")

	s.round(trigger.RunNeedsInput, says("Which login?"))
	s.await("the question in the terminal", func() bool {
		return strings.Contains(r.printed(), "work-1: needs input on its card: Which login?\n")
	})
	s.answer("echo one > a")
	url := s.require(succeeded, s.ended(1)).URL
	require.Contains(t, r.printed(), "Pull request: "+url)
	require.Equal(t, 1, strings.Count(r.printed(), "needs input"))
	require.Regexp(t, `(?s)\d\d:\d\d:\d\d work-1: .*Which login.*work-1: waits for an answer`, r.printed())
	require.NotRegexp(t, `(?s)work-1: done.*Pull request: `, r.printed())

	s.repo.Close(1)
	forgetest.Shell(t, s.repo.Dir, `mkdir hooks; printf '#!/bin/sh\nexit 1' > hooks/pre-receive; chmod +x hooks/*`)
	run := s.round(failed, `cp "$LAUNCH_PROMPT_FILE" "$SITE/prompt"; echo two > a; echo '{"state": "succeeded", "text": "All is well"}'`)
	note := "The pull request " + url + " was closed, so this run is on a new branch from the base."
	require.Contains(t, s.read("prompt"), "Note: "+note)
	require.Contains(t, run.Work.Notes, note)
	require.NotContains(t, run.FullText(), "All is well", "failures of one kind have one cause")
}
