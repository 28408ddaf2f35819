package engine_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/projections"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestProjectionCares(t *testing.T) {
	t.Parallel()
	p := projection("p", "b1", "b2", "open", "next", "done", "shipped")
	p.ActiveFromSeq = 6
	with := func(change func(*trigger.Projection)) trigger.Projection {
		q := p
		change(&q)
		return q
	}
	elsewhere := snap("open")
	elsewhere.BoardID = "b9"
	for name, c := range map[string]struct {
		p    trigger.Projection
		e    *trigger.Event
		want bool
	}{
		"created":                 {p, event(tracker.KindCreated, nil, snap("open")), true},
		"moved":                   {p, event(tracker.KindMoved, snap("open"), snap("done")), true},
		"from an unmapped column": {p, event(tracker.KindMoved, snap("idea"), snap("done")), true},
		"from another board":      {p, event(tracker.KindMoved, elsewhere, snap("open")), true},
		"first seen":              {p, event(tracker.KindEdited, snap("open"), snap("open"), func(e *trigger.Event) { e.CardRev = 1 }), true},
		"by a bot":                {p, event(tracker.KindMoved, snap("open"), snap("done"), by(tracker.ActorBot, "x")), true},
		"found there":             {p, event(tracker.KindProjected, snap("open"), snap("open")), true},
		"to an unmapped column":   {p, event(tracker.KindMoved, snap("open"), snap("idea")), false},
		"stayed":                  {p, event(tracker.KindEdited, snap("open"), snap("open")), false},
		"deleted":                 {p, event(tracker.KindDeleted, nil, snap("open")), false},
		"on another board":        {p, event(tracker.KindCreated, nil, elsewhere), false},
		"without a snapshot":      {p, event(tracker.KindCreated, nil, nil), false},
		"of another source":       {p, event(tracker.KindCreated, nil, snap("open"), func(e *trigger.Event) { e.Source = "run" }), false},
		"before it was enabled":   {with(func(q *trigger.Projection) { q.ActiveFromSeq = 7 }), event(tracker.KindCreated, nil, snap("open")), false},
		"disabled":                {with(func(q *trigger.Projection) { q.Disabled = true }), event(tracker.KindCreated, nil, snap("open")), false},
	} {
		require.Equal(t, c.want, projections.Projects(&c.p, c.e), name)
	}
}

func projection(id, from, to string, columns ...string) trigger.Projection {
	p := trigger.Projection{TenantID: "acme", ID: id, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: from, ToBoardID: to, Columns: map[string]string{}}}
	for i := 0; i+1 < len(columns); i += 2 {
		p.Columns[columns[i]] = columns[i+1]
	}
	return p
}
