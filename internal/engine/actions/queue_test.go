package actions

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countedRows is an outbox that lists rows by their ids, and counts them.
type countedRows struct {
	trigger.EffectOutbox
	byID              map[string]trigger.Effect
	read, largestPage int
}

func (o *countedRows) EffectList(_ context.Context, q trigger.EffectQuery) (found []trigger.Effect, _ error) {
	for _, id := range q.IDs {
		found = append(found, o.byID[id])
	}
	o.read += len(found)
	o.largestPage = max(o.largestPage, len(found))
	return found, nil
}

func TestA2_ActionsThatEndTogetherReadEachRowOnce(t *testing.T) {
	t.Parallel()
	const held = 400
	now := time.Now()
	actions := make([]trigger.Effect, held+1)
	for i := range actions {
		subID := fmt.Sprintf("rule-%03d", i)
		actions[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", 1), subID), TenantID: "acme", CardID: "card", EventSeq: 1, SubscriptionID: subID,
			Kind: trigger.KindAction, Lane: trigger.LaneActions, State: trigger.StateHeld, Reason: trigger.ReasonStorm,
		}
	}
	waiting := &actions[held]
	waiting.State = trigger.StatePending
	waiting.NotBefore = now.Add(time.Second)
	waiting.Postponed = &trigger.Postponement{Cause: string(waitcause.EarlierWork)}

	var queues Queues
	outbox := &countedRows{byID: make(map[string]trigger.Effect)}
	q, err := queues.lock(t.Context(), waiting)
	require.NoError(t, err)
	for _, row := range actions {
		outbox.byID[row.ID] = row
		q.entries = append(q.entries, entryOf(&row))
		q.listed++
	}
	queues.unlock(q)

	for i := range held {
		next, err := queues.Next(t.Context(), outbox, &actions[i], now)
		require.NoError(t, err)
		require.Equal(t, waiting, next)
	}
	require.LessOrEqual(t, outbox.read, 2*held, "each held row once, and the waiting row for each of them")
	require.LessOrEqual(t, outbox.largestPage, searchPageMax)
}
