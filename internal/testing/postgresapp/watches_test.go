package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

const (
	watchTask    = "select triggerd.watch('task', card => 'id', ignore => '{position, updated_at}')"
	watchComment = "select triggerd.watch('comment', card => 'task_id', comment => 'body')"
)

// recreating returns a migration that replaces a table with a copy. partitions may end the copy's definition.
func recreating(table, partitions string) string {
	return fmt.Sprintf(`create table replacement (like %[1]s including all) %[2]s;
		insert into replacement overriding system value select * from %[1]s;
		drop table %[1]s cascade;
		alter table replacement rename to %[1]s;
		grant all on %[1]s to %[3]s`, table, partitions, testpg.App)
}

// droppingTriggers returns a migration that drops all triggers of a table.
func droppingTriggers(table string) string {
	return fmt.Sprintf(`do $$ declare name name; begin
		for name in select tgname from pg_trigger where tgrelid = '%[1]s'::regclass and not tgisinternal loop
			execute format('drop trigger %%I on %[1]s', name);
		end loop; end $$`, table)
}

// untilJustBeforeTimers restarts the idle timers of a team's cards, and returns shortly before they are due. So the timers
// can't rely on a periodic check to have noticed what happens next.
func (w *world) untilJustBeforeTimers(team testpg.Team) {
	w.t.Helper()
	w.write(team.People[0], "update task set title = 'Edited'")
	w.awaitReader(team)
	time.Sleep(idleFor - 2*time.Second)
	require.Empty(w.t, w.agentKeys())
}

// lostWatch is a migration after which a table's writes aren't noted.
type lostWatch struct {
	table, migration string
	// missed is a person's write of the card $1, which must keep its idle timer from firing.
	missed string
	// repair is what the developer runs after reading the problem.
	repair string
}

func lostWatches(t *testing.T) map[string]lostWatch {
	t.Helper()
	const (
		moving     = "update task set list_id = (select id from list where name = 'Doing') where id = $1"
		commenting = "insert into comment (task_id, body) values ($1, 'Still on it.')"
	)
	ways := map[string]lostWatch{
		"recreated cards":       {"task", recreating("task", ""), moving, watchTask},
		"recreated comments":    {"comment", recreating("comment", ""), commenting, watchComment},
		"disabled on cards":     {"task", "alter table task disable trigger user", moving, "alter table task enable trigger user;" + watchTask},
		"disabled on comments":  {"comment", "alter table comment disable trigger user", commenting, watchComment},
		"dropped from cards":    {"task", droppingTriggers("task"), moving, watchTask},
		"dropped from comments": {"comment", droppingTriggers("comment"), commenting, watchComment},
		"renamed id": {
			"comment", "alter table comment rename task_id to card_id", "insert into comment (card_id, body) values ($1, 'Still on it.')",
			"select triggerd.watch('comment', card => 'card_id', comment => 'body')",
		},
		"renamed text": {
			"comment", "alter table comment rename body to text", "insert into comment (task_id, text) values ($1, 'Still on it.')",
			"select triggerd.watch('comment', card => 'task_id', comment => 'text')",
		},
	}
	const hasVirtualColumns = "select current_setting('server_version_num')::int >= 180000"
	if testpg.Value[bool](testpg.New(t).Connect(t, testpg.Owner), hasVirtualColumns) {
		ways["virtual id"] = lostWatch{
			"comment", "alter table comment rename task_id to card_id; alter table comment add task_id bigint generated always as (card_id) virtual",
			"insert into comment (card_id, body) values ($1, 'Still on it.')", "select triggerd.watch('comment', card => 'card_id', comment => 'body')",
		}
	}
	return ways
}

func TestW17_ALostWatchIsNamedAndTimersWaitForItsRepair(t *testing.T) {
	t.Parallel()
	for name, lost := range lostWatches(t) {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				w.start("one")
				team := w.provisionWithTimers(2)
				quiet, active := team.Cards[0], team.Cards[1]
				w.untilJustBeforeTimers(team)
				w.app.Do(lost.migration)
				w.write(team.People[0], lost.missed, active)

				time.Sleep(time.Minute)
				problems := w.problems("/v1")
				require.Len(t, problems, 1)
				require.EqualValues(t, "postgres_broken", problems[0].Kind)
				require.Contains(t, problems[0].Cause, lost.table)
				time.Sleep(2 * idleFor)
				require.Empty(t, w.agentKeys())

				w.app.Do(lost.repair)
				time.Sleep(idleFor + recheck)
				require.Empty(t, w.problems("/v1"))
				w.checkCopies(team)
				require.Contains(t, w.agentKeys(), quiet)
				if lost.table == "task" { // a comparison finds a missed move, but no missed comment
					require.Equal(t, []string{quiet}, w.agentKeys())
				}
			})
		})
	}
}

func TestW17_TimersContinueOnceADroppedTablesWatchIsForgotten(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provisionWithTimers(1)
		w.untilJustBeforeTimers(team)
		w.app.Do("drop table comment")
		time.Sleep(time.Minute)
		require.Len(t, w.problems("/v1"), 1)
		require.Contains(t, w.problems("/v1")[0].Cause, "unwatch")
		require.Empty(t, w.agentKeys())

		w.app.Do("select triggerd.unwatch('comment')")
		time.Sleep(idleFor + recheck)
		require.Empty(t, w.problems("/v1"))
		require.Equal(t, team.Cards, w.agentKeys())
	})
}

func TestW17_TheCardsOfAVanishedPartitionGetNothing(t *testing.T) {
	t.Parallel()
	const partitions = `partition by range (id);
		create table early partition of replacement for values from (minvalue) to (3);
		create table late partition of replacement default`
	for name, migration := range map[string]string{
		"truncated": "truncate early",
		"detached":  "alter table task detach partition early",
		"dropped":   "drop table early",
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				w.app.Do(recreating("task", partitions) + ";" + watchTask)
				w.start("one")
				team := w.provisionWithTimers(3)
				w.untilJustBeforeTimers(team)
				w.app.Do(migration)
				time.Sleep(3 * idleFor)
				require.Equal(t, team.Cards[2:], w.agentKeys())
				w.checkCopies(team)
			})
		})
	}
}
