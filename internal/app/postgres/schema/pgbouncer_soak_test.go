//go:build soak

package schema_test

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestSoakPgBouncer(t *testing.T) {
	t.Parallel()
	r := newRig(t, 6)
	pooler := r.db.StartPgBouncer(t)
	const unprepared = "&default_query_exec_mode=simple_protocol"
	r.app = testpg.Connect(t, pooler.URL(testpg.App)+unprepared)
	r.reader = testpg.Connect(t, pooler.URL(testpg.Reader)+unprepared)
	require.Empty(t, raceOfMoves(r, pooler.URL(testpg.App)+unprepared, pgx.ReadCommitted, ""))

	require.True(t, r.receive(r.team.ID, r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done })))
	for range 8 { // on each of the pooler's connections
		r.app.Do("insert into comment (task_id, body) values ($1, 'Hi')", r.card)
		require.Equal(t, []content{{Comment: "Hi"}}, r.changes(), "no setting outlives its transaction")
	}
	r.requireAgreement(r.team.ID)
}
