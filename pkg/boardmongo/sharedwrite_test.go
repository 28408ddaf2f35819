package boardmongo_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestT6_CallsAfterARejectedStatementShareACommand(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	s.needBulkWrite()
	for _, c := range []struct {
		keys, inserted, left string // a letter for each call
		commands             int
	}{
		{"abc", "abc", "", 1},
		{"daefgh", "defgh", "a", 2},
		{"aijbklc", "ijkl", "abc", 3},
		{"man", "m", "an", 1},
		{"abcdefop", "", "abcdefop", 4},
	} {
		s.latest = nil
		keys := strings.Split(c.keys, "")
		inserted, left, err := s.InsertTogether(t.Context(), "audit", keys)
		require.NoError(t, err)
		require.Equal(t, c.inserted, strings.Join(inserted, ""))
		require.Equal(t, c.left, strings.Join(left, ""))
		require.Len(t, s.latest, c.commands, c.keys)
	}
	stored, err := s.Database().Collection("audit").CountDocuments(t.Context(), bson.M{})
	require.NoError(t, err)
	require.EqualValues(t, 13, stored, "a to m")
}

// The removal is one statement for several cards, so the results of the later calls must not shift.
func TestE3_UnderOverloadPendingEventsAreRemovedInASharedCommand(t *testing.T) {
	t.Parallel()
	s, ctx := newSharing(t), t.Context()
	s.needBulkWrite()
	s.Busy()
	s.untilShared(func(tenant string) bool {
		ids := []string{"x", "y", "z"}
		var relayed []*tracker.Card
		for _, id := range ids {
			event := tracker.BoardEvent{EID: tracker.NewBoardEID()}
			card := &tracker.Card{TenantID: tenant, ID: id, Incarnation: "i", Rev: 1, Pending: []tracker.BoardEvent{event}}
			require.NoError(t, s.CardsWrite(ctx, tracker.CardWrite{Next: card, Event: &event})[0])
			relayed = append(relayed, card)
		}
		relayed[2].Pending = nil
		calls := append(s.succeeding(tenant+"other"), func() { assert.NoError(t, s.CardPendingRemove(ctx, tenant, relayed)) })
		s.Overload()
		s.Contend()
		s.together(s.anyWrite, calls...)()

		cards, err := s.CardsGet(ctx, tenant, ids)
		require.NoError(t, err)
		left := make(map[string]int)
		for _, card := range cards {
			left[card.ID] = len(card.Pending)
		}
		require.Equal(t, map[string]int{"x": 0, "y": 0, "z": 1}, left)
		return s.sent(len(calls), "ops")
	})
}

func TestTenantsShareAReadOfTheirEvents(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	require.NoError(t, s.insertEvents("a", 1, 2, 3, 4, 5))
	require.NoError(t, s.insertEvents("b", 4, 2))
	list := func(tenant string, want ...int64) func() {
		return func() {
			events, err := s.EventList(t.Context(), tenant, 1, 4)
			var seqs []int64
			for _, e := range events {
				seqs = append(seqs, e.Seq)
			}
			assert.Equal(t, want, seqs)
			assert.NoError(t, err)
		}
	}
	s.untilShared(func(string) bool {
		s.together(list("nobody"), list("a", 2, 3, 4), list("b", 2, 4))()
		return s.sent(6, "filter", "_id", "$in")
	})
}
