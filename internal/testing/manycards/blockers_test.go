package manycards

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnArchivedBlockerKeepsItsReason(t *testing.T) {
	onEachTracker(t, 2, func(t *testing.T, w *world, _ string) {
		w.apply(strings.Replace(withParked, "name: Parked", "name: Parked, terminal: true", 1))
		w.reconnect("columns: {open: todo, closed: done, not_planned: dropped}")
		w.apply("triggers:\n  - {name: go, on: {board: team, kinds: [card.labeled]}, wait_for_blockers: true, do: {comment: Go}}")
		cards := items[api.ListedCard](w, "cards")
		blocked := "cards/" + cards[1].ID
		w.call(http.MethodPatch, blocked, api.CardEditBody{BlockedBy: &[]api.CardText{api.CardText(cards[0].ID)}})
		fireAfter := func(column string) {
			for _, to := range []string{column, "parked"} {
				w.call(http.MethodPost, "cards/"+cards[0].ID+"/move", api.MoveBody{Column: to})
				time.Sleep(settle)
			}
			w.call(http.MethodPost, blocked+"/labels", api.NamesBody{Add: []api.NameText{api.NameText("after-" + column)}})
			time.Sleep(settle)
		}
		fireAfter("dropped")
		held := w.rows(trigger.JobDo, trigger.StateHeld)
		require.Len(t, held, 1)
		require.Equal(t, trigger.ReasonNotPlanned, held[0].Reason)
		fireAfter("done")
		require.Equal(t, 1, w.applied())
	})
}
