package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPolicyFromApplyToPrune(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	o.flags = append(o.flags, "--tenant", "acme")
	const warn = "policy: tidy\ntriggers:\n  - {name: warn, on: {kinds: [card.created]}, do: {add_labels: [stale]}}\n"
	both := clitest.WriteTriggers(t, warn+"  - {name: thank, on: {kinds: [card.created]}, do: {comment: Thanks}}\n")
	one := clitest.WriteTriggers(t, warn)
	o.ok(t, "apply", both)
	require.Regexp(t, `warn +tidy`, o.ok(t, "triggers", "ls"))

	o.ok(t, "triggers", "disable", "warn")
	o.ok(t, "triggers", "pause", "thank", "--note", "too eager")
	applied := o.run(t, "apply", both)
	require.Regexp(t, `warn: the file reverts the edit by \S+ at .*\n.*thank: paused by \S+: too eager`, applied.err)
	require.NotContains(t, applied.out, "note:")
	require.NotContains(t, o.run(t, "apply", "--dry-run", clitest.WriteTriggers(t, clitest.Edit(t, warn, "stale", "old"))).err, "reverts")

	require.Contains(t, o.ok(t, "triggers", "pause", "--policy", "tidy"), "policy tidy is paused")
	resumed := o.run(t, "triggers", "resume", "--policy", "tidy")
	require.Contains(t, resumed.out, "resumed 1 trigger")
	require.Contains(t, resumed.err, "trigger thank stays paused")
	require.Contains(t, o.run(t, "triggers", "pause", "--policy", "tidi").err, "there is no policy tidi")
	require.Contains(t, o.run(t, "triggers", "pause", "warn", "--policy", "tidy").err, "can't be combined")
	require.Contains(t, o.run(t, "triggers", "resume", "--policy", "").err, "pass a trigger's name")

	require.Equal(t, 2, o.run(t, "apply", "--check", one).code)
	require.Contains(t, o.ok(t, "apply", one), "1 disabled")
	o.ok(t, "apply", "--check", one)
	require.Equal(t, 2, o.run(t, "apply", "--check", "--prune", one).code)
	require.Contains(t, o.ok(t, "apply", "--prune", one), "- trigger thank: deleted")
}

func TestAPausedPolicyCountsItsEnabledTriggers(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleEditor)
	o.ok(t, "apply", clitest.WriteTriggers(t, `policy: tidy
triggers:
  - {name: greet, on: {kinds: [card.created]}, do: {comment: Hello}}
  - {name: thank, on: {kinds: [card.created]}, do: {comment: Thanks}}
  - {name: eager, on: {kinds: [card.created]}, do: {comment: Soon}}
  - {name: unused, disabled: true, on: {kinds: [card.created]}, do: {comment: Bye}}
`))
	o.ok(t, "triggers", "pause", "eager")
	assert.Contains(t, o.ok(t, "triggers", "pause", "--policy", "tidy", "--note", "checking"), "of 2 triggers")
	status := o.run(t, "status").out
	assert.Contains(t, status, "policy tidy is paused (2 triggers) by t: checking\n    triggerd triggers resume --policy tidy\n")
	assert.Contains(t, status, "triggerd triggers resume eager\n")
	assert.NotRegexp(t, "greet|thank|unused", status)
	assert.Contains(t, o.ok(t, "triggers", "resume", "--policy", "tidy"), "resumed 2 triggers")
}
