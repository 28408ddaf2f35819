package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// routed fetches as the instance of a person, or of everybody, ends the runs, and returns their cards.
func (r *Replica) routed(t *testing.T, person string, keeps ...string) (cards []string) {
	t.Helper()
	Pass(time.Second)
	bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	f := engine.Fetch{ID: tracker.NewBoardEID(), Instance: "of-" + person, Max: 10, Keeps: keeps}
	if person != "" {
		f.For = []string{person}
	}
	got, err := r.Worker.Fetch(ctx, bot, f)
	require.NoError(t, err)
	for _, launch := range got {
		require.NotContains(t, launch.Body, "on_behalf_of")
		row, err := r.Store.EffectGet(t.Context(), Tenant, launch.Key)
		require.NoError(t, err)
		_, err = r.Runs.Report(t.Context(), Tenant, row.ID, row.Generation, &trigger.Report{State: trigger.RunSucceeded, Claim: row.ClaimID})
		require.NoError(t, err)
		cards = append(cards, row.CardID)
	}
	return cards
}

func (r *Replica) labeledBy(t *testing.T, actor tracker.Actor, card, label string) {
	t.Helper()
	r.CreateCard(t, Tenant, card)
	r.Change(t, Tenant, card, EditBy(actor, tracker.Edit{AddLabels: []string{label}}))
}

var annByToken = tracker.Actor{Kind: tracker.ActorHuman, ID: "token:Ann"}

func TestW19_APersonsInstanceComesFirst(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s", "bot", "go")
		r.StartAll(t)
		require.Empty(t, r.routed(t, "mona"))
		r.labeledBy(t, Mona, "monas", "go")
		r.labeledBy(t, annByToken, "anns", "go")
		Pass(time.Second)
		require.Contains(t, r.waitText(t, 1), "no runner is running for ann")
		require.Equal(t, []string{"anns"}, r.routed(t, ""))
		require.Empty(t, r.routed(t, "ann"))
		require.Equal(t, []string{"monas"}, r.routed(t, "mona"))

		r.labeledBy(t, Mona, "later", "go")
		Pass(2 * time.Minute)
		require.Equal(t, []string{"later"}, r.routed(t, ""), "her instance is away")
	})
}

func TestW19_RouteByActor(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls, func(s *trigger.BotSpec) { s.Route = trigger.RouteActor })
		r.Subscribe(t, Tenant, "s", "bot", "go")
		r.StartAll(t)
		r.labeledBy(t, Mona, "monas", "go")
		r.labeledBy(t, tracker.Actor{Kind: tracker.ActorSystem, ID: "import"}, "nobodys", "go")
		require.Empty(t, r.routed(t, "ann"))
		require.Contains(t, r.waitText(t, 0), "`triggerd bots run --bot bot --for mona`")
		require.Contains(t, r.waitText(t, 1), "no person caused it")
		require.Equal(t, []string{"nobodys"}, r.routed(t, ""))
		require.Equal(t, []string{"monas"}, r.routed(t, "mona"))

		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: trigger.ActionRerun, By: annByToken.ID})
		require.NoError(t, err)
		require.Empty(t, r.routed(t, "mona"))
		require.Equal(t, []string{"monas"}, r.routed(t, "ann"), "a rerun is the launch of who asked for it")

		require.Empty(t, r.routed(t, "mona", "kept"))
		r.labeledBy(t, annByToken, "kept", "go")
		require.Empty(t, r.routed(t, "ann"))
		require.Equal(t, []string{"kept"}, r.routed(t, "mona", "kept"))
	})
}

func TestW19_ActionsPassThePersonOn(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls, func(s *trigger.BotSpec) { s.Route = trigger.RouteActor })
		r.Subscribe(t, Tenant, "do", "", "start", func(s *trigger.Subscription) { s.Do = &trigger.CardAction{AddLabels: []string{"code"}} })
		r.Subscribe(t, Tenant, "code", "bot", "code", func(s *trigger.Subscription) { s.Then.Succeeded = &trigger.CardAction{AddLabels: []string{"review"}} })
		r.Subscribe(t, Tenant, "review", "bot", "review")
		r.StartAll(t)
		r.labeledBy(t, annByToken, "c1", "start")
		for range 2 {
			require.Empty(t, r.routed(t, ""))
			require.Equal(t, []string{"c1"}, r.routed(t, "ann"))
		}
	})
}
