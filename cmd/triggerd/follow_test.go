package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFollowingALogDoesNotRepeatItsQuestion(t *testing.T) {
	t.Parallel()
	const agentLog = "2026-01-05T09:00:00Z agent    Hello\n2026-01-05T09:00:01Z question Which branch?\n"
	status := func(log string, followsLog bool) string {
		var printed strings.Builder
		w := watcher{streams: streams{err: &printed}, id: "1/fix", followsLog: followsLog}
		run := &trigger.Run{State: trigger.RunNeedsInput, Text: "Which branch?"}
		require.NoError(t, w.printStatus(&api.EffectDetail{Effect: api.Effect{State: trigger.StateRunning, Run: run}, Output: log}))
		return printed.String()
	}
	require.Equal(t, "1/fix needs input\nTo read the question and answer it: triggerd runs show 1/fix\n", status(agentLog, true))
	require.Contains(t, status(agentLog, false), "Which branch?")
	require.Contains(t, status("a script's output\n", true), "Which branch?")
}
