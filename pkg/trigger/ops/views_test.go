package ops

import (
	"context"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestFields_Activity(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		uncounted := struct{ trigger.Store }{w.Store} // no trigger.LaunchCounter, like MongoDB
		for _, store := range []trigger.Store{w.Store, uncounted} {
			see(ReadOverview(t.Context(), store, partialrows.Tenant))
			see(ReadBotHealth(t.Context(), store, partialrows.Tenant, w.Bots))
			see(NewExplainer(store).Day(t.Context(), partialrows.Tenant))
		}
		see(NewExplainer(w.Store).Stats(t.Context(), partialrows.Tenant, w.Subs))
		for i := range w.Subs {
			see(NewExplainer(w.Store).RecentLog(t.Context(), partialrows.Tenant, w.Subs[i].ID, 5))
		}
	})
}

func TestFields_Health(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		health := &Health{Store: w.Store, Served: true, Config: func(context.Context, string) ([]Trouble, error) { return nil, nil }}
		see(health.Check(t.Context(), partialrows.Tenant))
		see(Causes(t.Context(), w.Store, CausesParams{TenantID: partialrows.Tenant, Effects: 10}))
		see(Late(t.Context(), w.Store, partialrows.Tenant))
	})
}

func TestFields_Inbox(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		see(ReadInbox(t.Context(), w.Store, partialrows.Tenant, true))
	})
}

func TestFields_Waits(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for _, bot := range w.Bots {
			row := &trigger.Effect{TenantID: partialrows.Tenant, State: trigger.StatePending, BotID: bot.ID, Lane: trigger.LaneBot(bot.ID)}
			c, err := readCapacity(t.Context(), w.Store, nil, row)
			see(c.free, err)
			for _, row.CardID = range append([]string{"another card"}, partialrows.Cards...) {
				see(Waits(t.Context(), w.Store, row))
			}
		}
	})
}

// The view's launches are whole rows, since the API returns them like those of a list.
func TestFields_BoardView(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		view, err := NewExplainer(w.Store).BoardView(t.Context(), BoardViewParams{TenantID: partialrows.Tenant, BoardID: partialrows.Board})
		see(view, err)
		for _, card := range view.Columns[0].Cards {
			see(card.firedAt, nil)
		}
	})
}

func TestFields_Fsck(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		see((&Fsck{Store: w.Store, StuckAfter: time.Second}).look(t.Context(), nil))

		// A row shows since when the revision of its trigger has been in force.
		look := &fsckLook{Store: w.Store, out: new(FsckReport)}
		for _, row := range w.Rows {
			by := &firing{
				revision: 1, known: w.Store.Now().Add(-time.Hour), effect: func(string) string { return row.ID },
				fires: func(*trigger.Event, *match.Facts) bool { return true },
			}
			err := look.owed(t.Context(), partialrows.Tenant, []trigger.Event{row.Event}, []*firing{by})
			see(by.known, err)
		}
	})
}

func TestFields_Explain(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		explainer := NewExplainer(w.Store)
		explainer.Time = time.Hour
		for _, card := range partialrows.Cards {
			all, _, err := explainer.ExplainAll(t.Context(), partialrows.Tenant, card, "")
			see(all, err)
		}
	})
}
