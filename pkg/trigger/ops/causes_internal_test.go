package ops

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCauseOf_AnUnknownKindNamesItsHook(t *testing.T) {
	t.Parallel()
	cause, ok := causeOf(&trigger.Effect{Kind: "newer", HookID: "gitea", State: trigger.StateFailed})
	require.True(t, ok)
	require.Equal(t, "gitea", cause.Hook)
}
