package providertest

import (
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Dated is an optional interface of an Issue that has a due date.
type Dated interface {
	// SetDue sets the date. "" removes it.
	SetDue(date string)
}

// followsDue sets, changes and removes a due date. With a token, the second change loses its webhook.
func (w *world) followsDue() {
	issue, ok := w.Open("dated").(Dated)
	if !ok {
		return
	}
	sent := w.Webhooks()
	w.send(sent...)
	w.fired()
	if w.Token != "" {
		w.replica.Stop()
		w.start(time.Second)
	}
	w.subscribe("postpone", trigger.SubscriptionSpec{
		On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}, Do: &trigger.CardAction{Due: "2040-01-01"}, // it is skipped
	})
	edits := func() (dates []string) {
		for _, e := range w.Events(w.t) {
			if e.Kind == tracker.KindEdited {
				require.True(w.t, e.DueOnly)
				require.True(w.t, w.Person == "" || w.Person == e.Actor.ID, "the actor is %q", e.Actor.ID)
				dates = append(dates, e.After.Due)
			}
		}
		return dates
	}
	dates := []string{"2037-03-31", "2037-10-25", ""}
	for i, date := range dates {
		issue.SetDue(date)
		webhooks := w.Webhooks()
		sent = append(sent, webhooks...)
		if i != 1 || w.Token == "" {
			w.send(webhooks...)
		}
		w.await(func() bool { return len(edits()) > i })
	}
	slices.Reverse(sent)
	w.send(sent...)
	require.Equal(w.t, map[string]int{"dated: postpone": len(dates)}, w.fired())
	require.Equal(w.t, dates, edits())
}
