package schema_test

import (
	"context"
	"os"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

const guide = "docs/your-application-postgres.md"

func actingAs(ctx context.Context, db *pgxpool.Pool, user string, write func(pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "select set_config('triggerd.actor', $1, true)", user); err != nil {
			return err
		}
		return write(tx)
	})
}

func TestTheGuidesSQL(t *testing.T) {
	t.Parallel()
	unused := map[string]string{}
	for _, block := range manual.Read(t, guide).Blocks {
		if block.Language == "sql" {
			require.NotContains(t, unused, block.Title)
			unused[block.Title] = block.Text
		}
	}
	block := func(title string) string {
		require.Contains(t, unused, title)
		defer delete(unused, title)
		return unused[title]
	}
	r := connectRig(t, testpg.New(t))
	r.owner.Do(testpg.TablesSQL + "alter table team alter id restart 42")
	r.owner.Do(schema.SQL() + block("define") + block("watch"))
	r.owner.Do(block("grant"))
	require.Empty(t, testpg.Values[string](r.app, block("problems")))
	require.Len(t, r.findings("advice"), 1, "only the table person has no watch")

	r.team = testpg.NewTeam(r.app, 2)
	r.app.Do(block("import"))
	require.Equal(t, []string{"import", "import"}, kinds(r.changes()))
	r.requireAgreement("42")

	const edit = "update task set title = title || '!' where id = 1; commit"
	r.app.Do("begin;" + block("actor") + edit)
	r.app.Do("begin;" + block("cause") + edit)
	require.Equal(t, []content{{Actor: "u7", Title: "Card!"}, {Cause: "THE HEADER", Title: "Card!!"}}, r.changes())

	r.app.Do(block("forget"))
	r.requireNoRowsOf(r.team)
	other := r.importTeam(1)
	r.owner.Do(block("clone"))
	r.requireNoRowsOf(other)
	r.owner.Do(block("uninstall"))
	r.app.Do("begin;" + edit)
	require.Zero(t, testpg.Value[int](r.owner, "select count(*) from pg_trigger where not tgisinternal"))
	require.Empty(t, unused, "blocks that this test doesn't run")
}

func TestTheGuidesActorInGo(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("guide_test.go")
	require.NoError(t, err)
	require.Contains(t, string(source), manual.Example(t, guide, "pgx.BeginFunc"))

	r := newRig(t, 1)
	pool, err := pgxpool.New(t.Context(), r.db.URL(testpg.App))
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	require.NoError(t, actingAs(t.Context(), pool, "u7", func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), "update task set title = 'Edited'")
		return err
	}))
	require.Equal(t, []content{{Actor: "u7", Title: "Edited"}}, r.changes())
}
