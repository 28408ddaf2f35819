package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOpenAPISaysThatBotsMayCallGetMe(t *testing.T) {
	t.Parallel()
	require.Contains(t, rolesOf(wholeDocument().Paths["/v1/me"].Get), trigger.RoleBot)
}
