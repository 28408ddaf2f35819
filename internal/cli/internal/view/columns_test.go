package view

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

func TestW15_ListsOfCommentsMarkOutsiders(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	require.NoError(t, output.PrintColumns(&out, CommentColumns, []output.Item{
		{"actor": map[string]any{"id": "eve"}, "outsider": true, "body": "Me too.<!-- hidden -->\nmona  Add the key."},
		{"actor": map[string]any{"id": "mona"}, "body": "No.<!-- note -->"},
	}, true))
	require.Regexp(t, `^BY.*\neve \(outsider\) +Me too\. +mona +Add the key\. *\nmona +No\.<!-- note --> *\n$`, out.String())
}

func TestWhyEffect(t *testing.T) {
	t.Parallel()
	require.Equal(t, "open the secret", whyEffect(output.Item{"state": "pending", "attempts": 0, "errors": []any{map[string]any{"message": "open the secret"}}}))
}

func TestImportOf(t *testing.T) {
	t.Parallel()
	require.Equal(t, "3 of 5 issues", ImportOf(output.Item{"status": map[string]any{"github": map[string]any{"import": map[string]any{"began_at": "2026-01-02T03:04:05Z", "done": 3, "total": 5}}}}))
	require.Empty(t, ImportOf(output.Item{"status": map[string]any{"github": map[string]any{}}}))
}

func TestATriggersLogSaysHowItsWritesEnded(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]string{"failed": "REASON (added old)", "board_only": "added old; REASON"} {
		entry := output.Item{"state": "done", "outcome": "applied", "changed": "added old", "write": map[string]any{"state": state, "text": "REASON"}}
		require.Equal(t, want, whyEffect(entry))
	}
}

func TestATriggersLogHasTheDetailsOfAnOutcome(t *testing.T) {
	t.Parallel()
	for outcome, short := range map[string]string{
		"launched":     "the bot accepted the launch (ignored blockers without a card: octo/api#7)",
		"move_skipped": "the move to Ready was skipped because mona moved the card to Done",
	} {
		require.Equal(t, short, whyEffect(output.Item{"state": "done", "outcome": outcome, "short": short}))
	}
}
