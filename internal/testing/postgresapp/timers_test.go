package postgresapp

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

const (
	// idleFor is the time of the timers. A waiting timer is checked again within recheck.
	idleFor = time.Minute
	recheck = 40 * time.Second
)

// pageIdle launches the agent for each card that has been in Todo for idleFor without activity.
func pageIdle(team testpg.Team) string {
	return fmt.Sprintf(`{name: page, on: {board: %q, to: %q}, idle: %s, bot: agent}`, team.Board, team.Todo, idleFor)
}

// provisionWithTimers returns a team whose cards have a timer that is due in about idleFor.
func (w *world) provisionWithTimers(cards int) testpg.Team {
	w.t.Helper()
	team := w.provision(cards)
	w.apply(team, pageIdle(team))
	time.Sleep(settles)
	return team
}

func TestW17_TimersWaitForTheNotesOfTheirCards(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(3)
		quiet, active, left := team.Cards[0], team.Cards[1], team.Cards[2]
		w.postgres.holds.Store(true)
		w.comment(team, active)
		w.move(team, left, team.Doing)
		time.Sleep(2 * idleFor)
		require.Equal(t, []string{quiet}, w.agentKeys())

		w.postgres.holds.Store(false)
		time.Sleep(recheck)
		require.Equal(t, []string{quiet}, w.agentKeys())
		time.Sleep(idleFor)
		require.Equal(t, []string{quiet, active}, w.agentKeys())
		require.Zero(t, w.postgres.imports.Load())
	})
}

func TestW17_LaterNotesDoNotProlongATimersWait(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		card := team.Cards[0]
		w.apply(team, fmt.Sprintf(`{name: page, on: {board: %q, to: %q}, for: %s, bot: agent}`, team.Board, team.Todo, idleFor))
		time.Sleep(settles)
		// The card has a note at every moment: each is followed by the next before the reader has deleted its change.
		writer := w.db.Connect(t, testpg.Owner)
		w.postgres.beforeDone.Store(new(func() { writer.Do("update task set title = md5(title) where id = $1", card) }))
		w.app.Do("update task set title = 'Busy' where id = $1", card)
		time.Sleep(idleFor + recheck)
		require.Equal(t, []string{card}, w.agentKeys())
		require.True(t, testpg.Value[bool](w.app, "select is_pending from triggerd.pending($1)", team.ID))
		w.Stop()
	})
}

func TestW17_OnlyTimersOfItsTenantsWaitForAnUnreachablePostgreSQL(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, left := team.Cards[0], team.Cards[1]

		// This tenant sends its changes through the API.
		other := testpg.Team{ID: "other", Board: "work", Todo: "todo"}
		w.apply(other)
		w.call("POST /v1/tenants/other/board-changes", `{"board": "work", "version": 1, "columns": [{"id": "todo"}]}`)
		w.apply(other, pageIdle(other))
		w.call("POST /v1/tenants/other/card-changes", `{"key": "api", "version": 1, "actor": "u1", "create": {"board": "work", "column": "todo"}}`)

		restore := w.cutReader()
		w.move(team, left, team.Doing)
		time.Sleep(3 * idleFor)
		require.Equal(t, []string{"api"}, w.agentKeys())
		status, _ := w.request("GET /readyz", "")
		require.Equal(t, http.StatusOK, status)
		require.Contains(t, w.call("GET /metrics", ""), "triggerd_postgres_up 0")
		require.NotEmpty(t, w.awaitProblem("postgres_unavailable").Next)

		restore()
		time.Sleep(recheck)
		require.Equal(t, []string{"api", quiet}, w.agentKeys())
		require.Empty(t, w.problems("/v1"))
	})
}

func TestW17_TimersWaitOnAReplicaWithoutTheSetting(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, left := team.Cards[0], team.Cards[1]
		w.Stop()
		w.startWith("forgetful", "")
		w.move(team, left, team.Doing)
		time.Sleep(3 * idleFor)
		require.Empty(t, w.agentKeys())
		require.Equal(t, "forgetful", w.awaitProblem("postgres_unset").Cause)

		w.Stop()
		w.start("one")
		time.Sleep(2 * recheck)
		require.Equal(t, []string{quiet}, w.agentKeys())
		require.Empty(t, w.problems("/v1"))
	})
}

func TestW17_TimersWaitOnAReplicaWithoutTheLease(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, left := team.Cards[0], team.Cards[1]
		w.Stop()
		w.leaseTo("slow", time.Hour)
		w.start("two")
		w.move(team, left, team.Doing)
		time.Sleep(3 * idleFor)
		require.Zero(t, w.postgres.collects.Load())
		require.Equal(t, []string{quiet}, w.agentKeys())
	})
}

func TestW17_TimersWaitWhileTheSchemaLacksTheirTenant(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, left := team.Cards[0], team.Cards[1]
		w.app.Do("select triggerd.forget($1)", team.ID)
		w.move(team, left, team.Doing)
		time.Sleep(3 * idleFor)
		require.Empty(t, w.agentKeys())
		require.Equal(t, team.ID, w.awaitProblem("postgres_not_imported").Tenant)
		require.Equal(t, team.Todo, w.card(team, quiet).ColumnID, "no timer has asked for the card's deletion")

		w.app.Do("select triggerd.import($1)", team.ID)
		time.Sleep(idleFor + recheck)
		require.Equal(t, []string{quiet}, w.agentKeys())
		require.Empty(t, w.problems("/v1"))

		w.app.Do("select triggerd.forget($1)", team.ID)
		w.awaitProblem("postgres_not_imported")
		w.call("DELETE /v1/tenants/"+team.ID+"?discard=true", "")
		w.awaitNoProblem()
	})
}

func TestW17_ATimerImportsACardWhoseChangeTriggerdHasLost(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, left := team.Cards[0], team.Cards[1]
		w.postgres.holds.Store(true)
		// The timer first waits for this note. The import then follows its mark, and the timer must wait for that too.
		w.move(team, left, team.Doing)
		time.Sleep(idleFor + settles)
		w.loseChanges(func() { w.move(team, left, team.Done) })
		time.Sleep(3 * idleFor)
		require.Equal(t, []string{quiet}, w.agentKeys())
		require.EqualValues(t, 1, w.postgres.imports.Load())

		w.postgres.holds.Store(false)
		time.Sleep(idleFor + recheck)
		require.Equal(t, team.Done, w.card(team, left).ColumnID)
		require.Equal(t, []string{quiet}, w.agentKeys())
	})
}

func TestW17_ATimerDeletesACardThatARestoredPostgreSQLLacks(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(1)
		dump := w.db.Dump(t)
		var later string
		w.app.As(team.People[0], func() {
			later = testpg.Value[string](w.app, "insert into task (list_id, title) values ($1, 'Later') returning id::text", team.Todo)
		})
		w.awaitColumn(team, later, team.Todo)
		w.Stop()
		w.restorePostgres(dump)
		w.start("one")
		time.Sleep(3 * idleFor)
		require.Equal(t, team.Cards, w.agentKeys())
		require.Empty(t, w.card(team, later).ID)
	})
}

func TestW17_AStuckCardsTimerWaits(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.app.Do(`select triggerd.define('cards', $$
			select t.id, b.team_id as tenant, b.id as board, t.list_id as column_id, t.description::integer::text as body
			from task t join list l on l.id = t.list_id join board b on b.id = l.board_id $$)`)
		w.start("one")
		team := w.provisionWithTimers(2)
		quiet, stuck := team.Cards[0], team.Cards[1]
		w.write("bot:editor", "update task set description = 'no number' where id = $1", stuck) // no activity, so only the failure holds the timer
		time.Sleep(3 * idleFor)
		require.Contains(t, w.awaitProblem("postgres_stuck").Cause, "no number")
		require.Equal(t, []string{quiet}, w.agentKeys())
	})
}

func TestThePlanPlaysTheTimersOfATenantThatPostgreSQLFeeds(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(1)
		plan := w.call("POST /v1/tenants/"+team.ID+"/plan", "{}")
		require.Contains(t, plan, `"launch":"agent"`)
		require.NotContains(t, plan, `"hold"`)
	})
}
