package runs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFollowingALogDoesNotRepeatItsQuestion(t *testing.T) {
	t.Parallel()
	const agentLog = "2026-01-05T09:00:00Z agent    Hello\n2026-01-05T09:00:01Z question Which branch?\n"
	status := func(log string, followsLog bool) string {
		var printed strings.Builder
		w := watcher{Streams: output.Streams{Err: &printed}, id: "1/fix", followsLog: followsLog}
		run := &trigger.Run{State: trigger.RunNeedsInput, Text: "Which branch?"}
		require.NoError(t, w.printStatus(&api.EffectDetail{Effect: api.Effect{State: trigger.StateRunning, Run: run}, Output: log}))
		return printed.String()
	}
	require.Equal(t, "1/fix needs input\nTo read the question and answer it: triggerd runs show 1/fix\n", status(agentLog, true))
	require.Contains(t, status(agentLog, false), "Which branch?")
	require.Contains(t, status("a script's output\n", true), "Which branch?")
}

func TestRunsWatch_PrintsEachLineOnce(t *testing.T) {
	t.Parallel()
	var w watcher
	for _, step := range [][2]string{
		{"one\n5%", "one\n"},
		{"one\n100%\n", "100%\n"},
		{"one\n100%\n", ""},
		{"00%\ntwo\n", "two\n"},
		{"much later\n", "[…]\nmuch later\n"},
		{"", ""},
		{"again\n", "again\n"},
		{"again\nb\nc\n", "b\nc\n"},
		{runlog.Join("again\n", "c\nd\n"), "d\n"},
		{runlog.Join("again\n", "d\ne\n"), "e\n"},
	} {
		require.Equal(t, step[1], w.newOutput(step[0], false), step[0])
	}
}
