package ops

import (
	"context"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Views use display names in their sentences. If a name can't be read, the sentence has the id.

// withNames returns a copy of an event, whose verdicts and templates have display names.
func withNames(e *trigger.Event, names tracker.NameSource) *trigger.Event {
	named := *e
	named.Names = names
	return &named
}

// actorOf returns the event's actor with its display name.
func actorOf(e *trigger.Event) tracker.Actor { return display.On(e.Names, e.BoardID).Actor(e.Actor) }

// nameRows prepares a page of a tenant's rows for their sentences, which name people, labels and boards.
func nameRows(ctx context.Context, store trigger.Tables, tenantID string, rows []*trigger.Effect) {
	source := declared.NewNames(ctx, store.Boards(), store, tenantID)
	for _, row := range rows {
		if row.CardID != "" && !row.Event.OfKeyedCard() { // this saves the tenants without an application a read
			continue
		}
		row.Event.Names = source
		names := display.On(source, row.Event.BoardID)
		if row.Skipped != nil {
			skipped := *row.Skipped
			skipped.By = names.Actor(skipped.By)
			skipped.Board = names.Other(skipped.Board).Board()
			row.Skipped = &skipped
		}
		if row.Left != nil {
			left := *row.Left
			left.By = names.Actor(left.By)
			left.Board = names.Other(left.Board).Board()
			row.Left = &left
		}
	}
}

// isMemberView reports whether a member reads what is computed from a store.
func isMemberView(store trigger.Tables) bool {
	_, is := store.(member.View)
	return is
}
