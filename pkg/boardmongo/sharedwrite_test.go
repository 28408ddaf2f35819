package boardmongo_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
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
