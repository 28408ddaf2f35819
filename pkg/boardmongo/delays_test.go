package boardmongo_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The reads of an outage use their indexes, and read no row of a tenant whose bot works.
func TestIndexesAreUsedForDelays(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	ctx := t.Context()
	var lanes []failures.Lane
	for i := range 6 {
		n := outage.NewTenant(t, store, i)
		ordered := n.Untried()
		ordered.State = trigger.StateWaiting
		ordered.Reason = trigger.ReasonOrder
		ordered.OrderKey = "line"
		n.Add(t, store, n.Untried(), ordered, n.Row("a.example", 503))
		if i%3 == 0 {
			n.Add(t, store, n.Retried("a.example", 503), n.Busy(time.Now()))
			lanes = append(lanes, failures.Lane{TenantID: n.ID, Name: ordered.Lane})
		}
	}
	reader := store.Delays()
	for _, q := range []struct {
		index string
		rows  int
		read  func(failures.Visit) (bool, error)
	}{
		{"delayed", 4, func(visit failures.Visit) (bool, error) { return reader.Delayed(ctx, visit) }},
		{"live_tenant_lane", 6, func(visit failures.Visit) (bool, error) { return reader.Live(ctx, lanes, visit) }},
		{"line", 2, func(visit failures.Visit) (bool, error) { return reader.Ordered(ctx, lanes, visit) }},
	} {
		mon.reset()
		visited := 0
		cut, err := q.read(func(*trigger.Effect) { visited++ })
		require.NoError(t, err)
		require.False(t, cut)
		require.Equal(t, q.rows, visited, q.index)
		require.Equal(t, 1, mon.count(), q.index)
		plan := planOf(t, store, mon.finds()[0].body)
		require.Equal(t, []string{q.index}, plan.Indexes)
		require.Equal(t, q.rows, plan.Read, q.index)
		require.False(t, plan.Sorts, q.index)
	}
}
