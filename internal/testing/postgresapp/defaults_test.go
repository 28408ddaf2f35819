package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// No trigger in this file sets a limit.

func (w *world) awaitAgentLaunches(n int) {
	w.t.Helper()
	wait.Until(w.t, fmt.Sprint(n, " launches"), func() bool { return len(w.agentKeys()) >= n })
	time.Sleep(settles)
	require.Len(w.t, w.agentKeys(), n)
}

func TestW6_MessagesOutliveCardsThatWereArchivedDuringAnOutage(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		first := w.start("one")
		team := w.provision(20)
		w.apply(team, fmt.Sprintf(`{name: tell, on: {board: %q, to: %q}, bot: agent}`, team.Board, team.Done))
		first.Stop()
		for _, key := range team.Cards {
			w.move(team, key, team.Done)
			w.write(team.People[0], "update task set archived = true where id = $1", key)
		}
		w.start("two")
		w.awaitAgentLaunches(20)
		assert.ElementsMatch(t, team.Cards, w.agentKeys())
	})
}

func TestW6_AMessageOutlivesTheActionThatArchivesItsCard(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		w.app.Do(`create function archive() returns trigger language plpgsql as
			$$ begin update task set archived = true where id = new.key::bigint; return new; end $$;
			create trigger archive after insert on performed for each row execute function archive()`)
		team := w.imported(30)
		w.call("POST /v1/tenants/"+team.ID+"/bots", `{"name": "agent", "url": "https://app.example/agent", "rate": "1/s"}`)
		w.addTrigger(team, "archive", team.Done, `"bot": "note", "args": {"text": "Archived"}`)
		w.addTrigger(team, "tell", team.Done, `"bot": "agent"`)
		w.write(team.People[0], "update task set list_id = $1", team.Done)
		w.awaitAgentLaunches(30)
		assert.Equal(t, 30, testpg.Value[int](w.app, "select count(*) from task where archived"))
	})
}

func TestW39_TheFeedOutlastsAnOutageOfTheHandler(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		team := w.imported(1)
		w.addTrigger(team, "claim", team.Doing, commenting)
		h.always(dies)
		w.moveAs("ann", team.Cards[0], team.Doing)
		wait.Until(t, "the first attempt", func() bool { return h.requestCount() > 0 })
		w.Stop()
		time.Sleep(30 * 24 * time.Hour)
		attempts := h.requestCount()
		w.start("two")
		wait.Until(t, "a further attempt", func() bool { return h.requestCount() > attempts })
		time.Sleep(settles)
		h.always(noMishap)
		wait.Until(t, "the comment", func() bool { return len(w.comments(team)) > 0 })
	})
}

func TestALoopThroughNewCardsEnds(t *testing.T) {
	tier.Soak(t)
	virtual(t, func(t *testing.T, w *world) {
		const loops = 2 // together, they stay below the hourly limit
		w.start("one")
		team := w.provision(0)
		w.apply(team, fmt.Sprintf(`{name: again, on: {board: %q, kinds: [card.created]}, bot: agent}`, team.Board))
		for created, wanted := 0, loops; created < wanted; wanted += len(w.takeLaunches()) {
			require.LessOrEqual(t, wanted, trigger.MaxNewCardsPerDay+loops, "the loop doesn't end")
			for ; created < wanted; created++ {
				w.write(team.People[0], "insert into task (list_id, title) values ($1, 'Card')", team.Todo)
			}
			time.Sleep(1600 * time.Millisecond)
		}
		assert.Contains(t, w.call("GET /v1/tenants/"+team.ID+"/status", ""), "10001 new cards in the day")
	})
}

func TestT11_ASweepsTwinTellsOfEachCard(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(10)
		late := fmt.Sprintf(`on: {board: %q, schedule: "%d * * * *"}, if: {labels_none: [%q]}`, team.Board, time.Now().Add(2*time.Minute).UTC().Minute(), team.Labels[0])
		w.apply(team, fmt.Sprintf(`{name: label, %s, do: {add_labels: [%q]}}`, late, team.Labels[0]), fmt.Sprintf(`{name: tell, %s, bot: agent}`, late))
		w.call("PUT /v1/tenants/"+team.ID+"/bots/agent/pause", "{}")
		time.Sleep(3 * time.Minute)
		require.Equal(t, 10, testpg.Value[int](w.app, "select count(*) from task_label"))
		w.call("DELETE /v1/tenants/"+team.ID+"/bots/agent/pause", "")
		w.awaitAgentLaunches(10)
	})
}

func TestCardsThatAreCreatedOneByOnePauseNothing(t *testing.T) {
	cards := tier.Count(150, 1000)
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(0)
		created := fmt.Sprintf(`on: {board: %q, kinds: [card.created]}`, team.Board)
		w.apply(team, fmt.Sprintf(`{name: label, %s, do: {add_labels: [%q]}}`, created, team.Labels[0]), fmt.Sprintf(`{name: tell, %s, bot: agent}`, created))
		for range cards {
			w.write(team.People[0], "insert into task (list_id, title) values ($1, 'Card')", team.Todo)
		}
		w.awaitAgentLaunches(cards)
		wait.Until(t, "the labels", func() bool { return testpg.Value[int](w.app, "select count(*) from task_label") == cards })
		assert.NotContains(t, w.call("GET /v1/tenants/"+team.ID+"/status", ""), "subscription_paused")
	})
}

func TestW13_CommentsGetTheirMessagesUntilALoopIsHeld(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.apply(team, `{name: tell, on: {kinds: [card.commented]}, bot: agent}`)
		for range 50 {
			w.comment(team, team.Cards[0])
		}
		w.awaitAgentLaunches(50)

		for launched := 50; launched < 100; launched++ { // the webhook's receiver now answers with a comment
			w.comment(team, team.Cards[0])
			wait.Until(t, "the launch", func() bool { return len(w.agentKeys()) > launched })
		}
		w.comment(team, team.Cards[0])
		w.awaitAgentLaunches(100)
		assert.Contains(t, w.call("GET /v1/tenants/"+team.ID+"/status", ""), `"kind":"held","severity":"warning"`)
	})
}

func TestTheFeedsCommentHasANameAsItWasDeclared(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		const name = "mona@acme.com *the_boss*"
		w.start("one")
		team := testpg.NewTeam(w.app, 1)
		w.app.Do("update person set name = $2 where id = $1", team.People[0], name)
		w.apply(team)
		w.app.Do("select triggerd.import($1)", team.ID)
		w.awaitReader(team)
		w.apply(team, fmt.Sprintf(`{name: thank, on: {board: %q, to: %q}, do: {comment: "Thanks, ${actor.display_name}"}}`, team.Board, team.Done))
		w.move(team, team.Cards[0], team.Done)
		wait.Until(t, "the comment", func() bool { return testpg.Value[bool](w.app, "select exists (select from comment)") })
		assert.Equal(t, "Thanks, "+name, testpg.Value[string](w.app, "select body from comment"))
	})
}
