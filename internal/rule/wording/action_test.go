package wording

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDoesNamesTheAssigneesOfANewIssue(t *testing.T) {
	t.Parallel()
	issue := &trigger.NewCard{Title: "Plan", Issue: true, Repository: "octo/hello", Assignees: []string{"ana"}}
	require.Equal(t, "open the issue “Plan” in octo/hello and assign it to ana", Does(&trigger.CardAction{Create: issue}, nil))
}
