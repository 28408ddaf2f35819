package schema_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// requireNoRowsOf looks for a team's tenant, board and cards in every table of the schema.
func (r *rig) requireNoRowsOf(team testpg.Team) {
	r.t.Helper()
	tables := testpg.Values[string](r.owner, "select tablename::text from pg_tables where schemaname = 'triggerd' and tablename <> 'tenants'")
	require.NotEmpty(r.t, tables)
	for _, table := range tables {
		require.Empty(r.t, testpg.Values[string](r.owner, "select r::text from (select to_jsonb(t) as r from triggerd."+table+` t) rows
			where r ->> 'tenant' = $1 or (r ->> 'key' = any($2) and r ->> 'kind' is distinct from 'tenant')`,
			team.ID, slices.Concat(team.Cards, []string{team.Board})), table)
	}
	require.NotContains(r.t, testpg.Values[string](r.reader, "select * from triggerd.imported_tenants()"), team.ID)
}

func TestImport_OnlyImportedTenantsAreCopied(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	stranger := testpg.NewTeam(r.app, 2)
	r.move(stranger.Cards[0], stranger.Doing, "ann")
	r.app.Do("insert into comment (task_id, body) values ($1, 'Private')", stranger.Cards[0])
	require.Zero(t, testpg.Value[int](r.owner, "select count(patch) from triggerd.journal"), "no card's content is copied")
	r.owner.Do("truncate task_label")
	r.reader.Do("select triggerd.import($1, $2)", stranger.ID, stranger.Cards[1])
	require.Empty(t, r.drain())
	r.requireNoRowsOf(stranger)

	r.app.Do("select triggerd.import($1)", stranger.ID)
	require.Equal(t, []string{r.team.ID, stranger.ID}, testpg.Values[string](r.reader, "select * from triggerd.imported_tenants()"))
	require.Equal(t, []string{stranger.ID}, testpg.Values[string](r.reader, "select * from triggerd.imported_tenants($1, 1)", r.team.ID))
	applied := r.drain()
	require.Equal(t, "board", applied[0].Kind)
	require.Equal(t, []string{"import", "import"}, kinds(contents(t, applied)))
	r.requireAgreement(r.team.ID, stranger.ID)
}

func TestImport_SendsEachCardOnceAndNoEarlierEvent(t *testing.T) {
	t.Parallel()
	r := connectRig(t, testpg.Kanban(t))
	team := testpg.NewTeam(r.app, 1)
	r.app.Do("insert into comment (task_id, body) values ($1, 'Before')", team.Cards[0])
	r.app.Do("select triggerd.import($1)", team.ID)
	r.app.Do("insert into task (list_id, title) values ($1, 'After')", team.Todo)
	require.Equal(t, []string{"import", "create"}, kinds(r.changes()), "a further import could undo the result of the new card's rule")
	r.app.Do("select triggerd.import($1)", team.ID)
	require.Equal(t, []string{"import", "import"}, kinds(r.changes()))
}

func TestImport_RejectsAnInvalidTenant(t *testing.T) {
	t.Parallel()
	app := testpg.Kanban(t).Connect(t, testpg.App)
	for _, tenant := range []*string{nil, new(""), new("?"), new("a b"), new("a\n")} {
		_, err := app.Exec(t.Context(), "select triggerd.import($1)", tenant)
		require.Equal(t, schema.CodeSetup, sqlState(err))
	}
	app.Do("select triggerd.import('Team_A-1')")
}

func TestForget_DeletesATenantsRowsAndEndsTheCopying(t *testing.T) {
	t.Parallel()
	r := newRig(t, 5)
	other := r.importTeam(1)
	cards := r.team.Cards
	r.receive(r.team.ID, r.launch(cards[0], withComment("c1")))
	r.move(cards[1], r.team.Doing, "ann")
	r.move(cards[2], r.team.Doing, "ann")
	r.collect()
	r.reader.Do("select triggerd.reject($1, 'invalid')", r.read()[0].ID)
	r.move(cards[3], r.team.Doing, "ann")
	r.move(cards[4], other.Doing, "ann")
	r.app.Do("select triggerd.forget($1), triggerd.forget('unknown')", r.team.ID)
	forgotten := r.team
	forgotten.Cards = cards[:4]
	r.requireNoRowsOf(forgotten)
	require.False(t, r.version(r.card).IsImported)

	body := r.launch(r.card, withComment("c2"))
	require.False(t, r.receive(r.team.ID, body))
	r.move(r.card, r.team.Done, "ann")
	applied := r.drain()
	require.Equal(t, []string{"import"}, kinds(contents(t, applied)), "the card that had moved")
	require.Equal(t, other.ID, applied[0].Tenant)
	r.requireNoRowsOf(forgotten)

	r.app.Do("select triggerd.import($1)", r.team.ID)
	r.drain()
	require.Equal(t, 1, testpg.Value[int](r.reader, "select triggerd.prune($1, 'card', $2)", r.team.ID, cards))
	r.drain()
	r.requireAgreement(r.team.ID, other.ID)
}

func TestForget_WaitsForCollectAndHoldsUpNoOtherTenant(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	added := testpg.Value[string](r.app, "insert into task (list_id, title) values ($1, 'New') returning id::text", r.team.Todo)
	r.team.Cards = append(r.team.Cards, added)
	collector := r.db.Connect(t, testpg.Reader)
	collector.Do("begin; select triggerd.collect()")
	forgetter := r.db.Connect(t, testpg.App)
	pid := forgetter.PgConn().PID()
	forgot := inBackground(t, forgetter, "begin; select triggerd.forget('"+r.team.ID+"')")
	r.awaitBlocked(pid)
	collector.Do("commit")
	require.NoError(t, wait.Receive(t, "forget", forgot))

	r.move(r.card, r.team.Doing, "ann")
	r.move(other.Cards[0], other.Doing, "bo")
	require.Equal(t, 1, r.collect())
	forgetter.Do("commit")
	require.Equal(t, []content{{Actor: "bo", Move: other.Doing}}, r.changes())
	r.requireNoRowsOf(r.team)
}

func TestPrune_DeletesWhatTheQueriesNoLongerReturn(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	lost := []string{"777", "no number", other.Cards[0]}
	for _, key := range lost {
		r.cards[place{r.team.ID, key}] = card{}
		r.versions[place{r.team.ID, key}] = 5
	}
	r.boards[place{r.team.ID, "old"}] = nil
	require.Equal(t, 3, testpg.Value[int](r.reader, "select triggerd.prune($1, 'card', $2)", r.team.ID, append(lost, r.card)))
	require.Equal(t, 1, testpg.Value[int](r.reader, "select triggerd.prune($1, 'board', $2)", r.team.ID, []string{"old", r.team.Board}))
	require.True(t, r.isPending(r.team.ID, r.mark()))
	r.drain()
	r.requireAgreement(r.team.ID, other.ID)
	require.Len(t, r.boards, 2)
	require.Empty(t, r.stuckErrors())
}
