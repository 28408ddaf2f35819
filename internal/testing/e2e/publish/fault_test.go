//go:build unix

package publish_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitStatus waits until `triggerd status` shows a text.
func (s *site) awaitStatus(text string) {
	s.Helper()
	s.await(text+" in the status", func() bool {
		out, _, _ := chaos.Run(s.T, s.env(s.front), "status")
		return strings.Contains(out, text)
	})
}

func TestW26_NoCardFailsForAnAccount(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.write("broken", "")
	broken := filepath.Join(s.dir, "broken")
	a := acptest.New(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Say: "OK"}}},
		{When: "Form", Steps: []acptest.Step{{Write: "a", Text: "a"}}},
		{When: "Forbidden", Steps: []acptest.Step{{Error: "The model declines this topic"}}},
		{While: broken, Steps: []acptest.Step{{Error: "This workspace has been mothballed"}}},
	}})
	const cards = 6
	for n := range cards {
		s.newCard(fmt.Sprint("Form ", n))
		s.start("ship", "")
	}
	r := s.runner(s.repo.Clone(t), "--pull-request", "--agent", a.Command, "--parallel", "2")
	s.awaitStatus("mothballed")
	require.NoError(t, os.Remove(broken))
	s.await("all cards", func() bool {
		var list struct{ Items []launch }
		s.call(http.MethodGet, "effects", "", &list)
		done := 0
		for _, l := range list.Items {
			require.NotEqual(t, failed, l.Run.State, l.Run.Text)
			if l.Run.State == succeeded {
				done++
			}
		}
		return done == cards
	})
	require.Len(t, s.repo.Pulls(), cards)

	deferrals := strings.Count(r.printed(), "trivial prompt fails")
	require.Positive(t, deferrals)
	for range 2 {
		s.newCard("Forbidden")
		require.Contains(t, s.round(failed, "").Text, "declines this topic")
	}
	s.newCard("Form 7")
	s.round(succeeded, "")
	require.Equal(t, deferrals, strings.Count(r.printed(), "trivial prompt fails"), "the same error on two cards pauses nothing")
}

func TestW26_APersonIsToldTheRemedyForARejectedPush(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.GitHub)
	clone := s.repo.Clone(t)
	s.repo.Git(t, "branch", "triggerd", "main") // git then rejects every name below triggerd/
	a := acptest.Does(t, acptest.Step{Write: "a", Text: "a"})
	first := s.runner(clone, "--pull-request", "--agent", a.Command)
	s.start("ship", "")
	require.Contains(t, s.awaitStep(trigger.RunDeferred), "another --branch-prefix")
	s.awaitStatus("another --branch-prefix")
	first.stop()

	const hook = "#!/bin/sh\necho 'refusing to allow an OAuth App to create or update workflow'; exit 1"
	forgetest.Shell(t, s.repo.Dir, `mkdir hooks; printf %s "$1" > hooks/pre-receive; chmod +x hooks/*`, hook)
	s.runner(clone, "--pull-request", "--agent", a.Command, "--branch-prefix", "bots")
	require.Contains(t, s.awaitStep(trigger.RunNeedsInput), "may not change workflows")
	forgetest.Shell(t, s.repo.Dir, "rm -r hooks")
	s.reply("yes")
	s.awaitStep(succeeded)
	branch := s.repo.Pulls()[0].Head
	require.Regexp(t, "^bots/coder/", branch)
	require.Equal(t, []string{"a"}, s.files(branch))
	require.Len(t, a.Prompts(), 1)
	require.Empty(t, forgetest.Shell(t, clone, "git for-each-ref refs/heads/triggerd"))
}
