package server

import (
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
)

func TestE1_OnlyAnUnchangedDeliveryWaitsForAMajority(t *testing.T) {
	t.Parallel()
	store := &servertest.Replicated{}
	b := setup(t, func(b *bundle, p *Params) {
		store.Store = b.Store
		p.Store = store
	})
	opened := func() answer {
		return b.deliver(t, delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")})
	}
	store.Stalled.Store(true)
	require.Equal(t, "card.created", opened().hook(t).Event, "a confirmed write needs no further command")
	unchanged := opened()
	requireUnavailable(t, unchanged)
	require.Contains(t, unchanged.Body, "may still apply")
	store.Stalled.Store(false)
	require.Empty(t, opened().hook(t).Event)
}
