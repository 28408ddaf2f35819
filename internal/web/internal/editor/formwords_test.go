package editor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormWords_LeaveUsersTextAlone(t *testing.T) {
	t.Parallel()
	require.Equal(t, `never holds: “Has the label” requires the label "on.to"`, FormWords("if", `never holds: if.labels_all requires the label "on.to"`))
	require.Equal(t, "can't be there: there is no card octo/on.to#1, 'max_running'", FormWords("x", "can't be there: there is no card octo/on.to#1, 'max_running'"))
	require.Equal(t, "Did you mean “a pull request is merged”?", FormWords("on.kinds[0]", "Did you mean pull_request.merged?"))
	require.Equal(t, "it only receives [card.moved]", FormWords("when", "it only receives [card.moved]"))
}
