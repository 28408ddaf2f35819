package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestRewind_OnlyTheCommentersCloseIgnoresTheOrderOfDeliveries(t *testing.T) {
	t.Parallel()
	second := time.Unix(1_800_000_000, 0)
	moment := Moment{Entry: tracker.Entry{At: second, Seq: 2}, Sender: "mona", Mapping: Mapping{ClosedColumn: "done"}}
	for _, c := range []struct {
		by, to  string
		rewound bool
	}{{"mona", "done", true}, {"lisa", "done", false}, {"mona", "ready", false}} {
		card := &tracker.Card{ColumnID: c.to}
		earlier, _ := moment.Rewind(card, history.Changes{{BoardEvent: tracker.BoardEvent{
			Kind: tracker.KindMoved, Actor: tracker.Actor{ID: c.by}, Entry: tracker.Entry{At: second, Seq: 1},
			Before: &tracker.Snapshot{ColumnID: "todo"}, After: card.Snapshot(),
		}}})
		assert.Equal(t, c.rewound, earlier != nil, "%+v", c)
	}
}
