package keyed_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("n", i))
	}
	return names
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
