//go:build unix

package agent

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

const unknownError = "This workspace has been mothballed"

func TestW26_AFailedProbeBlamesTheRunner(t *testing.T) {
	t.Parallel()
	for _, script := range []acptest.Script{
		does(step{Error: unknownError}),
		does(codexFails, step{Say: unknownError}, step{Stop: "end_turn"}),
		{Before: map[string][]step{"session/new": {{Error: unknownError}}}},
	} {
		c := newCard(t, script, Params{})
		err := c.failure()
		require.Regexp(t, "even a trivial prompt fails.*"+unknownError, err)
		require.Equal(t, cause.Outage, cause.Of(err))
		require.Len(t, c.script.Texts("session/new"), 2)
	}
}

func TestAConversationOutlastsAnAccountsError(t *testing.T) {
	t.Parallel()
	fails := step{Error: unknownError}
	for _, later := range [][]step{{fails}, {{Write: "a", Text: "a"}, fails}} {
		c := newCard(t, acptest.Script{Turns: []acptest.Turn{{Steps: []step{fails}}, {Once: true}, {When: laterRound, Steps: later}}}, Params{})
		c.result()
		for range 2 {
			require.Equal(t, cause.Outage, cause.Of(c.failure()))
		}
		resumed := c.script.Texts("session/resume")
		require.Equal(t, []string{resumed[0], resumed[0]}, resumed)
	}
}

func TestAnErrorAfterAToolCallNeedsNoProbe(t *testing.T) {
	t.Parallel()
	c := newCard(t, does(step{Write: "a", Text: "a"}, step{Error: unknownError}), Params{})
	require.ErrorContains(t, c.failure(), unknownError)
	require.NotContains(t, c.script.Prompts(), probePrompt)
}

func TestAProbeGetsNoPermissionAndCounts(t *testing.T) {
	t.Parallel()
	c := newCard(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []step{{Error: unknownError}}}, {When: probePrompt, Steps: []step{{Write: "a", Text: "a"}, {Say: "OK"}}},
	}}, Params{Permissions: Allow})
	_, err := c.round(t.Context(), func(ctx context.Context, j *job.Job) error {
		err := c.Work(ctx, j)
		require.EqualValues(t, acptest.InputTokens, *j.Usage.InputTokens)
		return err
	})
	require.ErrorContains(t, err, unknownError)
	require.Equal(t, cause.Card, cause.Of(err))
	require.Contains(t, c.script.Prompts(), manual.Example(t, "docs/dev/internal-limits.md", "test of the connection"))
	require.NoFileExists(t, filepath.Join(c.dir, "a"))
}
