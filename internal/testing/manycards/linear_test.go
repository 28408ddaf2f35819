package manycards

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestLinear_AMentionIsTheProfilesURL(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s := linear(t, 0)
		standIn := s.transport.(*lineartest.Server)
		issue := standIn.Open("ENG", "Ask @alice")
		issue.Assign("bob")
		w := newWorld(t, boardmem.New(), s)
		const untouched = " @nobody `to @alice` a@alice @alice/team "
		w.apply(strings.Replace(sweepRule, "Inactive.", `"@${card.assignees}`+untouched+`${card.title}"`, 1))
		w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
		time.Sleep(settle)
		_, _, _, comments := issue.Fields()
		require.Len(t, comments, 1)
		require.Contains(t, comments[0], standIn.URL+"/acme/profiles/bob"+untouched)
		require.NotContains(t, comments[0], "/profiles/alice")
	})
}

func TestLinear_ADuplicateBlockerIsAbandoned(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s := linear(t, 0)
		standIn := s.transport.(*lineartest.Server)
		standIn.AddStatus("Canceled", "canceled")
		standIn.AddStatus("Duplicate", "duplicate")
		blockers := make(map[string]*lineartest.Issue)
		for _, status := range []string{"Duplicate", "Done"} {
			blockers[status] = standIn.Open("ENG", "Blocker")
			standIn.Open("ENG", "After "+status).Relate("blocks", blockers[status])
		}
		s.connection += ", blockers: true"
		w := newWorld(t, boardmem.New(), s)
		w.reconnect("columns: {open: todo, closed: done, not_planned: canceled}")
		w.apply("triggers:\n  - {name: go, on: {board: team, to: ready}, wait_for_blockers: true, do: {comment: Go}}")
		for _, card := range []string{"ENG-2", "ENG-4"} {
			w.call(http.MethodPost, "cards/"+card+"/move", api.MoveBody{Column: "ready"})
		}
		time.Sleep(settle)
		require.Zero(t, w.applied())
		for status, blocker := range blockers {
			blocker.Move(status)
		}
		time.Sleep(time.Minute)
		require.Equal(t, 1, w.applied())
		held := w.rows(trigger.JobDo, trigger.StateHeld)
		require.Len(t, held, 1)
		require.Equal(t, "After Duplicate", held[0].Title())
		require.Equal(t, trigger.ReasonNotPlanned, held[0].Reason)
	})
}

func TestLinear_AMoveBetweenTerminalColumnsReopensNothing(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s := linear(t, 0)
		standIn := s.transport.(*lineartest.Server)
		standIn.AddStatus("Dropped", "canceled")
		standIn.AddStatus("Parked", "backlog")
		issue := standIn.Open("ENG", "Old")
		w := newWorld(t, boardmem.New(), s)
		w.apply(strings.Replace(withParked, "name: Parked", "name: Parked, terminal: true", 1))
		card := w.firstCard()
		for _, step := range []struct{ column, status, write string }{
			{"parked", "Parked", "written"},
			{"done", "Done", "written"},
			{"parked", "Done", "can't show this column for a closed issue"},
			{"dropped", "Dropped", "written"},
			{"todo", "Backlog", "written"},
		} {
			w.call(http.MethodPost, card+"/move", api.MoveBody{Column: step.column})
			time.Sleep(time.Minute)
			status, _, _, _ := issue.Fields()
			require.Contains(t, status, step.status)
			require.Contains(t, w.latestWrite(card), step.write)
		}
	})
}
