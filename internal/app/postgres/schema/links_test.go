package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestOfferAndLink_ErrorsNameTheArgument(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	_, err := r.app.Exec(t.Context(), "select triggerd.link($1, 'ann')", r.team.ID)
	require.ErrorContains(t, err, "--public-url")
	r.reader.Do("select triggerd.setup('https://rules.example/sub', 0)")

	inputs := func(list string) string { return "offer('a', 'A', '" + list + "')" }
	for call, want := range map[string]string{
		"offer('Create Card', 'A')":                   "the name of an action",
		"offer('app', 'A')":                           "the name of an action",
		"offer(null, 'A')":                            "the name of an action",
		"offer('a', ' ')":                             "the title of an action",
		"offer('a', repeat('x', 101))":                "the title of an action",
		inputs(`{"name": "a"}`):                       "a JSON array",
		inputs(`[` + strings.Repeat("1,", 20) + `1]`): "at most 20",
		inputs(`["a"]`):                               "inputs[0] must be a JSON object",
		inputs(`[{"title": "A"}]`):                    "inputs[0].name must have",
		inputs(`[{"name": "1a"}]`):                    "inputs[0].name must have",
		inputs(`[{"name": "a", "label": "A"}]`):       "inputs[0] may have only",
		inputs(`[{"name": "a"}, {"name": "a"}]`):      "inputs[1].name is given twice",
		inputs(`[{"name": "a", "title": 1}]`):         "inputs[0].title",
		inputs(`[{"name": "a", "type": "date"}]`):     "inputs[0].type must be",
		inputs(`[{"name": "a", "optional": "y"}]`):    "inputs[0].optional",
		inputs(`[{"name": "a", "type": "board"}, {"name": "b", "type": "board"}]`): "inputs[1].type can be board for only one",
		"offer('a' || n, 'A') from generate_series(1, 51) n":                       "at most 50 actions",
		"link('a b', 'ann')":            "the id of a tenant",
		"link('" + r.team.ID + "', '')": "the id of a person",
		"link('999', 'ann')":            "returns no board of the tenant 999",
		"link('no-number', 'ann')":      "returns no board of the tenant no-number",
	} {
		_, err := r.owner.Exec(t.Context(), "select triggerd."+call)
		require.ErrorContains(t, err, want, call)
		require.Equal(t, schema.CodeSetup, sqlState(err), call)
	}

	link := testpg.Value[string](r.app, "select triggerd.link($1, 'ann')", r.team.ID)
	code, ok := strings.CutPrefix(link, "https://rules.example/sub/sign-in/invitation?code=")
	require.True(t, ok, link)
	require.NotContains(t, r.db.Dump(t), code[len(code)-32:])
}

func TestOffer_SurvivesAnUpgradeAndADumpWithoutData(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`select triggerd.offer('quote', $1, '[{"name": "list", "type": "column", "optional": true}]')`, `It's \ 100% "$$" 販売`)
	r.owner.Do(schema.SQL())
	db := testpg.New(t)
	db.Load(t, "set role kanban_owner;\n"+r.db.Dump(t, "--schema-only", "--no-privileges", "--no-owner"))
	require.JSONEq(t, `{"quote": {"title": "It's \\ 100% \"$$\" 販売", "inputs": [{"name": "list", "type": "column", "optional": true}]}}`,
		testpg.Value[string](db.Connect(t, testpg.Owner), "select offers::text from triggerd.setup('', 0)"))
}

func TestGrants_AnUpgradeGivesNoRoleLinksOrDeletions(t *testing.T) {
	t.Parallel()
	r := newReleasedRig(t, 1, "")
	powerful := []string{"link('1', 'ann')", "forget('1', and_delete => true)"}
	isDenied := func(c *testpg.Conn, call string) bool {
		_, err := c.Exec(t.Context(), "select triggerd."+call)
		return sqlState(err) == insufficientPrivilege
	}
	for range 2 {
		r.owner.Do(schema.SQL())
		for _, call := range powerful {
			require.True(t, isDenied(r.app, call), call)
		}
		r.app.Do("select triggerd.receive('{}'), triggerd.forget('0'), triggerd.member_problems('1')")
	}

	r.owner.Do("select triggerd.grant_application($1)", testpg.App)
	r.owner.Do(schema.SQL())
	for _, call := range powerful {
		require.False(t, isDenied(r.app, call), call)
		require.True(t, isDenied(r.reader, call), call)
	}
	for _, call := range []string{"offer('a', 'A')", "withdraw('a')", "setup('https://other.example', 0)", "read_link('')", "close_ticket('a', null)"} {
		require.True(t, isDenied(r.app, call), call)
	}
}
