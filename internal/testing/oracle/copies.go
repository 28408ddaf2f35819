package oracle

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Card has what both copies of a card must agree on.
type Card struct {
	Version                   int64
	Board, Column, Title, Due string
	Labels, Assignees         []string
	Locked                    bool
}

func (c Card) sorted() Card {
	c.Labels = slices.Sorted(slices.Values(c.Labels))
	c.Assignees = slices.Sorted(slices.Values(c.Assignees))
	return c
}

// Copies returns triggerd's cards by key.
func Copies(tb testing.TB, store trigger.Store, tenantID string) map[string]*tracker.Card {
	tb.Helper()
	byKey := make(map[string]*tracker.Card)
	params := tracker.CardListParams{TenantID: tenantID, Limit: 200}
	for {
		page, err := store.CardList(tb.Context(), params)
		require.NoError(tb, err)
		for i := range page.Cards {
			stored, err := tracker.CardGet(tb.Context(), store, tenantID, page.Cards[i].ID)
			require.NoError(tb, err)
			require.Nil(tb, byKey[stored.AppKey], "two cards have one key")
			byKey[stored.AppKey] = stored
		}
		if page.Next == nil {
			return byKey
		}
		params.After = page.Next
	}
}

// CheckCopies compares the application's cards with triggerd's, by key.
func CheckCopies(tb testing.TB, own map[string]Card, copies map[string]*tracker.Card) {
	tb.Helper()
	want := make(map[string]Card)
	for key, c := range own {
		want[key] = c.sorted()
	}
	got := make(map[string]Card)
	for key, c := range copies {
		got[key] = Card{
			Version: c.Version, Board: tracker.NameOf(c.BoardID), Column: c.ColumnID, Title: c.Title, Due: c.Due,
			Labels: c.Labels, Assignees: c.Assignees, Locked: c.Locked,
		}.sorted()
	}
	assert.Equal(tb, want, got, "the copies differ")
}
