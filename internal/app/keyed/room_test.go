package keyed_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("n", i))
	}
	return names
}

func TestALabelOfAGroupDisplacesNoUnstoredLabel(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		group := []tracker.BoardLabel{{ID: "high", Group: "Priority"}, {ID: "low", Group: "Priority"}}
		change := tracker.BoardChange{Board: "work", Version: 1, Columns: []tracker.Column{{ID: "todo"}}, Labels: group}
		_, err := keyed.ApplyBoardChange(t.Context(), w.Store, w.Board, tenant, change)
		require.NoError(t, err)
		w.create("full", append(numbered(98), "low", "unstored")...)

		state := &tracker.CardState{Column: "todo", Labels: append(numbered(98), "high")}
		w.apply(tracker.CardChange{Key: "full", Version: 2, Actor: "u", AddLabels: []string{"high"}, State: state})
		card, err := w.Board.CardGet(t.Context(), tenant, tracker.KeyedCardID("full"))
		require.NoError(t, err)
		require.Equal(t, append(numbered(98), "unstored", "high"), card.Labels)
	})
}

func TestUnstoredValuesGiveWayOnlyToAFullCard(t *testing.T) {
	run(t, nil, func(t *testing.T, w *world) {
		for theirs, kept := range map[int][]string{98: {"a", "b"}, 99: {"a"}, 100: nil} {
			key := fmt.Sprint("card-", theirs)
			content := in("todo")
			content.Labels = []string{"a", "b"}
			content.Assignees = []string{"a", "b"}
			w.apply(tracker.CardChange{Key: key, Version: 1, Actor: "u", Create: content})

			names := numbered(theirs)
			state := &tracker.CardState{Column: "ready", Labels: names, Assignees: names}
			w.apply(tracker.CardChange{Key: key, Version: 2, Actor: "u", Move: "ready", AddLabels: names, Assign: names, State: state})
			card, err := w.Board.CardGet(t.Context(), tenant, tracker.KeyedCardID(key))
			require.NoError(t, err)
			require.Equal(t, "ready", card.ColumnID)
			require.Equal(t, append(kept, names...), card.Labels)
			require.Equal(t, append(kept, names...), card.Assignees)
		}
	})
}
