//go:build unix

package publish_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// requireOnlyLogged requires that a text is in the run's log, and in nothing that a tracker may get.
func (s *site) requireOnlyLogged(text string, run trigger.Run) {
	s.Helper()
	reported, err := json.Marshal(run)
	require.NoError(s, err)
	require.NotContains(s, string(reported), text)
	require.Contains(s, s.logs(), text)
}

func TestW22_PlainOutputStaysInTheLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.write("env", "KEY=3f9a1c77e2")
	plain := s.runner(t.TempDir())
	s.requireOnlyLogged("ada@example.com", s.round(succeeded, "echo Refunded ada@example.com"))
	run := s.round(failed, `. "$SITE/env"; `+says("Deploying")+`; set -x; false --key $KEY`)
	s.requireOnlyLogged("3f9a1c77e2", run)
	require.Equal(t, "exit status 1: Deploying", run.FullText())
	plain.stop()

	s.write("check", "echo Mailed bob@example.com; test -e fixed")
	s.runner(s.repo.Clone(t), "--pull-request", "--check", `sh "$SITE/check"`)
	s.requireOnlyLogged("bob@example.com", s.round(failed, "touch a"))
	run = s.round(succeeded, "touch fixed; echo Refunded ada@example.com")
	s.requireOnlyLogged("ada@example.com", run)
	require.NotContains(t, s.repo.Pulls()[0].Body+s.repo.Git(t, "log", run.Work.Branch), "ada@example.com")
}
