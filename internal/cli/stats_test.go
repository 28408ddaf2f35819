package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestRunRetention(t *testing.T) {
	t.Parallel()
	for flags, days := range map[string]int{
		"": 90, "--launch-retention 168h": 7, "--launch-retention 200d": 200, "--run-retention 30d": 30,
		"--launch-retention 1d --run-retention 90d": 90, "--run-retention 0": 0,
	} {
		var c cli
		args := strings.Fields("serve " + flags)
		parser, err := newParser(&c, args)
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		got, err := c.Serve.EffectiveRunRetention(parsed)
		require.Equal(t, days == 0, err != nil, flags)
		require.Equal(t, time.Duration(days)*24*time.Hour, got, flags)
	}
}

func TestBudgetAndStatsOnTheCommandLine(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	o := serveQueues(t)
	o.ok(t, "bots", "create", "coder", "--kind", "pull", "--daily-cost", "2.50", "--daily-tokens", "5,000,000")
	for _, wrong := range [][]string{{"--daily-cost", "0"}, {"--daily-cost", "2,50"}, {"--daily-cost", "NaN"}, {"--daily-tokens", "1.5"}} {
		require.Contains(t, o.run(t, "bots", "edit", "coder", wrong[0], wrong[1]).err, wrong[0]+": must be")
	}
	require.Contains(t, o.run(t, "bots", "edit", "coder", "--daily-currency", "euro").err, "three letters")
	require.Contains(t, o.run(t, "bots", "create", "web", "--url", "http://127.0.0.1:1", "--daily-cost", "1").err, "reports")
	require.Contains(t, o.run(t, "stats", "--since", "0").err, "--since: must be")

	o.ok(t, "triggers", "create", "ship", "--bot", "coder", "--board", "work", "--to", "ready")
	runner := begin(t, append([]string{"bots", "run", "--bot", "coder", "--exec", `echo '{"usage": {"cost": 3, "currency": "EUR"}}'`}, o.flags...)...)
	t.Cleanup(func() {
		runner.interrupt()
		runner.end(t)
	})
	o.ok(t, "cards", "create", "One", "--board", "work", "--column", "ready")
	o.awaitOutput(t, "the daily budget of coder has no effect: its latest runs reported no cost in USD", "status")

	o.ok(t, "bots", "edit", "coder", "--daily-currency", "eur")
	exported := o.ok(t, "export")
	require.Regexp(t, `(?s)daily_budget:.*cost: 2.5\b.*currency: EUR.*tokens: 5000000`, exported)
	o.ok(t, "apply", queueFile(t, strings.Replace(exported, "cost: 2.5", `cost: "2.75"`, 1)))
	require.NotContains(t, o.run(t, "status").out, "no effect")
	require.Regexp(t, `(?s)coder +1 +0 +0 +0 +0 +0 +0 +– +3.00 EUR\n.*budget of 2.75 EUR or 5,000,000 tokens`, o.ok(t, "stats", "--since", "1w"))
	o.ok(t, "cards", "create", "Two", "--board", "work", "--column", "ready")
	o.awaitOutput(t, "queued: the bot reached its daily budget", "runs", "ls")

	o.ok(t, "bots", "edit", "coder", "--daily-cost", "", "--daily-tokens", "")
	require.NotContains(t, o.ok(t, "export"), "daily_budget")
}
