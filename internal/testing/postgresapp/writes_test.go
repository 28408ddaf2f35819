package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// This file shows what each kind of write means to the rules.

const (
	onCreated   = "{name: created, on: {kinds: [card.created]}, bot: agent}"
	onCommented = "{name: commented, on: {kinds: [card.commented]}, bot: agent}"
)

// onTodo launches the agent for each card that enters Todo.
func onTodo(team testpg.Team) string {
	return fmt.Sprintf(`{name: entered, on: {board: %q, to: %q}, bot: agent}`, team.Board, team.Todo)
}

// launchesAfter lets an actor write, and returns what that has launched.
func (w *world) launchesAfter(actor, sql string, args ...any) []launch {
	w.t.Helper()
	w.write(actor, sql, args...)
	time.Sleep(settles)
	return w.takeLaunches()
}

func TestAPersonsWorkOutsideTheQueryIsActivity(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.app.Do(`alter table task add estimate integer not null default 0;
			create table attachment (task_id bigint not null references task);
			select triggerd.watch('attachment', card => 'task_id')`)
		w.start("one")
		team := w.provisionWithTimers(5)
		const estimating = "update task set estimate = estimate + 1 where id = $1"
		work := []struct{ actor, sql string }{
			{"ann", estimating},
			{"ann", "insert into attachment values ($1)"},
			// These are no activity.
			{"ann", "update task set position = position + 1 where id = $1"},
			{"bot:planner", estimating},
			{"", estimating},
		}
		for range 9 {
			for i, each := range work {
				w.write(each.actor, each.sql, team.Cards[i])
			}
			w.write("ann", "update board set title = md5(title)") // nor is a write of a table with with_cards
			time.Sleep(idleFor / 3)
		}
		require.ElementsMatch(t, team.Cards[2:], w.agentKeys())
		time.Sleep(idleFor)
		require.ElementsMatch(t, team.Cards, w.agentKeys())
	})
}

func TestAChangeWithoutAnActorFiresRulesUnlessItIsAMigration(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		actor           string
		cards, launches int
	}{
		{cards: 1, launches: 1},
		{cards: 100, launches: 100},
		{cards: 101},
		{actor: "ann", cards: 101, launches: 101},
		{actor: "bot:cleanup", cards: 1},
	} {
		t.Run(fmt.Sprintf("%d cards by %q", c.cards, c.actor), func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				w.start("one")
				team := w.provision(c.cards)
				w.apply(team, fmt.Sprintf(`{name: review, on: {board: %q, to: %q}, bot: agent, max_per_minute: 0}`, team.Board, team.Review))
				w.write(c.actor, "update task set list_id = $1", team.Review)
				time.Sleep(time.Minute)
				require.ElementsMatch(t, team.Cards[:c.launches], w.agentKeys())
				w.checkCopies(team)
			})
		})
	}
}

func TestAPublishedDraftIsCreatedAndAnUnarchivedCardEntersItsColumn(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(0)
		w.apply(team, onCreated, onTodo(team))
		// The query hides archived cards, so one that begins archived is a draft.
		require.Empty(t, w.launchesAfter("ann", "insert into task (list_id, title, archived) values ($1, 'Draft', true)", team.Todo))
		card := testpg.Value[string](w.app, "select id::text from task")
		require.ElementsMatch(t, []launch{{trigger: "created", key: card, actor: "bo"}, {trigger: "entered", key: card, actor: "bo"}},
			w.launchesAfter("bo", "update task set archived = false"))

		require.Empty(t, w.launchesAfter("ann", "update task set archived = true"))
		require.Empty(t, w.card(team, card).ID)
		require.Equal(t, []launch{{trigger: "entered", key: card, actor: "cy"}}, w.launchesAfter("cy", "update task set archived = false"))
		w.checkCopies(team)
	})
}

func TestAHandoverCreatesTheCardInItsNewTenantOnce(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		giver := w.provision(1)
		taker := w.provision(0)
		card := giver.Cards[0]
		w.apply(taker, onCreated, onTodo(taker))
		const moving = "update task set list_id = $1"
		require.ElementsMatch(t, []launch{{trigger: "created", key: card, actor: "ann"}, {trigger: "entered", key: card, actor: "ann"}},
			w.launchesAfter("ann", moving, taker.Todo))
		require.Empty(t, w.card(giver, card).ID)

		require.Empty(t, w.launchesAfter("bo", moving, giver.Todo))
		require.Empty(t, w.card(taker, card).ID)
		require.Equal(t, []launch{{trigger: "entered", key: card, actor: "cy"}}, w.launchesAfter("cy", moving, taker.Todo))
	})
}

func TestCardsThatAppearWithTheirBoardAreOnlyImported(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		w.apply(team, onCreated)
		require.Empty(t, w.launchesAfter("ann", `with hidden as (insert into board (team_id, title, archived) values ($1, 'Hidden', true) returning id),
			ideas as (insert into list (board_id, name) select id, 'Ideas' from hidden returning id)
			insert into task (list_id, title) select id, 'Idea' from ideas`, team.ID))
		require.Empty(t, w.launchesAfter("ann", "update board set archived = false where archived"))
		w.checkCopies(team)
	})
}

func TestE11_AfterAFailoverLaterCommitsFireAndTheCopiesConverge(t *testing.T) {
	virtualOnOwnServer(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(6)
		labeled, moved, deleted, unread, forgotten, untouched := team.Cards[0], team.Cards[1], team.Cards[2], team.Cards[3], team.Cards[4], team.Cards[5]
		w.apply(team, onReview(team), onCommented)
		const (
			moving     = "update task set list_id = $2 where id = $1"
			commenting = "insert into comment (task_id, body) values ($1, 'Hello')"
		)
		// The copy has this move's note, so the reader gets it from both servers.
		w.postgres.holds.Store(true)
		w.write("ann", moving, unread, team.Review)
		standby := w.db.Server.Copy(t)
		w.postgres.holds.Store(false)

		w.write("ann", "insert into task_label values ($1, $3), ($2, $3)", labeled, forgotten, team.Labels[0])
		w.write("ann", "delete from task where id = $1", deleted)
		w.write("ann", "insert into task (list_id, title) values ($1, 'Lost')", team.Todo)
		require.ElementsMatch(t, []launch{{trigger: "review", key: unread, actor: "ann"}, {trigger: "review", key: moved, actor: "ann"}},
			w.launchesAfter("ann", moving, moved, team.Review))

		w.failOver(standby)
		w.write("bo", moving, moved, team.Review)
		want := []launch{{trigger: "review", key: moved, actor: "bo"}}
		for _, key := range []string{labeled, deleted, unread, untouched} {
			w.write("cy", commenting, key)
			want = append(want, launch{trigger: "commented", key: key, actor: "cy"})
		}
		time.Sleep(time.Minute)
		require.ElementsMatch(t, want, w.takeLaunches())
		w.checkCopies(team)
		require.Empty(t, w.problems("/v1"))
	})
}
