package cli

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	await "github.com/triggerd/triggerd/internal/testing/wait"
)

const (
	plannedWarning = `  - {name: warn, on: {board: work, to: todo}, for: 3d, do: {add_labels: [Stale], comment: Quiet}}` + "\n"
	plannedClosing = `  - {name: finish, on: {board: work}, if: {labels_all: [Stale]}, idle: 40d, do: {lock: true}}` + "\n"
	plannedPolicy  = "policy: tidy\ntriggers:\n" + plannedWarning
)

func TestPlan(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "--board", "work", "--title", "Crash on start")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Dark mode")
	file := clitest.WriteTriggers(t, plannedPolicy+plannedClosing+`bots: [{name: new, url: "https://bot.example.com", secret: {env: NOT_SET}}]`)
	require.Regexp(t, `^CARD +TITLE +IF NOBODY ACTS\nwork-1 +Crash on start +\w+ \d+ \+Stale, comment · \w+ \d+ locks\nwork-2 .*\n\n`+
		`In 60 days: 2 cards change, 0 issues close, 2 are locked, 0 launches.\n$`, s.ok(t, "plan", file, "--days", "60"))
	require.Equal(t, "In 30 days: 0 cards change, 0 issues close, 0 are locked, 0 launches.\n", s.ok(t, "plan"))

	require.Contains(t, s.run(t, "apply", clitest.WriteTriggers(t, plannedPolicy+plannedClosing)).err, "triggerd plan")
	one := parsed[plan.Plan](t, s.ok(t, "plan", "--card", "work-2", "--board", "work", "--days", "60", "-o", "json"))
	require.Len(t, one.Cards, 1)
	require.Equal(t, "Dark mode", one.Cards[0].Title)
	require.True(t, one.Cards[0].Steps[1].Locks)
	require.Contains(t, s.ok(t, "plan", "-f", clitest.WriteTriggers(t, plannedPolicy), "--days", "60"), "0 are locked", "the file has dropped a trigger")

	s.ok(t, "triggers", "pause", "warn")
	require.Regexp(t, `^paused, but planned as if resumed now: warn\n\nCARD +DUE +TRIGGER .*\nwork-1 .* warn +\+Stale`, s.ok(t, "plan", "--card", "work-1"))
	invalid := clitest.WriteTriggers(t, strings.Replace(plannedPolicy, "todo", "absent", 1))
	require.Equal(t, s.run(t, "apply", invalid).err, s.run(t, "plan", invalid).err)
	require.Contains(t, s.run(t, "plan", "--days", "401").err, "--days")
	require.Contains(t, s.run(t, "plan", "--board", "absent").err, "no board has this name")
}

// The test is not parallel, because a card's plan is also cut after two seconds.
func TestPlan_InPages(t *testing.T) {
	tier.Slow(t)
	s := newPullServer(t)
	for n := range 101 {
		s.ok(t, "cards", "create", "--board", "work", "--title", strconv.Itoa(n))
	}
	got := s.run(t, "plan", clitest.WriteTriggers(t, `triggers: [{name: nag, on: {board: work, schedule: "* * * * *"}, do: {comment: Hi}}]`))
	require.Contains(t, got.err, "cards so far")
	require.Equal(t, 101, strings.Count(got.out, "cut: more than 50 steps"))
	require.Contains(t, got.out, "The steps of 101 cards were cut")
}

func TestDryRun_TakesAWholeFileOrACopiedEntry(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "--board", "work", "--title", "Old", "--label", "Stale")
	whole := fileWith(t, plannedPolicy+plannedClosing)
	for _, args := range [][]string{
		{"-f", fileWith(t, plannedClosing)},
		{"-f", fileWith(t, "---\n"+strings.TrimSpace(plannedClosing))},
		{"-f", fileWith(t, "triggers:\n"+plannedClosing), "--all"},
		{"finish", "-f", whole},
	} {
		require.Contains(t, s.ok(t, append([]string{"triggers", "dry-run"}, args...)...), "It would fire for 1 card", args)
	}
	require.Regexp(t, `(?s)trigger warn\n.*1 of 1 events fire it.*trigger finish\n.*It would fire for 1 card`, s.ok(t, "triggers", "dry-run", "-f", whole))
	require.Contains(t, s.run(t, "triggers", "dry-run", "absent", "-f", whole).err, "warn, finish")
	require.Contains(t, s.run(t, "triggers", "dry-run", "-f", fileWith(t, "- name: a\n  nope: 1\n")).err, ":2")
}

// The test is not parallel, because a comparison is cut after three seconds.
func TestPlan_SaysWhatAFileChanges(t *testing.T) {
	s := newPullServer(t)
	s.ok(t, "cards", "create", "--board", "work", "--title", "Crash on start")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Dark mode", "--label", "pinned")
	const policy = plannedPolicy + plannedClosing
	s.ok(t, "apply", clitest.WriteTriggers(t, policy))
	await.Until(t, "the timers", func() bool { return strings.Count(s.ok(t, "launches", "ls", "--all"), "warn") >= 2 })

	renamed := clitest.WriteTriggers(t, strings.ReplaceAll(policy, "name: ", "name: new-"))
	require.Contains(t, s.run(t, "plan", renamed).err, "--prune")
	pruned := parsed[plan.Plan](t, s.ok(t, "plan", renamed, "--prune", "-o", "json"))
	require.Len(t, pruned.Cards[0].Steps, 1)
	require.Equal(t, "new-warn", pruned.Cards[0].Steps[0].Trigger)
	adopting := clitest.WriteTriggers(t, strings.Replace(policy, "tidy", "other", 1))
	require.Contains(t, s.run(t, "plan", adopting).err, "--adopt")
	require.Contains(t, s.ok(t, "plan", adopting, "--adopt", "--diff"), "0 cards differ")
	require.Contains(t, s.run(t, "plan", "--diff").err, "need a file")

	shorter := clitest.WriteTriggers(t, strings.Replace(policy, "}, idle: 40d", ", labels_none: [pinned]}, idle: 4d", 1))
	const sentence = "With this change, in 30 days: 0 → 1 are locked. The steps of 1 card differ.\n"
	require.Regexp(t, `^`+sentence+`\nCARD +TITLE +BEFORE +AFTER\nwork-1 .* comment +\w+ \d+ \+Stale, comment · \w+ \d+ locks\n$`, s.ok(t, "plan", shorter, "--diff"))
	require.Len(t, parsed[plan.Plan](t, s.ok(t, "plan", shorter, "--diff", "-o", "json")).Cards, 1)
	for _, command := range [][]string{{"plan"}, {"triggers", "dry-run", "finish", "-f"}, {"apply", "--dry-run"}, {"apply"}} {
		require.Contains(t, s.run(t, append(command, shorter)...).err, sentence, command)
	}
}
