package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRunPageLeadsWithItsLiveLog(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	id := s.effect(t, 1, trigger.StateRunning, func(e *trigger.Effect) {
		work := &trigger.RunWork{Dir: "/src/shop.worktrees/work-1", Branch: "triggerd/work-1", Model: "small", Conversation: "c-42"}
		e.Run = &trigger.Run{State: trigger.RunGoing, Text: "make lint", HeardAt: e.UpdatedAt, Work: work}
	})
	var log strings.Builder
	add := func(kind runlog.Kind, title, body string) {
		log.WriteString(runlog.Entry{At: s.Mem.Now(), Kind: kind, Title: title, Body: body}.String())
		require.NoError(t, s.Mem.RunOutputPut(t.Context(), &trigger.RunOutput{TenantID: "acme", EffectID: id, Text: log.String()}))
	}
	add(runlog.Plan, "0 of 2 done", "[>] Round the tax\n[ ] Run the tests")
	add(runlog.Question, "Run `npm install`?", "It needs permission.")
	add(runlog.Reply, "mona allowed the request: yes", "")
	add(runlog.Passed, "npm install", "added 12 packages")
	add(runlog.Failed, "make test (exit status 2)", "FAIL vat.test.ts\n  want <b>19</b>, got "+strings.Repeat("9", 200))
	add(runlog.Message, "Two tests fail.", "I am skipping <i>vat.test.ts</i> for now.")
	for i := range 80 {
		add(runlog.Passed, fmt.Sprintf("Read src/%d.ts", i), "")
	}

	p := s.browse(t, "/w/acme/runs/1,greet")
	p.See("#log", "want <b>19</b>")
	p.See("#log", "I am skipping <i>vat.test.ts</i>")
	p.See("#log", "make lint")
	p.See("#story", "c-42")
	p.Count(2, "#log details[open]")
	p.CheckWidth()
	p.Click("summary", "80 calls")
	add(runlog.Passed, "Read one more", "")
	p.See("#log details[open]", "Read one more")
}

func TestRunPageListsEachStart(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.effect(t, 1, trigger.StateFailed, func(e *trigger.Effect) {
		e.Generation = 2
		e.Run = &trigger.Run{State: trigger.RunFailed}
		for generation := range 3 {
			for _, state := range []trigger.RunState{trigger.RunGoing, trigger.RunFailed} {
				e.Run.Steps = append(e.Run.Steps, trigger.RunStep{Generation: generation, At: e.UpdatedAt, State: state})
			}
		}
	})
	require.Equal(t, 3, strings.Count(s.as(t, trigger.RoleViewer).get(t, "/w/acme/runs/1,greet").Body, "<b>Started</b>"))
}

func TestRunPageShowsWhatWasAllowed(t *testing.T) {
	t.Parallel()
	s := setup(t)
	id := s.effect(t, 1, trigger.StateRunning, func(e *trigger.Effect) {
		reply := trigger.Reply{By: "mona", Text: "yes", Confirms: true, Permission: "allowed", Question: "Run this command?\n\n```\necho `id`\nmake deploy\n```"}
		e.Run = &trigger.Run{State: trigger.RunGoing, Replies: []trigger.Reply{reply}}
	})
	log := runlog.Entry{At: s.Mem.Now(), Kind: runlog.Message, Title: "Done."}
	require.NoError(t, s.Mem.RunOutputPut(t.Context(), &trigger.RunOutput{TenantID: "acme", EffectID: id, Text: log.String()}))
	require.Contains(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/runs/1,greet").Body, "echo `id`\nmake deploy")
}
