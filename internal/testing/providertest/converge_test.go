package providertest

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// changeUnlogged changes a card without an event, so that nothing is written back.
func (w *virtualWorld) changeUnlogged(title string, change func(*tracker.Card)) {
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	_, err := board.Change(w.t.Context(), tenantID, w.card(title).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		change(card)
		return card, nil, nil
	})
	require.NoError(w.t, err)
}

// asEcho makes a change on the tracker, and leaves the card as if that had counted as an echo: only its mirror has it.
func (w *virtualWorld) asEcho(title string, change func()) {
	was, err := tracker.CardGet(w.t.Context(), w.Mem, tenantID, w.card(title).ID)
	require.NoError(w.t, err)
	change()
	time.Sleep(soon)
	w.changeUnlogged(title, func(card *tracker.Card) {
		card.Labels = was.Labels
		card.ColumnID = was.ColumnID
		card.Upstream.Confirmed = was.Upstream.Confirmed
		card.Upstream.Confirmed.Rev = card.Rev
	})
}

func TestCardsConvergeAfterConfirmedWrites(t *testing.T) {
	t.Parallel()
	onEachFeed(t, func(t *testing.T, w *virtualWorld) {
		labeled, closed, local := w.open("labeled"), w.open("closed"), w.open("local")
		labeled.label("agent")
		time.Sleep(time.Hour)
		w.connect()
		w.edit("labeled", tracker.Edit{AddLabels: []string{"seen"}, RemoveLabels: []string{"agent"}})
		w.edit("local", tracker.Edit{AddLabels: []string{"seen"}})
		w.edit("closed", tracker.Edit{Column: "done"})
		time.Sleep(soon)
		w.edit("closed", tracker.Edit{Column: "backlog"})
		time.Sleep(2 * time.Minute)

		local.unlabel("seen")
		w.asEcho("closed", closed.finish)
		w.asEcho("labeled", func() {
			labeled.unlabel("seen")
			labeled.label("agent")
		})
		require.Empty(t, w.card("local").Labels)
		w.changeUnlogged("local", func(card *tracker.Card) { card.SetLabel("seen") })
		fired := w.fired()
		time.Sleep(time.Hour + catchUp)

		require.Equal(t, []string{"agent"}, w.card("labeled").Labels)
		require.Equal(t, "done", w.card("closed").ColumnID)
		require.Equal(t, []string{"seen"}, w.card("local").Labels, "its latest local change was not written")
		require.Equal(t, fired, w.fired())
	})
}
