package boardmongo_test

import (
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The first rows of a line are read from its index, however long it is.
func TestW18_ALongLineIsNotScanned(t *testing.T) {
	t.Parallel()
	const cards = 40
	w := newWaitingTenant(t, 0)
	w.subscribe("timed", trigger.SubscriptionSpec{Order: trigger.OrderTrigger})
	w.create("timed", cards)
	w.settle()
	require.Equal(t, cards-1, w.count(trigger.StateWaiting))

	w.sent.reset()
	line, err := w.store.EffectsInLine(t.Context(), waiter, "timed", 2)
	require.NoError(t, err)
	require.Len(t, line, 2)
	plan := planOf(t, w.store, w.sent.finds()[0].body)
	require.Equal(t, []string{"line"}, plan.Indexes)
	require.LessOrEqual(t, plan.Read, 3)

	w.sent.reset()
	_, err = w.store.EffectsInLines(t.Context(), waiter, []string{"empty", "timed"}, 2)
	require.NoError(t, err)
	require.Len(t, w.sent.finds(), 1)
	require.LessOrEqual(t, planOf(t, w.store, w.sent.finds()[0].body).Read, 10)
}

func TestW18_ConcurrentReadsOfLinesShareCommands(t *testing.T) {
	t.Parallel()
	const cards, readers = 20, 400
	w := newWaitingTenant(t, 0)
	w.subscribe("timed", trigger.SubscriptionSpec{Order: trigger.OrderCard})
	w.create("timed", cards)
	w.settle()

	w.sent.reset()
	begin := make(chan struct{})
	var reads sync.WaitGroup
	for i := range readers {
		reads.Go(func() {
			cardID := "timed" + strconv.Itoa(i%cards)
			key := "timed/" + cardID
			<-begin
			lines, err := w.store.EffectsInLines(t.Context(), waiter, []string{key}, 1+i%3)
			if assert.NoError(t, err) && assert.Len(t, lines[key], 1) {
				assert.Equal(t, cardID, lines[key][0].CardID)
			}
		})
	}
	close(begin)
	reads.Wait()
	require.Less(t, len(w.sent.finds()), readers)
}
