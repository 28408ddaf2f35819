package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheTerminalHasTheInboxAndTheRuns(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	const pull = "https://git.example/octo/hello/pulls/7"
	s.ok(t, "cards", "create", "Fix the login", "--column", "ready", "--assignee", "Mona")
	sendReport(t, s.fetch(t), trigger.Report{State: trigger.RunSucceeded, Text: "**Fixed**", URL: pull, Usage: &trigger.RunUsage{Cost: new(1.5), Currency: "USD"}})
	s.expect(t, "status", 0, `work-1 Fix the login .*\n    Pull request #7 is ready for review\n    `+pull)

	s.ok(t, "cards", "create", "Update", "--column", "ready")
	reportURL := s.fetch(t)
	request := trigger.Report{State: trigger.RunNeedsInput, Text: "Run `npm install`?\n\nIt is not on the list.", Confirm: true, Unattended: true, Work: &trigger.RunWork{Branch: "b"}}
	sendReport(t, reportURL, request)
	s.expect(t, "status --tenant acme", exit.Troubles, "^! work-2 Update .*\n    coder asks: Run `npm install`\\?\n    triggerd runs show .*\n    triggerd runs approve .*\n! work-1 ")
	require.Equal(t, 1, strings.Count(s.run(t, "status").out, "npm install"))
	s.expect(t, "status --tenant acme --person mona", exit.Troubles, "^! work-1 ")

	const asks, done = `\S+ +work-2 .* needs input: Run .npm install.\?\n`, `1/fix +work-1 .* 1.50 USD +done: Fixed\n`
	for flags, rows := range map[string]string{
		"": asks + done, "--state done": done, "--status needs_input": asks, "--card login": done, "--card work-2": asks, "--since 1h": asks + done,
	} {
		s.expect(t, strings.TrimSpace("runs ls "+flags), 0, `^LAUNCH.*\n`+rows+`$`)
	}
	s.expect(t, "runs ls --all", 0, "/stale ")
	s.expect(t, "runs ls --state over", exit.Usage, "--state: must be running, needs_input")
	require.Len(t, listed[api.Effect](t, s.ok(t, "runs", "ls", "--json")), 1, "programs get the runs in progress")
	require.Len(t, listed[api.Effect](t, s.ok(t, "runs", "ls", "--json", "--state", "any")), 2)
	s.expect(t, "launches ls", 0, `1/fix .* 1.50 USD`)
	require.NotContains(t, s.ok(t, "cards", "show", "work-1"), "/stale")
	s.expect(t, "cards show work-1 -o wide", 0, "/stale")

	s.expect(t, "runs approve work-2", 0, "It is not on the list.\n\nRun `npm install`\\? allowed by first\n")
	request.Text = "Run `rm -r a`?"
	sendReport(t, reportURL, request)
	s.expect(t, "runs answer work-2 later", 0, "^Run `rm -r a`\\? denied by first\n")
	s.expect(t, "runs approve 1/fix", 1, "requests no permission")

	s.expect(t, "cards ls --assignee mona", 0, "^CARD.*\nwork-1 .*\n$")
	s.expect(t, "cards move work-1 todo", 0, "card work-1 is in todo")
	s.expect(t, "whoami", 0, "^name +first\nrole +admin\nserver +"+s.url)
	s.expect(t, "trigger ls", 0, "\nfix ")
}

func TestApplyAndBrowseNeedNoArgument(t *testing.T) {
	tier.Slow(t)
	s := newPullServer(t)
	t.Setenv("BROWSER", "true")
	s.expect(t, "browse", 0, "^"+s.url+"/w/acme/boards\n$")
	s.expect(t, "browse work-9", exit.Missing, "there is no card work-9")
	t.Chdir(t.TempDir())
	s.expect(t, "apply", exit.Usage, "expected <file>")
	require.NoError(t, os.WriteFile("triggers.yaml", []byte("bots: [{name: other, kind: pull}]"), 0o600))
	s.expect(t, "apply", 0, "1 created")
}

func TestStatusStatesAnAbsentRunnerOnce(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	now := o.store.Now()
	require.NoError(t, o.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: now.Add(time.Hour)}))
	for seq := int64(1); seq <= 4; seq++ {
		_, err := o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
			ID: trigger.EffectID(trigger.EventID("acme", seq), greetID), TenantID: "acme", Kind: trigger.KindLaunch, State: trigger.StateRunning,
			BotID: fixerID, Worker: fmt.Sprint("box", seq/4), EventSeq: seq, NotBefore: now, CreatedAt: now, UpdatedAt: now,
			Event: trigger.Event{TenantID: "acme", Seq: seq}, Run: &trigger.Run{State: trigger.RunGoing, RunnerAt: now.Add(-time.Hour)},
		}})
		require.NoError(t, err)
	}
	out := o.run(t, "status").out
	require.Regexp(t, `(?s)3 launches of fixer .*box0.*1 launch of fixer .*box1`, out)
	require.Equal(t, 1, strings.Count(out, "box0"))
}

func TestExplainListsTheTriggersOfTheCardInWords(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "apply", clitest.WriteTriggers(t, `boards: [{name: plan, columns: [{id: later}]}]
triggers:
  - {name: back, on: {board: work, kinds: [pull_request.closed]}, if: {columns: [ready]}, do: {move: todo}}
  - {name: elsewhere, on: {board: plan, to: later}, bot: coder}
  - {name: label, on: {board: work, to: todo}, if: {labels_all: [go]}, bot: coder}
`))
	s.ok(t, "cards", "create", "One", "--board", "work")
	require.Equal(t, "label Not fired: it fires when the card enters todo, provided that the card has the label go. "+
		"fix Not fired: it fires when the card enters ready. "+
		"stale Not fired: it fires when the card is in ready, after 3d. "+
		"back Not fired: it fires when the card has its pull request closed without a merge, provided that the card is in ready.",
		strings.Join(strings.Fields(s.ok(t, "triggers", "explain", "work-1")), " "))
	s.expect(t, "triggers explain work-1 --json", 0, `"elsewhere"`)
}
