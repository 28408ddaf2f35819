package schema_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestChanges_OfACardsLife(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	team := r.team
	var key string
	r.app.As("ann", func() {
		key = testpg.Value[string](r.app, "insert into task (list_id, title, due_at) values ($1, 'New', '2030-01-01 20:00Z') returning id::text", team.Todo)
		r.app.Do("insert into task_label values ($1, $2)", key, team.Labels[1])
	})
	created := &card{Board: team.Board, Column: team.Todo, Title: "New", Labels: team.Labels[1:2], Due: "2030-01-02"}
	require.Equal(t, []content{{Actor: "ann", Create: created}}, r.changes())

	r.app.Do("update task set position = 5 where id = $1", key)
	require.Zero(t, testpg.Value[int](r.owner, "select count(*) from triggerd.journal"), "an ignored column leaves no note")

	r.app.Do("insert into comment (task_id, author_id, body) values ($1, $2, 'Hi'), ($1, $3, 'Ho')", key, team.People[0], team.People[1])
	require.Equal(t, []content{{Actor: team.People[0], Comment: "Hi"}, {Actor: team.People[1], Comment: "Ho"}}, r.changes())

	r.app.Do("update task set archived = true where id = $1", key)
	require.Equal(t, []string{"delete"}, kinds(r.changes()))
	r.app.Do("update task set archived = false where id = $1", key)
	require.Equal(t, []string{"return"}, kinds(r.changes()))

	for _, invalid := range []string{"0027-01-01", "2030-01-01 BC", "12030-01-01", "infinity"} {
		r.app.Do("update task set due_at = now() where id = $1", key)
		r.drain()
		r.app.Do("update task set due_at = $2::text::timestamptz where id = $1", key, invalid)
		require.Equal(t, []content{{Due: new("")}}, r.changes(), invalid)
	}
}

func TestChanges_HaveTheFieldsOfTheAPI(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	team := r.team
	require.JSONEq(t, fmt.Sprintf(`{"board": %q, "title": "Work", "card_url": "https://app.example/tasks/${card.key}", "one_assignee": true,
		"time_zone": "Asia/Tokyo", "columns": [{"id": %q, "name": "Todo", "terminal": false}, {"id": %q, "name": "Doing", "terminal": false}]}`,
		team.Board, team.Todo, team.Doing),
		testpg.Value[string](r.app, `select ((b - '{version,people,labels}'::text[]) || jsonb_build_object('columns', jsonb_path_query_array(b, '$.columns[0, 1]')))::text
			from cast($1::text as jsonb) b`, string(r.boards[place{team.ID, team.Board}])))

	before := testpg.Value[time.Time](r.app, "select clock_timestamp()")
	r.app.As("ann", func() {
		r.app.Do("select set_config('triggerd.cause', 'launch-1', true), set_config('triggerd.bulk', 'gesture', true)")
		r.app.Do("update task set list_id = $1, description = 'Text' where id = $2", team.Doing, r.card)
	})
	after := testpg.Value[time.Time](r.app, "select clock_timestamp()")
	moved := r.drain()[0]
	require.WithinRange(t, moved.decode(t).At, before, after, "the time of the write, and not that of collect")
	require.JSONEq(t, fmt.Sprintf(`{"key": %q, "version": %d, "actor": "ann", "cause": "launch-1", "bulk": "gesture", "move": %[3]q, "body": "Text",
		"state": {"column": %[3]q, "locked": false}}`, r.card, moved.Version, team.Doing),
		testpg.Value[string](r.app, "select ($1::text::jsonb - 'at')::text", string(moved.Change)))
}

func TestChanges_KeepOrderAndActorDuringAnOutage(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	moves := []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Review}, {Actor: "cy", Move: r.team.Todo}}
	for _, m := range moves {
		r.move(r.card, m.Move, m.Actor)
	}
	require.Equal(t, moves, r.changes())
}

func TestChanges_OfABusyCardsTitleMergeAfterAHundred(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	for i := range 110 {
		r.app.Do("update task set title = $1 where id = $2", fmt.Sprint("Title ", i), r.card)
	}
	changes := r.changes()
	require.Len(t, changes, 101)
	require.Equal(t, content{Title: "Title 109"}, changes[100])
}

func TestChanges_OfOneTransactionShareABulkID(t *testing.T) {
	t.Parallel()
	for _, cards := range []int{3, 130} { // with and without patches
		r := newRig(t, cards)
		r.app.As("ann", func() { r.app.Do("set constraints all immediate; update task set list_id = " + r.team.Done) })
		counts := map[string]int{}
		for _, applied := range r.drain() {
			c := applied.decode(t)
			require.Equal(t, content{Actor: "ann", Move: r.team.Done}, c.content)
			counts[c.Bulk]++
		}
		require.Len(t, counts, 2)
		require.Equal(t, 1, counts[""], "the first card")
	}
}

func TestChanges_FollowSavepointsAndRollbacks(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("begin; update task set title = 'No'; rollback")
	r.app.As("ann", func() {
		r.app.Do("savepoint a; update task set title = 'No'; set constraints all immediate; rollback to a")
		r.app.Do("savepoint b; update task set list_id = " + r.team.Doing + "; release b; set constraints all immediate")
		r.app.Do("update task set list_id = $1", r.team.Review)
		r.app.Do("savepoint c; delete from task; rollback to c")
	})
	r.move(r.card, r.team.Done, "bo")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Review}, {Actor: "bo", Move: r.team.Done}}, r.changes())
}

func TestChanges_InAutocommitHaveOnlyAConnectionsActor(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("select set_config('triggerd.actor', 'ann', true)")
	r.app.Do("update task set title = 'Local'")
	r.app.Do("select set_config('triggerd.actor', 'ann', false)")
	r.app.Do("update task set title = 'Session'")
	require.Equal(t, []content{{Title: "Local"}, {Actor: "ann", Title: "Session"}}, r.changes())
}

func TestChanges_ComeFromCascadesAndOtherTables(t *testing.T) {
	t.Parallel()
	r := newRig(t, 4)
	team := r.team
	r.app.Do("insert into task_label select task.id, label.id from task, label where label.name in ('a', 'b')")
	r.app.Do("update task set assignee_id = $1, due_at = '2030-01-01 20:00Z'", team.People[0])
	r.move(r.card, team.Doing, "ann")
	r.drain()
	for _, step := range []struct {
		sql, kind string
		cards     int
	}{
		{"delete from label where name = 'a'", "edit", 4},
		{"truncate task_label", "edit", 4},
		{"delete from person where name = 'Ann'", "edit", 4},
		{"update team set zone = 'UTC'", "edit", 4},
		{"delete from list where name = 'Doing'", "delete", 1},
		{"update board set archived = true", "delete", 3},
		{"update board set archived = false", "import", 3},
		{"delete from team", "delete", 3},
	} {
		r.owner.Do(step.sql)
		require.Equal(t, slices.Repeat([]string{step.kind}, step.cards), kinds(r.changes()), step.sql)
		r.requireAgreement(team.ID)
	}
	require.Empty(t, r.boards)
}

func TestChanges_SendANewColumnBeforeItsCard(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.As("ann", func() {
		list := testpg.Value[string](r.app, "insert into list (board_id, name) values ($1, 'Later') returning id::text", r.team.Board)
		r.app.Do("update task set list_id = $1", list)
	})
	_, err := testpg.Receive(t.Context(), r.app.Conn, r.team.ID, r.launch(r.card, nil)) // collects only the card
	require.NoError(t, err)
	applied := r.drain()
	require.Len(t, applied, 2)
	require.Contains(t, string(applied[0].Change), "Later")
}

func TestChanges_FollowACardToAnotherTenant(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	other := r.importTeam(1)
	stranger := testpg.NewTeam(r.app, 1)
	for _, step := range []struct {
		list string
		want []string
	}{
		{other.Doing, []string{"delete", "create"}},
		{stranger.Todo, []string{"delete"}},
		{stranger.Doing, nil},
		{r.team.Todo, []string{"return"}},
	} {
		r.move(r.card, step.list, "ann")
		require.Equal(t, step.want, kinds(r.changes()))
		r.requireAgreement(r.team.ID, other.ID)
	}
	r.app.Do("update board set team_id = $1 where id = $2", other.ID, r.team.Board)
	r.drain()
	r.requireAgreement(r.team.ID, other.ID)
	require.NotContains(t, r.boards, place{r.team.ID, r.team.Board})
	require.Contains(t, r.boards, place{other.ID, r.team.Board})
}

func TestWatch_CountsOnlyMatchingRows(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create table activity (target text, type text, text text);
		select triggerd.watch('activity', card => 'target', comment => 'text', matching => '{"type": "comment"}')`)
	r.owner.Do("insert into activity values ($1, 'view', 'No'), ($1, 'comment', 'Yes'), ('no number', 'comment', 'No'), ('0' || $1, 'comment', 'No')", r.card)
	require.Equal(t, []content{{Comment: "Yes"}}, r.changes())
	require.Empty(t, r.stuckErrors())
}

func TestWatch_SeesNewCardsOfAPartitionedTableWithACompositeKey(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`
		create table "Issue" (team_id bigint, "Key" text, list_id bigint references list, primary key (team_id, "Key")) partition by hash (team_id);
		create table issue_0 partition of "Issue" for values with (modulus 1, remainder 0);
		select triggerd.define('cards', 'select "Key" as id, team_id as tenant, board_id as board, list_id as column_id from "Issue" join list on list.id = list_id;');
		select triggerd.watch('"Issue"', card => 'Key')`)
	require.Equal(t, []string{"delete"}, kinds(r.changes()), "the card of the former query")
	r.owner.As("ann", func() { r.owner.Do(`insert into "Issue" values ($1, 'T-1 "a", {b}', $2)`, r.team.ID, r.team.Todo) })
	require.Equal(t, []content{{Actor: "ann", Create: &card{Board: r.team.Board, Column: r.team.Todo}}}, r.changes())
	require.Empty(t, r.findings("problems"))
	for _, advice := range r.findings("advice") {
		require.NotEqual(t, finding{"unwatched_table", `public."Issue"`, advice.Message}, advice)
	}
}
