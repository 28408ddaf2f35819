package providertest

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (w *closingWorld) editAsPerson(edit tracker.Edit) {
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	_, err := board.Edit(w.t.Context(), tenantID, w.card("one").ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := edit.Apply(card)
		event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
		return card, event, err
	})
	require.NoError(w.t, err)
}

func (w *closingWorld) editTrigger(name string, edit func(*trigger.Subscription)) {
	subs, err := w.Mem.Subscriptions().List(w.t.Context(), tenantID)
	require.NoError(w.t, err)
	for i := range subs {
		if sub := &subs[i]; sub.Name() == name {
			edit(sub)
			sub.Edited(w.Mem.Now())
			require.NoError(w.t, w.Mem.Subscriptions().Save(w.t.Context(), sub))
		}
	}
}

// whileUnconnected calls during while the closing waits for a connection, and then restores the connection.
func (w *closingWorld) whileUnconnected(during func()) {
	w.warn()
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	require.NoError(w.t, w.Mem.Hooks().Delete(w.t.Context(), tenantID, hookID, hook.Revision))
	w.expectOpenAfter(3 * quietWait)
	require.Equal(w.t, trigger.ReasonUnconnected, w.onlyRow("close").Reason)
	during()
	time.Sleep(time.Second)
	hook.Revision = 1
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
}

func TestA3_AMoveWinsWhileATimerIsUnconnected(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.editTrigger("close", func(s *trigger.Subscription) { s.Do.Lock = new(true) })
		w.whileUnconnected(func() { w.editAsPerson(tracker.Edit{Column: "review"}) })
		w.expectOpenAfter(2 * quietWait)
		require.Equal(t, trigger.OutcomeMoveSkipped, w.onlyRow("close").Outcome)
		require.False(t, w.card("one").Locked)
	})
}

func TestA3_AMoveWinsWhileATimerIsAnswered(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.answerDuringPause()
		w.editAsPerson(tracker.Edit{Column: "review"})
		time.Sleep(time.Second)
		w.editTrigger("clear", func(s *trigger.Subscription) { s.Disabled = true })
		w.expectOpenAfter(2 * quietWait)
		require.Equal(t, trigger.OutcomeMoveSkipped, w.onlyRow("close").Outcome)
	})
}

func TestA2_ALaterActionWinsWhileATimerIsUnconnected(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.subscribe("keep", trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"back"}}, Do: &trigger.CardAction{Move: "review"}})
		w.whileUnconnected(func() { w.editAsPerson(tracker.Edit{AddLabels: []string{"back"}}) })
		w.expectOpenAfter(2 * quietWait)
		require.Equal(t, trigger.StateDone, w.onlyRow("close").State)
	})
}
