package providertest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Planned is an Issue that has the fields of provider.Info.Planning.
type Planned interface {
	// Plan sets one of them to High or Low. "" removes the value.
	Plan(field, value string)
}

// Plans runs the suite's tests of planning fields and of columns.not_planned, for a real tracker.
func Plans(t *testing.T, newSubject func() Subject) {
	t.Helper()
	newWorld(t, newSubject(), false).followsPlanning()
	newWorld(t, newSubject(), false).givesUp()
}

// cardNamed returns the card with a title, once there is one.
func (w *world) cardNamed(title string) (card *tracker.Card) {
	w.t.Helper()
	w.await(func() bool {
		page, err := w.Mem.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenantID, BoardID: boardID, Limit: 100})
		require.NoError(w.t, err)
		if at := slices.IndexFunc(page.Cards, func(c tracker.Card) bool { return c.Title == title }); at >= 0 {
			card = &page.Cards[at]
		}
		return card != nil
	})
	return card
}

// changeHere changes a card on the board, as a person.
func (w *world) changeHere(title string, change func(*tracker.Card) (*tracker.BoardEvent, error)) {
	w.t.Helper()
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	id := w.cardNamed(title).ID
	_, err := board.Change(w.t.Context(), tenantID, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := change(card)
		if event != nil {
			event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}
		}
		return card, event, err
	})
	require.NoError(w.t, err)
	_, err = board.Relay.Card(w.t.Context(), tenantID, id)
	require.NoError(w.t, err)
}

// nextWebhooks waits for a webhook, and returns the new ones.
func (w *world) nextWebhooks() (webhooks []Webhook) {
	w.t.Helper()
	w.await(func() bool {
		webhooks = w.Webhooks()
		return len(webhooks) > 0
	})
	return webhooks
}

// followsPlanning sets, changes and removes each field. With a token, the second change loses its webhook.
func (w *world) followsPlanning() {
	issue := w.Open("planned").(Planned)
	sent := w.nextWebhooks()
	w.send(sent...)
	require.WithinDuration(w.t, time.Now(), w.cardNamed("planned").OpenedAt, time.Hour)
	w.fired()
	if w.Token != "" {
		w.replica.Stop()
		w.start(time.Second)
	}
	note := &trigger.CardAction{Comment: "Noted"}
	w.subscribe("edited", trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}, Do: note})
	w.subscribe("unrelated", trigger.SubscriptionSpec{When: `card.title == "planned"`, Do: note})
	changes := func() []trigger.Event {
		return slices.DeleteFunc(w.Events(w.t), func(e trigger.Event) bool { return e.Kind != tracker.KindPlanningChanged })
	}
	want := make(map[string]int)
	made := 0
	for _, field := range providers.Of(&w.Spec).Info().Planning {
		onlyPolled := w.Spec.IsGitHub() && field == provider.Priority
		if onlyPolled && w.Token == "" {
			continue
		}
		w.subscribe(field, trigger.SubscriptionSpec{When: fmt.Sprintf(`card.%s == "Low"`, field), Do: note})
		want["planned: "+field] = 1
		for i, value := range []string{"High", "Low", ""} {
			issue.Plan(field, value)
			var webhooks []Webhook
			if !onlyPolled {
				webhooks = w.nextWebhooks()
			}
			sent = append(sent, webhooks...)
			if i != 1 || w.Token == "" {
				w.send(webhooks...)
			}
			w.await(func() bool { return len(changes()) > made })
			e := changes()[made]
			made++
			require.Equal(w.t, value, *e.After.Planning.Field(field))
			require.True(w.t, w.Person == "" || w.Person == e.Actor.ID, "the actor is %q", e.Actor.ID)
			require.True(w.t, e.IsActivity())
			require.False(w.t, e.Decides())
		}
	}
	slices.Reverse(sent)
	w.send(sent...)
	require.Equal(w.t, want, w.fired())
	require.Len(w.t, changes(), made)
}

// forgetPlanning leaves a card as 0.6.0 has stored it.
func forgetPlanning(card *tracker.Card) (*tracker.BoardEvent, error) {
	card.Planning = tracker.Planning{}
	card.OpenedAt = time.Time{}
	maps.DeleteFunc(card.Upstream.Facts, func(key string, _ tracker.Fact) bool { return strings.HasPrefix(key, "planning/") })
	return nil, nil
}

// completesPlanning lets each type of trigger meet a card of 0.6.0, whose issue has a value.
func (w *world) completesPlanning() {
	field := providers.Of(&w.Spec).Info().Planning[0]
	w.Open("older").(Planned).Plan(field, "High")
	w.send(w.Webhooks()...)
	w.fired()
	for name, spec := range map[string]trigger.SubscriptionSpec{
		"event": {On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindAssigned}}},
		"timer": {For: "1s"},
		"sweep": {On: trigger.EventFilter{BoardID: boardID, Schedule: "0 0 1 1 *"}},
	} {
		spec.Do = &trigger.CardAction{Comment: "Noted"}
		spec.When = "!has(card." + field + ")"
		if w.Token == "" {
			require.NotEqual(w.t, trigger.OutcomeNoLongerMatches, w.meetOlderCard(name, spec), "%s: nobody can be asked", name)
			continue
		}
		require.Equal(w.t, trigger.OutcomeNoLongerMatches, w.meetOlderCard(name+"-without", spec), name)
		spec.When = "card." + field + ` == "High"`
		require.NotEqual(w.t, trigger.OutcomeNoLongerMatches, w.meetOlderCard(name+"-with", spec), name)
	}
	require.Equal(w.t, 3, w.cardNamed("older").CommentCount)
}

// meetOlderCard returns the outcome of a new trigger's row for a card that lacks its planning fields.
func (w *world) meetOlderCard(name string, spec trigger.SubscriptionSpec) trigger.Outcome {
	ctx := w.t.Context()
	w.changeHere("older", forgetPlanning)
	s := &trigger.Subscription{TenantID: tenantID, ID: name, SubscriptionSpec: spec}
	s.Edited(w.Mem.Now())
	if s.Sweeps() {
		s.Schedule.NextAt = w.Mem.Now()
		s.Schedule.DueAt = s.Schedule.NextAt
	}
	require.NoError(w.t, w.Mem.Subscriptions().Save(ctx, s))
	if len(spec.On.Kinds) > 0 {
		w.changeHere("older", tracker.Edit{Assign: []string{name}}.Apply)
	}
	var rows []trigger.Effect
	w.await(func() bool {
		var err error
		rows, err = w.Mem.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: name}, Limit: 10})
		require.NoError(w.t, err)
		return len(rows) > 0 && rows[0].State == trigger.StateDone
	})
	w.fired()
	require.NoError(w.t, w.Mem.Subscriptions().Delete(ctx, tenantID, name, s.Revision))
	return rows[0].Outcome
}
