package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func fileWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestBoardsEdit_PointsToReplace(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	columns := func() string {
		return view.ColumnIDs(parsed[output.Item](t, o.ok(t, "boards", "show", "plan", "-o", "json")))
	}
	for _, c := range []struct {
		flags, result, columns string
		advises                bool
	}{
		{"--column c --column b --column a", "unchanged", "a, b, c", true},
		{"--column a,c", "unchanged", "a, b, c", true},
		{"--column Second", "unchanged", "a, b, c", true},
		{"-f " + fileWith(t, "columns: [{id: b}, {id: a}, {id: c}]"), "unchanged", "a, b, c", true},
		{"--column a,b,c", "unchanged", "a, b, c", false},
		{"--column new,a,b,c", "updated", "a, b, c, new", true},
		{"--column a,new", "updated", "a, b, c, new", true},
		{"--column new", "updated", "a, b, c, new", false},
		{"--column b:Other", "updated", "a, b, c", false},
		{"--column c:terminal", "updated", "a, b, c", false},
	} {
		o.ok(t, "boards", "create", "plan", "--column", "a,b:Second,c")
		r := o.run(t, words("boards edit plan "+c.flags)...)
		require.Zero(t, r.code, r.err)
		assert.Equal(t, "board plan "+c.result+"\n", r.out, c.flags)
		assert.Equal(t, c.advises, strings.Contains(r.err, "`triggerd boards replace plan "), c.flags)
		assert.Equal(t, c.columns, columns(), c.flags)
		o.ok(t, "boards", "delete", "plan")
	}

	t.Log("the advice works")
	o.ok(t, "boards", "create", "plan", "--column", "left,right")
	swapped := strings.NewReplacer("left", "right", "right", "left").Replace(o.ok(t, "boards", "show", "plan", "-o", "yaml"))
	o.ok(t, "boards", "replace", "plan", "-f", fileWith(t, swapped))
	require.Equal(t, "right, left", columns())
}

func TestEdit_SaysWhetherAnythingChanged(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	for _, line := range []string{
		"boards create plan --column a,b",
		"bots create web --url https://bot.example/?key=one",
		"triggers create ship --bot me --board work --to doing",
		"connections create issues --board plan --open a --closed b",
		"projections create copy --from work --to plan --map doing=a",
		"cards create One --board plan --column a",
		"cards create Two --board plan --column a",
	} {
		o.ok(t, words(line)...)
	}
	for _, line := range []string{
		"bots edit me --retry-for 1d6h",
		"bots edit web --header X-Team:blue",
		"bots edit web -f " + fileWith(t, "replay: unsafe"),
		"triggers edit ship --to 'To Do'",
		"triggers edit ship --arg a=b",
		"triggers edit ship -f " + fileWith(t, "rank: 3"),
		"connections edit issues -f " + fileWith(t, "comments: false"),
		"connections edit issues --comments",
		"projections edit copy --map doing=b",
		"cards edit plan-1 --title New",
		"cards edit plan-1 --body Text",
		"cards edit plan-1 --due 2030-01-02",
		"cards edit plan-1 --blocked-by plan-2",
		"cards edit plan-1 --link slack:C1/2",
		"cards edit plan-1 --link ''",
	} {
		assert.Contains(t, o.ok(t, words(line)...), " updated", line)
		assert.Contains(t, o.ok(t, words(line)...), " unchanged", line)
	}

	secret := fileWith(t, "a-new-secret-0123456789")
	assert.Equal(t, "bot web saved\n", o.ok(t, "bots", "edit", "web", "--secret-file", secret))
	assert.Equal(t, "bot web saved\n", o.ok(t, "bots", "edit", "web", "--url", "https://bot.example/?key=two"))
}

func TestTenantsEdit_SaysWhetherAnythingChanged(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	for _, flag := range []string{"--name=Other", "--launches-per-day=5", "--launches-per-day=0"} {
		assert.Equal(t, "tenant acme updated\n", o.ok(t, "tenants", "edit", "acme", flag), flag)
		assert.Equal(t, "tenant acme unchanged\n", o.ok(t, "tenants", "edit", "acme", flag), flag)
	}
}

func TestBoardsEdit_ChangesTheTitleAlone(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	shown := func() output.Item { return parsed[output.Item](t, o.ok(t, "boards", "show", "sales", "-o", "json")) }
	o.ok(t, "boards", "create", "sales", "--column", "a,b", "--title", "販売")
	o.ok(t, "boards", "edit", "sales", "--column", "c")
	require.Equal(t, "販売", shown().Str("title"))
	o.ok(t, "boards", "edit", "sales", "--title", "Sales EU")
	require.Equal(t, "Sales EU", shown().Str("title"))
	require.Equal(t, "a, b, c", view.ColumnIDs(shown()))
}
