package schema_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// repairFirst collects, and lets triggerd find the first change out of step.
func (r *rig) repairFirst(appliedUntil time.Time) {
	r.t.Helper()
	r.collect()
	r.reader.Do("select triggerd.repair($1, $2)", r.read()[0].ID, appliedUntil)
}

func TestRepair_ImportsTheFormerStateAndSendsTheChangesAgain(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	before := testpg.Value[time.Time](r.app, "select clock_timestamp()")
	r.move(r.card, r.team.Doing, "ann")
	r.move(r.card, r.team.Review, "bo")
	mark := r.mark()
	r.repairFirst(time.Time{})
	require.True(t, r.version(r.card).waitsFor(mark))
	changes := r.changes()
	require.Equal(t, r.team.Todo, changes[0].Import.Column)
	require.True(t, changes[0].Import.ActiveAt.After(before))
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Review}}, changes[1:])
	r.move(r.card, r.team.Done, "cy")
	require.Equal(t, []content{{Actor: "cy", Move: r.team.Done}}, r.changes())
}

func TestRepair_RepeatsNoChangeThatTriggerdHasApplied(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.move(r.card, r.team.Doing, "ann")
	applied := testpg.Value[time.Time](r.app, "select clock_timestamp()")
	r.app.Do("select pg_sleep_until($1)", applied.Add(2*time.Millisecond)) // triggerd stores milliseconds
	r.move(r.card, r.team.Review, "bo")
	r.repairFirst(applied)
	changes := r.changes()
	require.Equal(t, r.team.Doing, changes[0].Import.Column)
	require.Equal(t, []content{{Actor: "bo", Move: r.team.Review}}, changes[1:])

	r.move(r.card, r.team.Done, "cy")
	r.repairFirst(applied.Add(time.Hour))
	require.Equal(t, []string{"import"}, kinds(r.changes()))
	r.requireAgreement(r.team.ID)
}

func TestRepair_CreatesACardWhoseIDALostCardHad(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("insert into task (list_id, title) values ($1, 'New')", r.team.Todo)
	r.repairFirst(time.Time{})
	require.Equal(t, []string{"delete", "create"}, kinds(r.changes()))
}

func TestRepair_KeepsTheOrderAroundALaterImport(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.move(r.card, r.team.Doing, "ann")
	r.collect()
	r.reader.Do("select triggerd.import(card => $1)", r.card)
	r.collect()
	r.move(r.card, r.team.Review, "bo")
	r.repairFirst(time.Time{})
	changes := r.changes()
	require.Equal(t, []string{"import", "edit", "import", "edit"}, kinds(changes))
	require.Equal(t, content{Actor: "bo", Move: r.team.Review}, changes[3])
}

func TestVerify_IsDueInARestoredDatabase(t *testing.T) {
	t.Parallel()
	const unverified = "select tenant from triggerd.unverified_tenants(10)"
	r := newRig(t, 1)
	require.Empty(t, testpg.Values[string](r.reader, unverified))
	db := testpg.New(t)
	db.Load(t, r.db.Dump(t))
	reader := db.Connect(t, testpg.Reader)
	require.Equal(t, []string{r.team.ID}, testpg.Values[string](reader, unverified))
	reader.Do("select triggerd.verify(tenant, server) from triggerd.unverified_tenants(10)")
	require.Empty(t, testpg.Values[string](reader, unverified))
}

func TestChanges_ThatAreCollectedTwiceHaveTheSameVersions(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("update task set archived = true")
	r.app.Do("update task set archived = false")
	r.move(r.card, r.team.Done, "ann")
	collect := func() []string {
		r.reader.Do("begin; select triggerd.collect()")
		defer r.reader.Do("rollback")
		return testpg.Values[string](r.reader, "select fields::text from triggerd.read(10, 100000)")
	}
	first := collect()
	require.Len(t, first, 3)
	require.Equal(t, first, collect())
}
