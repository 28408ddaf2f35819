//go:build unix

package agent

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/testing/acptest"
)

func (c *card) workWithModel(name string) error {
	_, err := c.round(c.t.Context(), func(ctx context.Context, j *job.Job) error {
		j.Run.Args = map[string]string{"model": name}
		return c.Work(ctx, j)
	})
	return err
}

func TestModel(t *testing.T) {
	t.Parallel()
	for _, name := range Names {
		script := acptest.Script{Dialect: acptest.Dialect(name)}
		c := newCard(t, script, Params{Agent: name, Model: "small 2"})
		c.result()
		require.NoError(t, c.workWithModel("LARGE"))
		require.EqualError(t, c.workWithModel("huge"), `the trigger's args.model: the agent has no model "huge". Its models are: large, small`)
		require.Equal(t, []string{"small", "large"}, c.script.Texts("model"))

		c = newCard(t, script, Params{Agent: name, Model: "huge"})
		_, err := c.round(t.Context(), c.Check)
		require.Regexp(t, "^--model: .*large, small$", err)

		c = newCard(t, script, Params{Agent: name})
		require.NoError(t, c.workWithModel("huge"), "without the flag, it is only text")
	}
	require.ErrorContains(t, newCard(t, acptest.Script{}, Params{Model: "small"}).failure(), "offers no choice of models")
}
