package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func (b *suite) TestE1_AWriteReplacesComments(t *testing.T) {
	b.create(t, "c1", "open")
	write := func(prev *tracker.Card, id string, keep *[]tracker.Comment) error {
		next := prev.Clone()
		next.Rev++
		next.LastWrite = id
		return b.store.CardsWrite(t.Context(), tracker.CardWrite{
			PrevIncarnation: prev.Incarnation, PrevRev: prev.Rev, Prev: prev, Next: next, Comment: &tracker.Comment{ID: id}, KeepComments: keep,
		})[0]
	}
	require.NoError(t, write(b.card(t, "c1"), "k1", nil))
	stale := b.card(t, "c1")
	require.NoError(t, write(stale, "k2", nil))
	require.ErrorIs(t, write(stale, "lost", &[]tracker.Comment{{ID: "k1"}}), tracker.ErrConflict)
	require.NoError(t, write(b.card(t, "c1"), "k3", &[]tracker.Comment{{ID: "k2"}}))
	comments, err := b.store.CardComments(t.Context(), tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, []tracker.Comment{{ID: "k2"}, {ID: "k3"}}, comments)
}
