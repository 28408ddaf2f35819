package schema_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func (r *rig) isPending(tenant string, mark int64) bool {
	r.t.Helper()
	return testpg.Value[bool](r.reader, "select is_pending from triggerd.pending($1, $2)", tenant, mark)
}

func (r *rig) mark() int64 { return testpg.Value[int64](r.reader, "select triggerd.mark()") }

// roundsUntil counts the rounds until triggerd has applied a number of a tenant's card changes.
func (r *rig) roundsUntil(tenant string, changes int) (rounds int) {
	r.t.Helper()
	for ; changes > 0; rounds++ {
		applied, isIdle := r.round()
		require.False(r.t, isIdle)
		for _, next := range applied {
			if next.Tenant == tenant && next.Kind == "card" {
				changes--
			}
		}
	}
	return rounds
}

func TestCollect_TenantsTakeTurns(t *testing.T) {
	t.Parallel()
	backlogs := map[string]string{
		"an import":      "select triggerd.import('TEAM')",
		"a bulk change":  "update task set title = 'Bulk' where list_id = LIST",
		"single changes": "insert into triggerd.journal (kind, key, lane) select 'card', id, 'single cards' from task where list_id = LIST",
		"stuck cards":    "update team set zone = 'No such zone' where id = TEAM; update task set due_at = now() where list_id = LIST",
	}
	for name, backlog := range backlogs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, 40)
			large := testpg.NewTeam(r.app, 1500)
			r.drain()
			r.owner.Do("insert into triggerd.tenants values ($1)", large.ID) // an import would take long
			r.owner.Do(strings.NewReplacer("TEAM", large.ID, "LIST", large.Todo).Replace(backlog))
			r.round()
			r.round()
			r.move(r.card, r.team.Doing, "ann")
			require.Equal(t, 1, r.roundsUntil(r.team.ID, 1), "a single change")
			r.app.Do("update task set title = 'Bulk' where id = any($1::text[]::bigint[])", r.team.Cards)
			r.roundsUntil(r.team.ID, 40)
			left := testpg.Value[int](r.reader, "select sum(changes + imports)::bigint from triggerd.backlog()")
			require.Greater(t, left, 1200, "the large tenant had no more than its share")
		})
	}
}

func TestCollect_ASingleChangePassesItsTenantsImport(t *testing.T) {
	t.Parallel()
	r := newRig(t, 150)
	r.app.Do("select triggerd.import($1)", r.team.ID)
	for range 3 {
		r.round()
	}
	r.move(r.team.Cards[149], r.team.Doing, "ann")
	applied, _ := r.round()
	require.Equal(t, content{Actor: "ann", Move: r.team.Doing}, contents(t, applied)[0])
}

func TestCollect_ReachesEachOfManyBusyTenants(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do(`with teams as (insert into team (name) select 'Team' from generate_series(1, 70) returning id),
		boards as (insert into board (team_id, title) select id, 'Board' from teams, generate_series(1, 5))
		select triggerd.import(id::text) from teams`)
	served := map[string]bool{}
	for len(served) < 70 {
		require.Less(t, len(r.boards), 150, "a tenant had its third turn before another had its first")
		applied, isIdle := r.round()
		require.False(t, isIdle)
		for _, next := range applied {
			served[next.Tenant] = true
		}
	}
}

func TestCollect_LeavesSkippedTenantsAndAFullOutboxAlone(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	r.app.Do("insert into comment (task_id, body) select $1, 'Hi' from generate_series(1, 500)", other.Cards[0])
	r.collect()
	r.move(other.Cards[0], other.Doing, "bo")
	r.move(r.card, r.team.Doing, "ann")
	require.Zero(t, r.collect(), "the outbox is full")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, contents(t, r.drain(other.ID)))
	require.False(t, testpg.Value[bool](r.reader, "select has_changes from triggerd.collect($1)", []string{other.ID}))
	require.Len(t, r.changes(), 501)
}

func TestCollect_FindsAChangeAmidASkippedTenantsNotes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	skipped := r.importTeam(1)
	const comments = "insert into comment (task_id, body) select $1, 'Hi' from generate_series(1, 600)"
	r.app.Do(comments, skipped.Cards[0])
	r.move(r.card, r.team.Doing, "ann")
	r.app.Do(comments, skipped.Cards[0])
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, contents(t, r.drain(skipped.ID)))
}

func TestCollect_WritesNothingWhileIdle(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.reader.Do("begin; select triggerd.collect()")
	require.True(t, testpg.Value[bool](r.reader, "select pg_current_xact_id_if_assigned() is null"))
}

func TestRead_IsBoundedInBytes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 5)
	r.app.Do("update task set description = repeat('x', 100000)")
	for r.collect() > 0 {
		continue
	}
	for maxBytes, want := range map[int]int{1: 1, 250_000: 2, 1_000_000: 4} {
		require.Equal(t, want, testpg.Value[int](r.reader, "select count(*) from triggerd.read(4, $1)", maxBytes))
	}
}

func TestVersions_WaitOnlyForWhatExistedAtTheMark(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	idle := r.version(r.card)
	require.Equal(t, version{Key: r.card, Version: r.versions[place{r.team.ID, r.card}], Mark: idle.Mark, IsImported: true}, idle)
	missing := r.version("777")
	require.Equal(t, version{Key: "777", IsDeleted: true, Mark: missing.Mark, IsImported: true}, missing)

	for i, write := range []string{
		"update task set title = title || 'x' where id = " + r.card,
		"update board set title = title || 'x'",
		"update team set zone = 'UTC'",
		"truncate task_label",
	} {
		earlier := r.mark()
		r.owner.Do(write)
		mark := r.version(r.card).Mark
		require.False(t, r.version(r.card).waitsFor(earlier), write)
		require.False(t, r.isPending(r.team.ID, earlier), write)
		// Each write reaches the card, whose difference no watch has seen.
		r.db.Connect(t, testpg.Admin).Do(fmt.Sprintf("set session_replication_role = replica; update task set title = 'Title %d' where id = %s", i, r.card))
		for !slices.ContainsFunc(r.read(), func(next row) bool { return next.Kind == "card" }) {
			require.True(t, r.version(r.card).waitsFor(mark), write)
			require.True(t, r.isPending(r.team.ID, mark), write)
			require.Positive(t, r.collect(), write)
		}
		require.True(t, r.version(r.card).waitsFor(mark), "in the outbox: %s", write)
		require.True(t, r.isPending(r.team.ID, mark), "in the outbox: %s", write)
		r.drain()
		r.app.Do("insert into comment (task_id, body) values ($1, 'Later')", r.card)
		require.False(t, r.version(r.card).waitsFor(mark), "a busy card: %s", write)
		require.False(t, r.isPending(r.team.ID, mark), "a busy tenant: %s", write)
		r.drain()
	}
	r.move(r.team.Cards[1], r.team.Doing, "ann")
	require.Nil(t, r.version(r.card).PendingFrom, "another card's change")
}

func TestReject_BlocksOnlyItsCardUntilTheNextState(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.move(r.card, r.team.Doing, "ann")
	r.collect()
	r.reader.Do("select triggerd.reject($1, 'too many labels')", r.read()[0].ID)
	r.move(r.team.Cards[1], r.team.Done, "bo")
	require.Equal(t, []content{{Actor: "bo", Move: r.team.Done}}, r.changes())
	require.Equal(t, []string{"too many labels"}, r.stuckErrors())
	require.True(t, r.version(r.card).waitsFor(0))
	require.False(t, r.isPending(r.team.ID, r.mark()))

	r.move(r.card, r.team.Review, "ann")
	r.app.Do("insert into comment (task_id, body) values ($1, 'Hi')", r.card)
	require.Equal(t, []string{"import", "edit"}, kinds(r.changes()))
	require.Empty(t, r.stuckErrors())
	r.requireAgreement(r.team.ID)

	r.move(r.card, r.team.Todo, "ann")
	r.move(r.card, r.team.Done, "ann")
	r.collect()
	r.reader.Do("select triggerd.reject($1, 'invalid')", r.read()[0].ID)
	require.Equal(t, []string{"import"}, kinds(r.changes()), "the next state existed already")
	require.Empty(t, r.stuckErrors())
}

func TestReject_OfABoardEndsWithItsNextSnapshot(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	team := testpg.NewTeam(r.app, 2)
	r.app.Do("select triggerd.import($1)", team.ID)
	for r.collect() > 0 {
		for _, next := range r.read() {
			r.reader.Do("select triggerd.reject($1, 'no valid board')", next.ID)
		}
	}
	require.Len(t, r.stuckErrors(), 3)
	r.app.Do("update label set name = 'Valid' where id = $1", team.Labels[0])
	r.drain()
	require.Empty(t, r.stuckErrors())
	r.requireAgreement(r.team.ID, team.ID)
}

func TestBacklog_CountsChangesImportsAndTheLag(t *testing.T) {
	t.Parallel()
	type backlog struct {
		Tenant           string
		Changes, Imports int
		LagHours         int
		Stuck            int
	}
	r := newRig(t, 1)
	const query = "select tenant, changes, imports, (lag_seconds / 3600)::integer, stuck from triggerd.backlog()"
	require.Empty(t, rows[backlog](r.reader, t, query))
	large := testpg.NewTeam(r.app, 450)
	r.drain()
	r.app.Do("select triggerd.import($1)", large.ID)
	r.round()
	r.round()
	r.move(r.card, r.team.Doing, "ann")
	r.owner.Do("update triggerd.journal set at = at - interval '1 hour'")
	require.Equal(t, []backlog{{Changes: 1, LagHours: 1}, {Tenant: large.ID, Imports: 450}}, rows[backlog](r.reader, t, query))
	r.collect(large.ID)
	require.Equal(t, []backlog{{Tenant: r.team.ID, Changes: 1, LagHours: 1}, {Tenant: large.ID, Imports: 450}}, rows[backlog](r.reader, t, query))
}
