package schema_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// guideBlocks returns the code blocks of the guide, and of the pages that continue it.
func guideBlocks(t *testing.T) (blocks []manual.Block) {
	t.Helper()
	for _, page := range []string{"docs/your-application-postgres.md", "docs/customers.md", "docs/reference/postgres.md"} {
		blocks = append(blocks, manual.Read(t, page).Blocks...)
	}
	return blocks
}

func TestTheGuidesSQL(t *testing.T) {
	t.Parallel()
	unused := map[string]string{}
	for _, block := range guideBlocks(t) {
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
	r.owner.Do(schema.SQL() + block("define") + block("watch") + block("offer"))
	r.owner.Do(block("grant"))
	require.Empty(t, testpg.Values[string](r.app, block("problems")))
	require.Len(t, r.findings("advice"), 1, "only the table person has no watch")

	r.team = testpg.NewTeam(r.app, 2)
	r.db.Connect(t, testpg.Reader).Do("select triggerd.setup('https://rules.app.example', 0)")
	require.Contains(t, testpg.Value[string](r.app, block("link")), "https://rules.app.example/")
	require.Equal(t, "Create a card", testpg.Value[string](r.owner, "select triggerd.offers() #>> '{create-card,title}'"))
	r.app.Do("select triggerd.import('42')")
	r.app.Do(block("banner"))
	require.Equal(t, []string{"import", "import"}, kinds(r.changes()))
	r.requireAgreement("42")

	const edit = "update task set title = title || '!' where id = 1; commit"
	r.app.Do("begin;" + block("actor") + edit)
	r.app.Do("begin;" + block("bot") + edit)
	require.Equal(t, []content{{Actor: "u7", Title: "Card!"}, {Actor: "bot:importer", Title: "Card!!"}}, r.changes())

	r.owner.Do("alter table comment add is_private boolean;" + block("matching"))
	r.app.Do("insert into comment (task_id, body, is_private) values (1, 'Secret', true), (1, 'Public', false)")
	require.Equal(t, []content{{Comment: "Public"}}, r.changes())
	r.owner.Do(block("unwatch") + "drop table task_label cascade; create table task_label (task_id bigint, label_id bigint)")
	require.Empty(t, r.findings("problems"))
	block("isolation") // has a test of its own

	r.app.Do(block("forget"))
	require.Equal(t, []string{"42"}, testpg.Values[string](r.owner, "delete from triggerd.requests where is_deletion returning tenant"))
	require.Equal(t, []string{"42"}, testpg.Values[string](r.owner, "delete from triggerd.deleted returning tenant"))
	r.requireNoRowsOf(r.team)
	other := r.importTeam(1)
	r.owner.Do(block("clone"))
	r.requireNoRowsOf(other)
	r.owner.Do(block("uninstall"))
	r.app.Do("begin;" + edit)
	require.Zero(t, testpg.Value[int](r.owner, "select count(*) from pg_trigger where not tgisinternal"))
	require.Empty(t, unused, "blocks that this test doesn't run")
}

// guideSQL returns the guide's block with a title.
func guideSQL(t *testing.T, title string) string {
	t.Helper()
	blocks := guideBlocks(t)
	i := slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Language == "sql" && b.Title == title })
	require.GreaterOrEqual(t, i, 0, title)
	return blocks[i].Text
}

func TestTheGuidesDueDayIsRightForBothTypes(t *testing.T) {
	t.Parallel()
	for _, columnType := range []string{"timestamptz", "timestamp"} {
		r := connectRig(t, testpg.New(t))
		r.owner.Do(strings.ReplaceAll(testpg.TablesSQL, "timestamptz", columnType))
		r.owner.Do(schema.SQL() + guideSQL(t, "define") + guideSQL(t, "watch") + guideSQL(t, "grant"))
		r.team = r.importTeam(1) // in Tokyo
		r.app.Do("set timezone = 'America/Los_Angeles'")
		r.app.Do("update task set due_at = '2030-03-14 15:00Z'")
		r.app.Do("update task set due_at = '2030-03-14 14:59Z'")
		require.Equal(t, []content{{Due: new("2030-03-15")}, {Due: new("2030-03-14")}}, r.changes(), columnType)
	}
}

func TestTheGuidesRoleKeepsForcedRowLevelSecurity(t *testing.T) {
	t.Parallel()
	r := connectRig(t, testpg.New(t))
	r.owner.Do(testpg.TablesSQL)
	r.team = testpg.NewTeam(r.app, 1)
	testpg.NewTeam(r.app, 1)
	r.owner.Do("alter table board enable row level security, force row level security; create policy own on board using (team_id = " + r.team.ID + ")")
	admin := r.db.Connect(t, testpg.Admin)
	admin.Do(strings.ReplaceAll(guideSQL(t, "isolation"), "triggerd_owner", "owner_of_"+r.db.Name))
	admin.Do(schema.SQL() + guideSQL(t, "define") + guideSQL(t, "watch") + guideSQL(t, "offer") + strings.ReplaceAll(guideSQL(t, "grant"), testpg.App, testpg.Owner))
	r.app = r.owner
	r.app.Do("select triggerd.import($1)", r.team.ID)
	r.drain()
	r.move(r.team.Cards[0], r.team.Doing, "ann")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
	require.Equal(t, 1, testpg.Value[int](r.app, "select count(*) from board"))

	admin.Do("select triggerd.unwatch('comment')")
	r.app.Do("insert into comment (task_id, body) values ($1, 'Hi')", r.team.Cards[0])
	require.Empty(t, r.changes())
	require.Empty(t, r.findings("problems"))
}
