package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// atWorkBoard returns an admin of a server with the board work and the bot me.
func atWorkBoard(t *testing.T) *operator {
	t.Helper()
	o := atServer(t, trigger.RoleAdmin)
	o.flags = append(o.flags, "--tenant", "acme")
	o.ok(t, "boards", "create", "work", "--column", "To Do,doing:In Progress,qa:Готово к QA,QA,Step 1: Plan,Готово:terminal")
	o.ok(t, "bots", "create", "me", "--kind", "pull", "--retry-for", "1d12h", "--silent-after", "2 days")
	return o
}

func TestInput_ColumnsByName(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	o.ok(t, "boards", "edit", "work", "--column", "In Progress,👩‍💻 レビュー　待ち")
	require.Equal(t, []tracker.Column{
		{ID: "to-do", Name: "To Do"},
		{ID: "doing", Name: "In Progress"},
		{ID: "qa", Name: "Готово к QA"},
		{ID: "qa-2", Name: "QA"},
		{ID: "step-1-plan", Name: "Step 1: Plan"},
		{ID: "column-2", Name: "👩‍💻 レビュー　待ち"},
		{ID: "column", Name: "Готово", Terminal: true},
	}, parsed[tracker.BoardSpec](t, o.ok(t, "boards", "show", "work", "-o", "json")).Columns)
	o.ok(t, "triggers", "create", "ship", "--bot", "me", "--board", "work", "--to", "レビュー 待ち")

	require.Equal(t, "card work-1 created in To Do\n", o.ok(t, "cards", "create", "One", "--board", "work", "--column", "todo", "--assignee", "@mona"))
	o.ok(t, "cards", "create", "Two", "--board", "work", "--column", "in progress")
	o.ok(t, "cards", "move", "work-1", "work-2", "--to", "готово")
	require.Equal(t, "card work-1 is in QA\n", o.ok(t, "cards", "move", "work-1", "--to", "QA"))
	card := parsed[api.Card](t, o.ok(t, "cards", "show", "work-1", "-o", "json"))
	require.Equal(t, "qa-2", card.Column)
	require.Equal(t, []string{"mona"}, card.Assignees)
	require.Contains(t, o.ok(t, "cards", "assign", "work-1", "--remove", "@Mona", "--add", "@hubot"), "assigned to: hubot\n")

	require.Regexp(t, `work-2 +Two +Готово `, o.ok(t, "cards", "ls", "--board", "work", "--column", "Готово"))
	require.Regexp(t, `work-2 +Two +column `, o.ok(t, "cards", "ls", "-o", "wide"))
	require.Contains(t, o.ok(t, "cards", "show", "work-2"), "Готово of the board work")
	require.Contains(t, o.ok(t, "events", "ls"), "In Progress → Готово")
	require.Contains(t, o.ok(t, "triggers", "ls"), "to 👩‍💻 レビュー　待ち")
	require.Regexp(t, `(?s)it went to Готово.* to "Готово" +no`, o.ok(t, "triggers", "explain", "--card", "work-2", "--trigger", "ship"))
	require.Contains(t, o.ok(t, "triggers", "dry-run", "ship", "-o", "wide"), `wanted a move to the column "👩‍💻 レビュー　待ち"`)
	require.Contains(t, o.ok(t, "triggers", "dry-run", "ship", "--since", "1 week"), "it went to Готово")
	require.Contains(t, o.refused(t, "cards", "move", "work-1", "--to", "Ещё QA"), "doing (In Progress)")
}

func TestInput_FilesAndWarnings(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "f")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	created := func(name, text string) api.Subscription {
		return parsed[api.Subscription](t, o.ok(t, "triggers", "create", name, "-f", file(text), "-o", "json"))
	}
	require.Equal(t, []string{"🐛 bug"}, created("a", `{"bot": "me", "if": {"labels_all": ["\ud83d\udc1b bug"]}}`).If.LabelsAll)
	got := created("b", "bot: me\nif: {labels_all: bug}\nargs: {turns: 20, day: 2026-01-02}\napprove: yes\n")
	require.Equal(t, []string{"bug"}, got.If.LabelsAll)
	require.Equal(t, map[string]string{"turns": "20", "day": "2026-01-02"}, got.Args)
	require.True(t, got.Approve)
	for _, command := range []string{"create", "edit", "replace"} {
		require.Contains(t, o.refused(t, "triggers", command, "b", "-f", file("bot: me\nwhen: ! card.external.pull_request\n")), "f:2: when: must be a string: quote it")
	}

	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("tenants: [{id: other, name: Café}]\r\n")
	require.NoError(t, err)
	admin := &operator{flags: o.flags[:len(o.flags)-2]} // without --tenant
	admin.ok(t, "apply", "-f", file(utf16))
	require.Contains(t, admin.ok(t, "export", "--tenant", "other"), "name: Café\n")

	never := file("name: c\nbot: me\nwhen: card.column == 'Shipped'\n")
	for _, args := range [][]string{{"dry-run", "-f", never}, {"create", "-f", never}, {"edit", "c", "--rank", "1"}, {"show", "c"}} {
		r := o.run(t, append([]string{"triggers"}, args...)...)
		require.Zero(t, r.code, r.err)
		require.Equal(t, "warning: when: card.column never matches \"Shipped\": there is no column with this id\n", r.err, args)
	}
}

func TestInput_DurationsAndAliases(t *testing.T) {
	t.Parallel()
	var c cli
	args := []string{"serve", "--event-retention", "30d", "--launch-retention", "2 weeks", "--poll", "150ms"}
	parser, err := newParser(&c, args)
	require.NoError(t, err)
	_, err = parser.Parse(args)
	require.NoError(t, err)
	require.Equal(t, []time.Duration{720 * time.Hour, 336 * time.Hour, 150 * time.Millisecond}, []time.Duration{c.Serve.EventRetention, c.Serve.RowRetention, c.Serve.Poll})
	_, err = parser.Parse([]string{"serve", "--lease", "30"})
	require.ErrorContains(t, err, "--lease: must be a duration")

	o := atWorkBoard(t)
	bot := parsed[trigger.BotSpec](t, o.ok(t, "bots", "show", "me", "-o", "json"))
	require.Equal(t, []string{"36h", "2d"}, []string{bot.RetryFor, bot.SilentAfter})
	o.ok(t, "launches", "ls", "--newer-than", "2D")
	require.Contains(t, o.missing(t, "launches", "retry", "1/ship"), "there is no launch")
}
