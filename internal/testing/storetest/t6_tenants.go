package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (b *suite) TestT6_DirtyFollowsSeqAndCursor(t *testing.T) {
	ctx := t.Context()
	dirty := func() []string {
		// A replica's measure of the database's time may be some milliseconds behind.
		out, err := b.store.HeadsDirty(ctx, b.store.Now().Add(time.Second), 10)
		require.NoError(t, err)
		var ids []string
		for _, d := range out {
			ids = append(ids, d.TenantID)
		}
		return ids
	}
	require.Empty(t, dirty())
	for _, tn := range []string{"t1", "t2"} {
		_, err := b.allocate(ctx, tn, 2)
		require.NoError(t, err)
	}
	require.ElementsMatch(t, []string{"t1", "t2"}, dirty())
	b.putOff(t, "t1")
	require.Equal(t, []string{"t2"}, dirty())
	require.True(t, b.advance(t, "t2", 0, 1))
	require.Equal(t, []string{"t2"}, dirty(), "still ahead of its cursor")
	require.True(t, b.advance(t, "t2", 1, 2))
	require.Empty(t, dirty())
	_, err := b.allocate(ctx, "t2", 1)
	require.NoError(t, err)
	require.Equal(t, []string{"t2"}, dirty())
}
