package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
)

func TestRunOf_AnUnknownKindNamesItsHook(t *testing.T) {
	t.Parallel()
	require.Equal(t, "The connection gitea", runOf(&api.Effect{Kind: "newer", Hook: "gitea"}))
}
