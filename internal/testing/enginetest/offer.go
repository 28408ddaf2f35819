package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Offer makes a bot an offered action. Its launches are then no messages, so their card must still exist and match.
func Offer(t *testing.T, store trigger.Store, tenantID, botID string) {
	t.Helper()
	bot, err := store.Bots().Get(t.Context(), tenantID, botID)
	require.NoError(t, err)
	bot.ForMembers = true
	bot.Revision++
	require.NoError(t, store.Bots().Save(t.Context(), bot))
}
