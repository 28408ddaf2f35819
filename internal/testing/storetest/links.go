package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func (b *suite) TestCardsAreFoundByTheirLinks(t *testing.T) {
	for _, c := range []*tracker.Card{
		{TenantID: tenant, ID: "first", Links: []tracker.Link{{Value: "X", Key: "x"}}},
		{TenantID: tenant, ID: "second", Links: []tracker.Link{{Key: "y"}, {Key: "x"}}},
		{TenantID: tenant, ID: "another", Links: []tracker.Link{{Value: "x", Key: "xx"}}},
		{TenantID: tenant, ID: "none"},
		{TenantID: "other", ID: "foreign", Links: []tracker.Link{{Key: "x"}}},
	} {
		c.Rev = 1
		require.NoError(t, b.store.CardsWrite(t.Context(), tracker.CardWrite{Next: c})[0])
	}
	ids, err := b.store.CardsLinked(t.Context(), tenant, "x")
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"first", "second"}, ids)
}
