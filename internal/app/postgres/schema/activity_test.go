package schema_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestActivity_IsAPersonsWatchedWriteOfTheCard(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table task add estimate integer default 0; create table attachment (task_id bigint); select triggerd.watch('attachment', card => 'task_id')")
	r.app.Do("update task set due_at = '2030-01-01 20:00Z'")
	r.drain()
	for _, write := range []struct {
		actor, sql string
		want       []content
	}{
		{"ann", "update task set estimate = estimate + 1", []content{{Actor: "ann"}}},
		{"ann", "insert into attachment select id from task", []content{{Actor: "ann"}}},
		{"ann", "update task set position = position + 1", nil},
		{"ann", "update board set title = 'Renamed'", nil},
		{"ann", "update team set zone = 'UTC'", []content{{Actor: bot, Due: new("2030-01-01")}}},
		{"", "update task set estimate = estimate + 1", nil},
		{"", "update task set title = 'By e-mail'", []content{{Title: "By e-mail"}}},
		{"bot:job", "update task set estimate = estimate + 1", nil},
	} {
		r.owner.As(write.actor, func() { r.owner.Do(write.sql) })
		require.Equal(t, write.want, r.changes(), "%s: %s", write.actor, write.sql)
	}
}

func TestMigrations_AreTransactionsWithoutAnActorAndMoreThanAHundredCards(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	const load = `with cards as (insert into task (list_id, title) select $1, 'Old' from generate_series(1, $2) returning id)
		insert into comment (task_id, author_id, body) select id, $3, 'From 2019' from cards`
	for _, transaction := range []struct {
		actor string
		cards int
		want  []string
	}{
		{"", 100, []string{"", r.team.People[0]}},
		{"bot:importer", 2, []string{"bot:importer"}},
		{"", 101, []string{migration}},
	} {
		require.NotContains(t, r.adviceCodes(), "migration")
		r.app.As(transaction.actor, func() { r.app.Do(load, r.team.Done, transaction.cards, r.team.People[0]) })
		var actors []string
		for _, c := range r.changes() {
			actors = append(actors, c.Actor)
		}
		require.Len(t, actors, 2*transaction.cards)
		require.Equal(t, transaction.want, slices.Compact(slices.Sorted(slices.Values(actors))))
	}
	require.Contains(t, r.adviceCodes(), "migration")
}

func TestArrivals_ThroughAPersonsWriteDoNotDependOnTheReader(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]func(*rig) []content{"read": (*rig).changes, "unread": func(*rig) []content { return nil }} {
		for _, level := range isolationLevels {
			t.Run(name+" "+level, func(t *testing.T) {
				t.Parallel()
				r := newRig(t, 1)
				r.app.Do("set default_transaction_isolation = '" + level + "'")
				r.app.As("ann", func() {
					r.app.Do("insert into task (list_id, title, archived) values ($1, 'Draft', true)", r.team.Todo)
				})
				require.Empty(t, between(r))
				r.app.As("ann", func() { r.app.Do("update task set archived = false where archived") })
				created := content{Actor: "ann", Create: &card{Board: r.team.Board, Column: r.team.Todo, Title: "Draft"}}
				require.Equal(t, created, r.changes()[0])

				r.app.As("bo", func() { r.app.Do("update task set archived = true where title = 'Draft'") })
				require.Equal(t, []content{{Actor: "bo", Delete: true}}, r.changes())
				r.app.As("cy", func() { r.app.Do("update task set archived = false where archived") })
				returned := r.changes()
				require.Equal(t, []string{"return"}, kinds(returned))
				require.Equal(t, "cy", returned[0].Actor)
			})
		}
	}
}

func TestArrivals_OfACardThatHasComeAndGoneAreSent(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	key := testpg.Value[string](r.app, "insert into task (list_id, title) values ($1, 'New') returning id::text", r.team.Todo)
	r.move(key, r.team.Done, "ann")
	r.app.Do("delete from task where id = $1", key)
	require.Equal(t, []string{"create", "edit", "delete"}, kinds(r.changes()))
}

func TestArrivals_DuringAnImportAreImports(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	for rounds := range 4 { // the import is at the tenant, at the board, in a page, and among the cards
		team := testpg.NewTeam(r.app, 300)
		r.drain()
		r.app.Do("select triggerd.import($1)", team.ID)
		for range rounds {
			r.round()
		}
		r.app.As("ann", func() {
			r.app.Do("update task set title = 'Edited' where id = any($1::text[]::bigint[])", team.Cards[:90])
		})
		require.NotContains(t, kinds(r.changes()), "create", "after %d rounds", rounds)
	}
}

func TestArrivals_OfACardFromBeforeTheImportAreCreations(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	team := testpg.NewTeam(r.app, 1)
	r.app.Do("update task set archived = true where id = $1", team.Cards[0])
	r.move(team.Cards[0], team.Doing, "bo")
	r.app.Do("select triggerd.import($1)", team.ID)
	require.Empty(t, r.changes())
	r.app.Do("update task set archived = false")
	require.Equal(t, []string{"create"}, kinds(r.changes()))
}

func TestReceive_TakesTheLateRestOfAResultForNoPersonsWrite(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	handler, _ := r.beginReceiving(r.launch(r.card, func(l *launch) {
		l.State.Column = r.team.Done
		withComment("c1")(l)
	}))
	handler.Do("update task set list_id = " + r.team.Done + "; commit")
	const comment = "insert into comment (task_id, body) values ($1, $2)"
	r.app.Do(comment, r.card, "On another connection")
	handler.Do(comment, r.card, "The rule's")
	handler.Do(comment, r.card, "A reply")
	require.Equal(t, []content{{Comment: "On another connection"}, {Comment: "A reply"}}, r.changes())
	require.Contains(t, r.adviceCodes(), "late_result")
}

func TestArrivals_OfABotsDraftAreThePublishers(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.As("bot:mail", func() {
		r.app.Do("insert into task (list_id, title, archived) values ($1, 'Draft', true)", r.team.Todo)
	})
	r.app.As("bo", func() { r.app.Do("update task set archived = false") })
	require.Equal(t, []content{{Actor: "bo", Create: &card{Board: r.team.Board, Column: r.team.Todo, Title: "Draft"}}}, r.changes())
}

func TestArrivals_OfABotsBulkHideNoPersonsLabel(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.As("bot:importer", func() {
		r.app.Do("insert into task (list_id, title) select $1, 'Old' from generate_series(1, 101)", r.team.Todo)
	})
	key := testpg.Value[string](r.app, "select max(id)::text from task")
	r.app.As("bo", func() { r.app.Do("insert into task_label values ($1, $2)", key, r.team.Labels[0]) })
	require.Contains(t, r.byKey()[key], content{AddLabels: r.team.Labels[:1]})
}
