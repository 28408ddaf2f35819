package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// lostMove is a card whose move to Doing has started a timer, and was then lost by a restore of PostgreSQL.
type lostMove struct {
	*world
	team testpg.Team
	card string
}

// loseMove restores PostgreSQL when the card has been in Doing for some time.
func loseMove(w *world, after time.Duration) lostMove {
	w.start("one")
	team := w.provision(1)
	w.apply(team, fmt.Sprintf(`{name: remind, on: {board: %q, to: %q}, for: %s, bot: agent}`, team.Board, team.Doing, idleFor))
	dump := w.db.Dump(w.t)
	w.move(team, team.Cards[0], team.Doing)
	w.awaitReader(team)
	time.Sleep(after)
	w.Stop()
	w.restorePostgres(dump)
	w.start("one")
	return lostMove{world: w, team: team, card: team.Cards[0]}
}

// firingsAfterMove moves the card, and returns how often the timer has fired in all, once nothing is left to fire.
func (l lostMove) firingsAfterMove(list string) int {
	l.move(l.team, l.card, list)
	time.Sleep(idleFor + 2*recheck)
	return len(l.agentKeys())
}

func TestW17_AMoveThatIsRepeatedAfterARestoreOfPostgreSQL(t *testing.T) {
	t.Parallel()
	const whileRunning, afterFiring = idleFor / 2, idleFor + recheck

	t.Run("a running timer fires once for it", func(t *testing.T) {
		virtual(t, func(t *testing.T, w *world) {
			l := loseMove(w, whileRunning)
			require.Equal(t, 1, l.firingsAfterMove(l.team.Doing))
		})
	})
	t.Run("a timer that came due before it starts again", func(t *testing.T) {
		virtual(t, func(t *testing.T, w *world) {
			l := loseMove(w, whileRunning)
			time.Sleep(idleFor + recheck)
			require.Empty(t, w.agentKeys(), "the card is in Todo")
			require.Equal(t, 1, l.firingsAfterMove(l.team.Doing))
		})
	})
	t.Run("a timer that has fired starts again after the import", func(t *testing.T) {
		virtual(t, func(t *testing.T, w *world) {
			l := loseMove(w, afterFiring)
			w.call("POST /v1/tenants/"+l.team.ID+"/postgres/import", "")
			w.awaitColumn(l.team, l.card, l.team.Todo)
			require.Equal(t, 2, l.firingsAfterMove(l.team.Doing))
		})
	})
	t.Run("a timer that has fired starts again without an import", func(t *testing.T) {
		virtual(t, func(t *testing.T, w *world) {
			l := loseMove(w, afterFiring)
			require.Equal(t, 2, l.firingsAfterMove(l.team.Doing))
			require.Equal(t, 2, l.firingsAfterMove(l.team.Todo))
			require.Equal(t, 3, l.firingsAfterMove(l.team.Doing))
		})
	})
}

// The timers come due one after the other, in the seconds after the failover.
func TestW17_NoTimerFiresForAMoveThatAFailoverHasLost(t *testing.T) {
	virtualOnOwnServer(t, func(t *testing.T, w *world) {
		const (
			cards    = 24
			interval = 250 * time.Millisecond
		)
		w.start("one")
		team := w.provision(cards)
		w.apply(team, fmt.Sprintf(`{name: remind, on: {board: %q, to: %q}, for: %s, bot: agent}`, team.Board, team.Doing, idleFor))
		w.postgres.holds.Store(true)
		w.write("ann", "update task set title = 'Unread' where id % 2 = 0")
		standby := w.db.Server.Copy(t)
		w.postgres.holds.Store(false)
		began := time.Now()
		for _, key := range team.Cards {
			w.move(team, key, team.Doing)
			time.Sleep(interval)
		}
		time.Sleep(time.Until(began.Add(idleFor - interval)))

		w.failOver(standby)
		for range cards {
			w.write("bo", "update task set title = md5(title) where id % 4 < 2")
			time.Sleep(interval)
		}
		time.Sleep(3 * idleFor)
		require.Empty(t, w.agentKeys())
		w.checkCopies(team)
	})
}

// A timer compares the versions only if its card has nothing pending, and this card always has a note.
func TestW17_AfterAFailoverTimersWaitForTheComparisonOfTheCopies(t *testing.T) {
	virtualOnOwnServer(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.apply(team, fmt.Sprintf(`{name: remind, on: {board: %q, to: %q}, for: %s, bot: agent}`, team.Board, team.Doing, idleFor))
		w.postgres.holds.Store(true)
		w.write("ann", "update task set title = 'Unread'")
		standby := w.db.Server.Copy(t)
		w.postgres.holds.Store(false)
		w.move(team, team.Cards[0], team.Doing)
		w.awaitColumn(team, team.Cards[0], team.Doing)
		time.Sleep(settles)

		w.postgres.holds.Store(true)
		w.postgres.holdsComparison.Store(true)
		w.failOver(standby)
		time.Sleep(idleFor)
		// The reader takes the first note for a repeat, and the second one follows the timer's first look.
		writer := w.db.Connect(t, testpg.Owner)
		w.postgres.beforeDone.Store(new(func() {
			w.postgres.holds.Store(true)
			writer.Do("update task set title = 'Later'")
		}))
		w.postgres.holds.Store(false)
		time.Sleep(2 * recheck)
		require.Empty(t, w.agentKeys())

		w.postgres.beforeDone.Store(nil)
		w.postgres.holds.Store(false)
		w.postgres.holdsComparison.Store(false)
		time.Sleep(idleFor + recheck)
		require.Empty(t, w.agentKeys())
		w.checkCopies(team)
	})
}
