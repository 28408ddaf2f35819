package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT14_ASweepDecidesAfterTheNotesOfItsCards(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(3)
		arrives, leaves, quiet := team.Cards[0], team.Cards[1], team.Cards[2]
		w.move(team, leaves, team.Doing)
		w.awaitReader(team)
		sweep := &trigger.Subscription{TenantID: team.ID, ID: "start", ByMember: true}
		sweep.On = trigger.EventFilter{BoardID: w.card(team, quiet).BoardID, Schedule: fmt.Sprint(time.Now().Add(2*time.Minute).Minute(), " * * * *")}
		sweep.Do = &trigger.CardAction{Move: team.Doing}
		sweep.Edited(time.Now())
		require.NoError(t, w.store.Subscriptions().Save(t.Context(), sweep))
		swept := func() (cardIDs []string) {
			rows, err := w.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: team.ID, EffectFilter: trigger.EffectFilter{SubscriptionID: sweep.ID}, Limit: 10})
			require.NoError(t, err)
			for i := range rows {
				cardIDs = append(cardIDs, rows[i].CardID)
			}
			return cardIDs
		}

		w.postgres.holds.Store(true)
		w.move(team, arrives, team.Doing)
		w.move(team, leaves, team.Todo)
		time.Sleep(3 * time.Minute)
		require.Equal(t, []string{tracker.KeyedCardID(quiet)}, swept())

		w.postgres.holds.Store(false)
		time.Sleep(2 * recheck)
		require.Equal(t, []string{tracker.KeyedCardID(quiet), tracker.KeyedCardID(leaves)}, swept())
		require.Contains(t, w.call("GET /v1/tenants/"+team.ID, ""), `"member_runs":2`)
	})
}

func TestT14_HundredsOfStuckCardsStopNoOtherCardOfASweep(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		const stuck, healthy = 520, 20
		w.app.Do(`select triggerd.define('cards', $$
			select t.id, b.team_id as tenant, b.id as board, t.list_id as column_id, t.description::integer::text as body
			from task t join list l on l.id = t.list_id join board b on b.id = l.board_id $$)`)
		w.start("one")
		team := w.provision(stuck + healthy)
		w.write("bot:editor", "update task set list_id = $1 where id::text = any($2)", team.Doing, team.Cards[stuck:]) // the sweep reads those last
		w.awaitReader(team)
		w.write("bot:editor", "update task set description = 'no number' where list_id = $1", team.Todo)
		sweep := &trigger.Subscription{TenantID: team.ID, ID: "start", ByMember: true}
		sweep.On = trigger.EventFilter{BoardID: w.card(team, team.Cards[0]).BoardID, Schedule: fmt.Sprint(time.Now().Add(2*time.Minute).Minute(), " * * * *")}
		sweep.Do = &trigger.CardAction{Move: team.Review}
		sweep.Edited(time.Now())
		require.NoError(t, w.store.Subscriptions().Save(t.Context(), sweep))
		time.Sleep(4 * time.Minute)
		require.Equal(t, healthy, testpg.Value[int](w.app, "select count(*) from task where list_id = $1", team.Review))
	})
}
