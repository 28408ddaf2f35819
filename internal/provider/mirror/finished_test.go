package mirror

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAMoveBetweenTerminalColumnsReopensNothing(t *testing.T) {
	t.Parallel()
	statuses := &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "dropped", Column: "dropped"}, {ID: "released", Column: "released"}}}
	setState := func(state string) []provider.Write {
		return []provider.Write{{Field: provider.WriteState, Value: state}}
	}
	release := []provider.Write{{Field: provider.WriteStatus, Value: "released"}}
	for name, c := range map[string]struct {
		m                 Mapping
		state, status, to string
		want              []provider.Write
	}{
		"completed":                 {Mapping{}, stateClosed, "", "archive", nil},
		"not planned":               {Mapping{}, stateNotPlanned, "", "archive", nil},
		"to the closed column":      {Mapping{}, stateNotPlanned, "", "done", setState(stateClosed)},
		"to an open column":         {Mapping{}, stateClosed, "", "todo", setState(stateOpen)},
		"a label has the reason":    {Mapping{Project: statuses, StatusIsLabel: true}, stateClosed, "dropped", "released", nil},
		"the column has a status":   {Mapping{Project: statuses}, stateNotPlanned, "dropped", "released", release},
		"that status is written":    {Mapping{Project: statuses}, stateNotPlanned, "released", "released", nil},
		"the column lacks a status": {Mapping{Project: statuses}, stateClosed, "", "archive", nil},
	} {
		m := c.m
		m.OpenColumn = "todo"
		m.ClosedColumn = "done"
		m.NotPlannedColumn = "dropped"
		m.Terminals = []string{"done", "dropped", "released", "archive"}
		card := &tracker.Card{ColumnID: c.to, External: &tracker.External{}}
		card.Upstream.Facts = map[string]tracker.Fact{m.statusKey(): {Value: c.status}}
		storeFact(&card.Upstream, fieldState, tracker.Fact{Value: c.state})
		assert.Equal(t, c.want, Unsent(m, card), name)
	}
}
