package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func (b *suite) card(t *testing.T, id string) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), b.store, tenant, id)
	require.NoError(t, err)
	return card
}
