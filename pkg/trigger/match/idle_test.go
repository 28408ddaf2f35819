package match

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnlyATestOfTheColumnSelectsFinishedCards(t *testing.T) {
	t.Parallel()
	boards := map[string]*tracker.Board{"work": {ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "duplicate", Terminal: true}}}}}
	card := &tracker.Card{BoardID: "work", ColumnID: "duplicate"}
	for when, want := range map[string]bool{
		`card.column != "backlog" && !("duplicate" in card.labels)`:     false,
		`card.column != "backlog" && !card.title.contains('duplicate')`: false,
		`card.column != "backlog" // not "duplicate"`:                   false,
		`card.column == "duplicate"`:                                    true,
		`card.column in ["done", 'duplicate']`:                          true,
		`fold(card.column).startsWith("duplicate")`:                     true,
		`["duplicate"].exists(c, c == card.column)`:                     true,
	} {
		s := &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "work", Schedule: "@daily"}, When: when}}
		m, err := New(s)
		require.NoError(t, err)
		selected, err := m.WithBoards(boards).Selects(new(m.SweepEvent(&trigger.Sweep{}, card)), card)
		require.NoError(t, err)
		assert.Equal(t, want, selected, when)
	}
}
