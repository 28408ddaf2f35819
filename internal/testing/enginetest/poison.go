package enginetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// PoisonByUnreadableCard makes the event of a card poison because the card can't be read: the
// event came without a snapshot. It returns the poison row.
func (b *Bundle) PoisonByUnreadableCard(t *testing.T, card string) *trigger.Effect {
	t.Helper()
	ctx := t.Context()
	seq, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	bare := b.LateEvent(seq)
	bare.After, bare.CardID = nil, card
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{bare}))
	b.SetCut(func(point string) error {
		if strings.HasPrefix(point, "Card") {
			return ErrCut
		}
		return nil
	})
	for range engine.PoisonTries {
		_, err := b.Tail.Drain(ctx, Tenant)
		require.ErrorIs(t, err, ErrCut)
	}
	b.Pass(engine.PoisonAfter)
	b.Drain(t)
	b.SetCut(nil)
	row := b.Row(t, trigger.PoisonID(trigger.EventID(Tenant, seq)))
	require.Equal(t, trigger.StateFailed, row.State)
	require.Equal(t, trigger.LaneEvents, row.Lane)
	return row
}

// PoisonRow is the row that an event leaves whose matching panicked.
func (b *Bundle) PoisonRow(e trigger.Event) trigger.Effect {
	now := b.Now()
	return trigger.Effect{
		ID: trigger.PoisonID(e.ID()), TenantID: Tenant, Kind: trigger.KindEvent, Lane: trigger.LaneEvents,
		State: trigger.StateFailed, Reason: trigger.ReasonPoison, EventSeq: e.Seq, CardID: e.CardID, Event: e,
		Errors: []trigger.AttemptError{{At: now, Message: "panic"}}, CreatedAt: now, UpdatedAt: now,
	}
}
