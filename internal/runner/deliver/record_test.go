package deliver

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The fixtures have every key of version 0.5.0, and never change. That version ignores further keys.
func TestState_ReadsAndWritesTheReleasedFiles(t *testing.T) {
	t.Parallel()
	released := &worktree.Worktree{StateDir: "testdata/0.5.0"}
	written := &worktree.Worktree{StateDir: t.TempDir()}
	require.True(t, released.Load(refsFile, &written.State))
	s := loadState(released, &written.State)
	require.True(t, released.Load(resultFile, &s.result))
	require.Equal(t, "b2", s.record.Repairing)
	require.Equal(t, map[fault]string{failedCheck: "a", largeFile: "b", protectedChange: "c", untouchedConflict: "d", rejectedPush: "e"}, s.result.Allowed)

	s.files = written
	require.NoError(t, s.save(refsPart, recordPart, resultPart))
	for _, name := range []string{"worktree.json", "round.json", "result.json"} {
		want, err := os.ReadFile(filepath.Join(released.StateDir, name))
		require.NoError(t, err)
		got, err := os.ReadFile(filepath.Join(written.StateDir, name))
		require.NoError(t, err)
		require.JSONEq(t, string(want), string(got), name)
	}
}

func TestResult_CoversInputsWhateverTheClocksSay(t *testing.T) {
	t.Parallel()
	written := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for id, write := range map[string]func(e *trigger.LaunchEvent){
		"comment":       func(e *trigger.LaunchEvent) { e.Comments = []trigger.LaunchComment{{ID: "comment", At: written}} },
		"answer":        func(e *trigger.LaunchEvent) { e.Answers = []trigger.Reply{{ID: "answer", At: written}} },
		editID(written): func(e *trigger.LaunchEvent) { e.Story = &trigger.Story{EditedAt: written} },
	} {
		var event trigger.LaunchEvent
		write(&event)
		for _, skew := range []time.Duration{-time.Hour, time.Hour} {
			covers := func(inputs []string) bool {
				files := newMemoryFiles()
				require.NoError(t, files.Save(resultFile, result{At: written.Add(skew), Inputs: inputs}))
				var saved result
				require.True(t, files.Load(resultFile, &saved))
				return saved.covers(&event)
			}
			require.True(t, covers([]string{id}), id)
			require.False(t, covers([]string{}), id)
			require.Equal(t, skew > 0, covers(nil), "%s: a result of 0.5.0 has only its time", id)
		}
	}

	var event trigger.LaunchEvent
	event.Comments = []trigger.LaunchComment{{ID: "yes"}}
	event.Answers = []trigger.Reply{{ID: "yes", Confirms: true, Unused: true}}
	require.True(t, (&result{Inputs: []string{}}).covers(&event), "the runner asks for this permission again")
}
