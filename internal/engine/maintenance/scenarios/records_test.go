package scenarios_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countedRows counts the finished rows that are listed.
type countedRows struct {
	*enginetest.Faults
	n int
}

func (c *countedRows) EffectsOver(ctx context.Context, tenantID, afterID string, below int64, limit int) ([]trigger.EffectSeq, error) {
	rows, err := c.Faults.EffectsOver(ctx, tenantID, afterID, below, limit)
	c.n += len(rows)
	return rows, err
}

func TestW27_TheJanitorReadsManyRecordsOnceADay(t *testing.T) {
	const day = 24 * time.Hour
	b := enginetest.Embedded(t)
	records := slices.Repeat([]*trigger.Run{{Work: &trigger.RunWork{}}}, 600)
	b.StoreFinished(t, append(records, nil)...)
	read := &countedRows{Faults: b.Faults}
	j := b.Janitor()
	j.Outbox = read
	cleanAfter := func(d time.Duration) []trigger.Effect {
		read.n = 0
		b.Pass(d)
		require.NoError(t, j.Clean(t.Context()))
		return b.Rows(t)
	}
	require.Len(t, cleanAfter(89*day), len(records))
	require.Len(t, cleanAfter(time.Hour), len(records))
	require.Zero(t, read.n)
	require.Empty(t, cleanAfter(day))
}
