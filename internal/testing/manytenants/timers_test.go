package manytenants

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Like TestCommandsOfABatchOfManyTenants, the test repeats its batch until it needs no more than the limit.
func TestCommandsOfABatchThatEndsTimers(t *testing.T) {
	t.Parallel()
	const tenants, cardsEach, limit = 20, 2, 16
	log := &commandLog{}
	timer := trigger.SubscriptionSpec{If: trigger.Conditions{Columns: []string{"doing"}}, For: "72h", Do: &trigger.CardAction{AddLabels: []string{"slow"}}}
	w, r, cards := counted(t, tenants, cardsEach, log, timer)
	moveAll := func(column string) (sent []string, timers int) {
		log.take()
		w.apply(r, cards, func(c *card) tracker.CardChange { return c.moved(column) })
		w.awaitQuiet()
		n, err := w.store.Database().Collection("trigger_effects").CountDocuments(t.Context(), bson.M{"state": trigger.StateWaiting})
		require.NoError(t, err)
		return log.take(), int(n)
	}
	wait.Until(t, "a batch within the limit", func() bool {
		_, timers := moveAll("doing")
		require.Equal(t, len(cards), timers)
		sent, timers := moveAll("todo")
		require.Zero(t, timers)
		t.Log(len(sent), sent)
		return len(sent) <= limit
	})
}
