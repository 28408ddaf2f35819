package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// firedAfter lets time pass, and returns "trigger key" for each of the agent's launches since the previous call.
func (w *world) firedAfter(d time.Duration) (lines []string) {
	time.Sleep(d)
	for _, l := range w.takeLaunches() {
		lines = append(lines, l.trigger+" "+l.key)
	}
	return lines
}

func TestW17_ATimerSkipsAFinishedTask(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(2)
		open, finished := team.Cards[0], team.Cards[1]
		w.apply(team, fmt.Sprintf(`{name: urgent, if: {labels_all: [%q]}, for: 1m, bot: agent}`, team.Labels[0]))
		w.write(team.People[0], "insert into task_label values ($1, $3), ($2, $3)", open, finished, team.Labels[0])
		w.move(team, finished, team.Done)
		require.Equal(t, []string{"urgent " + open}, w.firedAfter(3*time.Minute))
	})
}

func TestW17_AnIdleTriggerAfterTheImportCountsFromTheLastActivity(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := testpg.NewTeam(w.app, 2)
		old := team.Cards[0]
		w.app.Do("update task set updated_at = now() - interval '200 days' where id = $1", old)
		w.apply(team)
		w.app.Do("select triggerd.import($1)", team.ID)
		w.awaitReader(team)
		response := w.apply(team, fmt.Sprintf(`{name: close, on: {board: %q}, idle: 30d, bot: agent}`, team.Board))
		require.Contains(t, response, "1 card has already waited long enough")
		require.Empty(t, w.firedAfter(9*time.Minute))
		require.Equal(t, []string{"close " + old}, w.firedAfter(2*time.Minute))
	})
}

func TestW17_APausedTimerEndsWhenItsTaskLeaves(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		card := team.Cards[0]
		w.apply(team, fmt.Sprintf(`{name: remind, on: {board: %q, to: %q}, for: 1m, bot: agent}`, team.Board, team.Todo))
		remind := "POST /v1/tenants/" + team.ID + "/subscriptions/remind"
		w.call(remind+"/pause", "{}")
		time.Sleep(2 * time.Minute)
		w.move(team, card, team.Doing)
		w.move(team, card, team.Todo)
		time.Sleep(settles)
		w.call(remind+"/resume", "{}")
		require.Empty(t, w.firedAfter(45*time.Second))
		require.Equal(t, []string{"remind " + card}, w.firedAfter(2*time.Minute))
	})
}

func TestRulesFireForTheChangeThatTheyName(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(2)
		card, dated := team.Cards[0], team.Cards[1]
		ann, blocked, other := team.People[0], team.Labels[0], team.Labels[1]
		w.write(ann, "insert into task_label values ($1, $2), ($1, $3)", card, blocked, other)
		w.write(ann, "update task set due_at = now() - interval '3 days' where id = $1", dated)
		w.awaitReader(team)
		w.apply(team,
			fmt.Sprintf(`{name: unblocked, on: {kinds: [card.unlabeled]}, if: {labels_none: [%q]}, bot: agent}`, blocked),
			fmt.Sprintf(`{name: ask, on: {board: %q, to: %q}, do: {comment: "Which version?"}}`, team.Board, team.Doing),
			`{name: answered, on: {kinds: [card.commented]}, bot: agent}`,
			`{name: late, on: {kinds: [card.moved]}, when: 'card.due < date(event.at, "%F")', bot: agent}`)

		w.write(ann, "delete from task_label where task_id = $1 and label_id = $2", card, blocked)
		require.Equal(t, []string{"unblocked " + card}, w.firedAfter(settles))
		w.write(ann, "delete from task_label where task_id = $1", card)
		w.move(team, card, team.Doing)
		w.move(team, dated, team.Review)
		require.Equal(t, []string{"late " + dated}, w.firedAfter(settles))
		require.Equal(t, 1, testpg.Value[int](w.app, "select count(*) from comment where task_id = $1", card))
		w.comment(team, card)
		require.Equal(t, []string{"answered " + card}, w.firedAfter(settles))
	})
}

func TestAnAssignmentAndADateMeanWhatTheySay(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		card, ann := team.Cards[0], team.People[0]
		const inTokyo = `date(event.at, "%F %H") == date(event.at, "%F %H", "Asia/Tokyo")`
		w.apply(team, fmt.Sprintf(`{name: ann, on: {board: %q, kinds: [card.assigned]}, if: {assignees: [%q]}, when: '%s', bot: agent}`, team.Board, ann, inTokyo))
		w.write(ann, "update task set assignee_id = $2 where id = $1", card, ann)
		require.Equal(t, []string{"ann " + card}, w.firedAfter(settles))
		w.write(ann, "update task set assignee_id = $2 where id = $1", card, team.People[1])
		require.Empty(t, w.firedAfter(settles))
	})
}
