package triggers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

func TestActionFlagsSplitListsOutsideExpressions(t *testing.T) {
	t.Parallel()
	body := output.Item{}
	require.NoError(t, setActions(body, "do", []string{`create.assignees=ana, ${['bo', 'cy'][card.number % 2]},Doe\, Jo,${'\\d'},$${a,b}`}))
	require.Equal(t, []string{"ana", "${['bo', 'cy'][card.number % 2]}", "Doe, Jo", `${'\\d'}`, "$${a", "b}"}, output.Mapping(output.Mapping(body["do"])["create"])["assignees"])
}
