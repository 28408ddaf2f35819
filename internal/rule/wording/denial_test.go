package wording

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnlyAnUnclearDenialIsExplained(t *testing.T) {
	t.Parallel()
	decided := func(text string) string {
		return Decided(&trigger.Reply{Permission: trigger.PermissionDenied, Text: text})
	}
	for _, text := range []string{"no", "No.", "no, keep the cache"} {
		require.Equal(t, "The request was denied.", decided(text))
	}
	for _, text := range []string{"yes, but later", "now", "No problem"} {
		require.Contains(t, decided(text), "not a plain yes")
	}
}
