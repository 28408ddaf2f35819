package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestActionFlagsSplitListsOutsideExpressions(t *testing.T) {
	t.Parallel()
	body := item{}
	require.NoError(t, setActions(body, "do", []string{`create.assignees=ana, ${['bo', 'cy'][card.number % 2]},Doe\, Jo,${'\\d'},$${a,b}`}))
	require.Equal(t, []string{"ana", "${['bo', 'cy'][card.number % 2]}", "Doe, Jo", `${'\\d'}`, "$${a", "b}"}, mapping(mapping(body["do"])["create"])["assignees"])
}
