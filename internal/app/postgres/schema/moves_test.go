package schema_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// byKey drains the schema, and returns each card's changes.
func (r *rig) byKey() map[string][]content {
	r.t.Helper()
	changes := map[string][]content{}
	for _, next := range r.drain() {
		if next.Kind == "card" {
			changes[next.Key] = append(changes[next.Key], next.decode(r.t).content)
		}
	}
	return changes
}

// serializable runs a person's statements in a transaction that gets no patch.
func (r *rig) serializable(actor, sql string, args ...any) {
	r.t.Helper()
	r.app.Do(fmt.Sprintf("begin isolation level serializable; set local triggerd.actor = '%s'; %s; commit", actor, fmt.Sprintf(sql, args...)))
}

func TestMoves_OfALargeTransactionKeepTheirActor(t *testing.T) {
	t.Parallel()
	for actor, want := range map[string]string{"ann": "ann", "": migration, "bot:job": "bot:job"} {
		r := newRig(t, 101)
		cards := r.team.Cards
		r.app.As(actor, func() { r.app.Do("update task set list_id = $1", r.team.Review) })
		r.move(cards[0], r.team.Done, "bo")
		r.app.As("cy", func() { r.app.Do("update task set title = 'Renamed' where id = $1", cards[1]) })
		changes := r.byKey()
		first := content{Actor: want, Move: r.team.Review}
		require.Equal(t, []content{first, {Actor: "bo", Move: r.team.Done}}, changes[cards[0]])
		require.Equal(t, []content{first, {Actor: "cy", Title: "Renamed"}}, changes[cards[1]])
		require.Equal(t, []content{first}, changes[cards[100]])
	}
}

func TestMoves_BehindALongBacklogKeepTheirActor(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	var want []content
	for i := range 450 { // more than one call of collect takes
		r.app.Do("update task set description = $1", fmt.Sprint("Draft ", i))
		if i%100 == 99 {
			want = append(want, content{Actor: "ann", Move: r.team.Review}, content{Actor: "bo", Move: r.team.Todo})
			r.move(r.card, r.team.Review, "ann")
			r.move(r.card, r.team.Todo, "bo")
		}
	}
	var moves []content
	for _, c := range r.changes() {
		require.NotEqual(t, bot, c.Actor)
		if c.Move != "" {
			moves = append(moves, c)
		}
	}
	require.Equal(t, want, moves)
	require.Equal(t, "Draft 449", testpg.Value[string](r.owner, "select state ->> 'body' from triggerd.copies where kind = 'card'"))
}

func TestMoves_WithoutPatchesMergeOnlyTheOtherFields(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	team := r.team
	r.serializable("ann", "update task set list_id = %s, title = 'One'", team.Doing)
	r.serializable("bo", "update task set list_id = %s", team.Review)
	require.Equal(t, []content{{Actor: "ann", Move: team.Doing, Title: "One"}, {Actor: "bo", Move: team.Review}}, r.changes())

	r.serializable("ann", "update task set list_id = %s, title = 'Two'", team.Doing)
	r.serializable("bo", "insert into task_label values (%s, %s)", r.card, team.Labels[0])
	r.serializable("cy", "update task set list_id = %s", team.Done)
	require.Equal(t, []content{
		{Actor: "ann", Move: team.Doing}, {Actor: "bo"}, {Title: "Two", AddLabels: team.Labels[:1]}, {Actor: "cy", Move: team.Done},
	}, r.changes(), "the merged change is nobody's")

	r.serializable("ann", "insert into task (list_id, title) values (%s, 'New')", team.Todo)
	r.serializable("bo", "update task set list_id = %s where title = 'New'", team.Review)
	r.serializable("cy", "update task set list_id = %s, description = 'Text' where title = 'New'", team.Done)
	require.Equal(t, []content{
		{Actor: "ann", Create: &card{Board: team.Board, Column: team.Todo, Title: "New"}}, {Actor: "bo", Move: team.Review}, {Actor: "cy", Move: team.Done},
	}, r.changes())
}

func TestMoves_FollowTheirColumnsToOtherBoards(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	var lists, boards []string
	for range 2 {
		board := testpg.Value[string](r.app, "insert into board (team_id, title) values ($1, 'Other') returning id::text", r.team.ID)
		boards = append(boards, board)
		lists = append(lists, testpg.Value[string](r.app, "insert into list (board_id, name) values ($1, 'Inbox') returning id::text", board))
	}
	r.move(r.card, lists[0], "ann")
	r.app.As("bo", func() { r.app.Do("update task set title = 'Renamed'") })
	r.move(r.card, lists[1], "cy")
	r.move(r.card, r.team.Done, "ann")
	var got []change
	for _, next := range r.drain() {
		if c := next.decode(t); next.Kind == "card" {
			got = append(got, change{content: c.content, Board: c.Board})
		}
	}
	require.Equal(t, []change{
		{content: content{Actor: "ann", Move: lists[0]}, Board: boards[0]},
		{content: content{Actor: "bo", Title: "Renamed"}},
		{content: content{Actor: "cy", Move: lists[1]}, Board: boards[1]},
		{content: content{Actor: "ann", Move: r.team.Done}, Board: r.team.Board},
	}, got)
}

func TestMoves_AreNotedForEachFormOfAPlainColumn(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create type stage as enum ('open'); alter table task add stage stage default 'open', add "Status" varchar(20) default 'open';
		create view tasks as select id, list_id as list from task`)
	const from = "as column_id, b.id as board, b.team_id as tenant from task t join list l on l.id = t.list_id join board b on b.id = l.board_id"
	for query, want := range map[string]string{
		"t.id, t.list_id " + from:        "list_id",
		"t.id, l.id " + from:             "list_id",
		"t.id::text, l.id::text " + from: "",
		"t.id, t.list_id::text " + from:  "list_id",
		"t.id, t.stage " + from:          "stage",
		`t.id, t."Status" ` + from:       "Status",
		"t.id, t.list_id " + from + " left join comment c on c.task_id = t.id group by t.id, b.id": "list_id",
		"id, list as column_id, 1 as board, 1 as tenant from tasks":                                "list_id",
		"t.id, t.list_id + 1 " + from:                                                              "",
		"t.id, case when t.archived then 0 else t.list_id end " + from:                             "",
	} {
		r.owner.Do("select triggerd.define('cards', $1)", "select "+query)
		require.Equal(t, want, testpg.Value[string](r.owner, "select coalesce((triggerd.moved_columns('task', 'id'))[1], '')"), query)
	}
}

func TestMoves_OfAComputedColumnKeepTheirActorThroughPatches(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`select triggerd.define('cards', 'select t.id, b.team_id as tenant, b.id as board, t.list_id + 0 as column_id, t.title
		from task t join list l on l.id = t.list_id join board b on b.id = l.board_id')`)
	r.drain()
	r.move(r.card, r.team.Doing, "ann")
	r.move(r.card, r.team.Done, "bo")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Done}}, r.changes())
}

func TestMoves_ThatTheApplicationsTriggerRedirectsArriveOnce(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(fmt.Sprintf(`create function redirect() returns trigger language plpgsql as 'begin update task set list_id = %s where id = new.id; return null; end';
		create trigger a_redirect after update on task for each row when (new.list_id = %s) execute function redirect()`, r.team.Done, r.team.Review))
	r.move(r.card, r.team.Review, "ann")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Done}}, r.changes())
}

func TestMoves_ThatNoWatchSawAreNotTheNextEditors(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.db.Connect(t, testpg.Admin).Do("set session_replication_role = replica; update task set list_id = " + r.team.Done)
	r.app.As("ann", func() { r.app.Do("update task set title = 'Renamed'") })
	require.Equal(t, []content{{Actor: "ann", Title: "Renamed"}, {Actor: bot, Move: r.team.Done}}, r.changes())
}

// defineCards replaces the query of the cards. t is the task, and l its list.
func (r *rig) defineCards(columns, joins string) {
	r.t.Helper()
	r.owner.Do("select triggerd.define('cards', $1)", "select t.id, b.team_id as tenant, b.id as board, t.title, "+columns+
		" from task t join list l on l.id = t.list_id join board b on b.id = l.board_id "+joins)
	r.drain()
}

func TestMoves_BringTheFieldsThatFollowTheColumn(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	require.True(t, testpg.Value[bool](r.owner, "select triggerd.moves_stand_alone()"), "the guide's moves need no patch")
	for _, labels := range []string{
		"array[case when l.is_done then 'completed' end]",
		"array[case when t.list_id = " + r.team.Done + " then 'completed' end]",
		"array(select 'completed' from list where id = t.list_id and is_done)",
	} {
		r.defineCards("t.list_id as column_id, "+labels+" as labels", "")
		r.move(r.card, r.team.Done, "ann")
		r.move(r.card, r.team.Todo, "bo")
		completed := []string{"completed"}
		require.Equal(t, []content{{Actor: "ann", Move: r.team.Done, AddLabels: completed}, {Actor: "bo", Move: r.team.Todo, RemoveLabels: completed}}, r.changes(), labels)
	}
}

func TestMoves_AreNotedInATableOfPositions(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create table place (id serial primary key, task_id bigint not null unique references task, list bigint); grant all on place to kanban_app;
		insert into place (task_id, list) select id, list_id from task; select triggerd.watch('place', card => 'task_id')`)
	r.defineCards("p.list as column_id", "join place p on p.task_id = t.id")
	r.serializable("ann", "update place set list = %s", r.team.Doing)
	r.serializable("bo", "update place set list = %s", r.team.Done)
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Done}}, r.changes())
}

func TestMoves_SurviveARenameBeneathAView(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create view cards as select t.id, team_id as tenant, board_id as board, list_id as column_id
		from task t join list l on l.id = list_id join board b on b.id = board_id; select triggerd.define('cards', 'table cards')`)
	r.drain()
	r.owner.Do("alter table task rename list_id to stage")
	r.app.As("ann", func() { r.app.Do("update task set stage = $1", r.team.Doing) })
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
	r.serializable("ann", "update task set stage = %s", r.team.Review)
	r.serializable("bo", "update task set stage = %s", r.team.Done)
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Review}, {Actor: "bo", Move: r.team.Done}}, r.changes())
}

func TestMoves_OfAListAreNotTheNextEditors(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	board := testpg.Value[string](r.app, "insert into board (team_id, title) values ($1, 'Other') returning id::text", r.team.ID)
	r.drain()
	r.app.Do("update list set board_id = $1 where id = $2", board, r.team.Todo)
	r.app.As("cy", func() { r.app.Do("update task set title = 'Renamed'") })
	var moved []string
	for _, next := range r.drain() {
		if c := next.decode(t); next.Kind == "card" && c.Board != "" {
			moved = append(moved, c.Actor)
		}
	}
	require.Equal(t, []string{bot}, moved)
}
