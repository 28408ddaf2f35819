package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestANewMoveSparesFinishedCards(t *testing.T) {
	t.Parallel()
	words := testWords()
	words.Boards[0].Columns = append(words.Boards[0].Columns, tracker.Column{ID: "done", Terminal: true})
	b := opened(words, trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"go"}}, Do: &trigger.CardAction{Move: "ready"}})
	whenAfter := func(changes ...string) string {
		b.send(t, changes...)
		return b.Spec.When
	}
	require.Empty(t, whenAfter(), "a stored trigger stays as it is")
	b.IsNew = true
	require.Equal(t, "!card.finished", whenAfter())
	require.Empty(t, whenAfter("do.move", "done"))
	require.Equal(t, "!card.finished", whenAfter("do.move", "review"))
	require.Empty(t, whenAfter("press", pressRemove+"0"))
	require.Empty(t, whenAfter("do.move", "ready"))
	require.Equal(t, "!card.finished", whenAfter("press", pressRepair+b.repairs()[0].String()))
}
