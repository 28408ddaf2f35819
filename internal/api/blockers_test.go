package api

import (
	"math/rand/v2"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// withWaits runs a scenario with the cards work-1 to work-3, and a trigger "s" for the label "go".
func withWaits(t *testing.T, spec map[string]any, scenario func(t *testing.T, w *previewed, at func(...string) string)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := startPreviewed(t, rand.New(rand.NewPCG(1, 0)), nil, func(w *previewed) {
			require.NoError(t, w.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "b", Revision: 1, BotSpec: pullBot}))
		})
		at := func(parts ...string) string { return client.Path(append([]string{"tenants", "acme"}, parts...)...) }
		spec["name"], spec["bot"], spec["if"] = "s", "b", trigger.Conditions{LabelsAll: []string{"go"}}
		w.call(t, at("subscriptions"), spec, nil)
		scenario(t, w, at)
	})
}

// everywhere labels work-1, and returns what the preview, explain, the list of launches and the board say.
func (w *previewed) everywhere(t *testing.T, at func(...string) string) (ops.Foreseen, *ops.Explanation, []Effect) {
	t.Helper()
	add := NamesBody{Add: []NameText{"go"}}
	var preview Page[ops.Preview]
	w.call(t, at("cards", "work-1", "preview"), PreviewBody{NamesBody: add}, &preview)
	w.call(t, at("cards", "work-1", "labels"), add, nil)
	time.Sleep(5 * time.Second)
	explained, err := ops.NewExplainer(w.store).Explain(t.Context(), "acme", w.cards[0], "s")
	require.NoError(t, err)
	var list Page[Effect]
	_, err = w.api.Get(t.Context(), at("effects"), url.Values{"state": {"waiting"}}, &list)
	require.NoError(t, err)
	var view BoardView
	_, err = w.api.Get(t.Context(), at("boards", "work", "view"), nil, &view)
	require.NoError(t, err)
	require.Zero(t, view.Sums)
	for _, column := range view.Columns {
		for _, card := range column.Cards {
			if card.Run != nil {
				list.Items = append(list.Items, *card.Run)
			}
		}
	}
	require.Len(t, list.Items, 2)
	causes, err := ops.CountCauses(t.Context(), w.store, "acme")
	require.NoError(t, err)
	require.Zero(t, causes.Causes, "waiting needs no attention")
	return preview.Items[0].Waits[0], explained, list.Items
}

func TestBlockersAreCheckedAndNamed(t *testing.T) {
	withWaits(t, map[string]any{"wait_for_blockers": true}, func(t *testing.T, w *previewed, at func(...string) string) {
		block := func(card string, by ...CardText) error {
			_, err := w.api.Do(t.Context(), client.Request{Method: http.MethodPatch, Path: at("cards", card), Body: CardEditBody{BlockedBy: &by}}, nil)
			return err
		}
		require.NoError(t, block("work-1", "WORK-2"))
		require.NoError(t, block("work-2", "work-3"))
		require.ErrorContains(t, block("work-1", "work-2", "work-9"), "there is no card work-9")
		require.ErrorContains(t, block("work-1", "work-1"), "can't block itself")
		require.ErrorContains(t, block("work-3", "work-1"), "work-3 is blocked by work-1, which is blocked by work-2, which is blocked by work-3")
		require.ErrorContains(t, w.api.Post(t.Context(), at("cards"), CardBody{Board: "work", Column: "ready", Title: "x", BlockedBy: []CardText{"work-9"}}, nil), "work-9")

		foreseen, explained, effects := w.everywhere(t, at)
		require.Equal(t, "the card is blocked by work-2", foreseen.Short)
		require.Equal(t, foreseen.Short, explained.Short)
		for _, e := range effects {
			require.Equal(t, []string{"work-2"}, e.Blockers)
		}

		_, err := w.board.Edit(t.Context(), "acme", w.cards[2], func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			event, err := tracker.Edit{TrackerBlockedBy: &[]string{w.cards[1]}}.Apply(card)
			return card, event, err
		})
		require.NoError(t, err)
		const cycle = "work-2 is blocked by work-3, which is blocked by work-2"
		explained, err = ops.NewExplainer(w.store).Explain(t.Context(), "acme", w.cards[0], "s")
		require.NoError(t, err)
		require.Contains(t, explained.Sentence, cycle)
		var health ops.HealthReport
		_, err = w.api.Get(t.Context(), at("status"), nil, &health)
		require.NoError(t, err)
		require.Contains(t, health.Troubles, ops.Trouble{Kind: ops.TroubleBlockerCycle, Severity: ops.SeverityWarning, Tenant: "acme", Cause: cycle})

		_, err = w.api.Do(t.Context(), client.Request{Method: http.MethodDelete, Path: at("subscriptions", "s")}, nil)
		require.NoError(t, err)
		time.Sleep(5 * time.Second)
		row, err := w.store.EffectGet(t.Context(), "acme", effects[0].ID)
		require.NoError(t, err)
		require.Equal(t, trigger.OutcomeSubscriptionGone, row.Outcome)
	})
}

func TestForIsCheckedAndSaysWhenItIsDue(t *testing.T) {
	withWaits(t, map[string]any{"for": "3 days"}, func(t *testing.T, w *previewed, at func(...string) string) {
		due := w.store.Now().Add(72 * time.Hour).UTC()
		foreseen, explained, effects := w.everywhere(t, at)
		require.Equal(t, "it is due at "+due.Format(time.RFC3339), foreseen.Short)
		require.Equal(t, foreseen.Short, explained.Short)
		for _, e := range effects {
			require.WithinDuration(t, due, *e.NotBefore, 0)
		}
		for _, c := range []struct {
			field, delay string
			on           trigger.EventFilter
		}{
			{"for", "soon", trigger.EventFilter{BoardID: "work", To: "ready"}},
			{"for", "0", trigger.EventFilter{BoardID: "work", To: "ready"}},
			{"for", "1h", trigger.EventFilter{BoardID: "work"}},
			{"for", "1h", trigger.EventFilter{Schedule: "@daily"}},
			{"for", "1h", trigger.EventFilter{BoardID: "work", To: "ready", Command: "fix"}},
			{"on.kinds[0]", "1h", trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindRunFailed}}},
		} {
			err := w.api.Post(t.Context(), at("subscriptions"), map[string]any{"name": "t", "bot": "b", "for": c.delay, "on": c.on}, nil)
			require.ErrorContains(t, err, c.field+":", "%+v", c)
		}
	})
}
