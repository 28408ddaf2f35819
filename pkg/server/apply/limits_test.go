package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// list is n lines of a list at the indent.
func list(indent, n int, item func(i int) string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.Repeat(" ", indent) + "- " + item(i) + "\n")
	}
	return b.String()
}

func TestLimits(t *testing.T) {
	t.Parallel()
	named := func(i int) string { return fmt.Sprintf("{name: n%d, columns: [{id: a}]}", i) }
	bot := func(i int) string { return fmt.Sprintf("{name: n%d, url: 'http://x', secret: {env: X}}", i) }
	hook := func(i int) string {
		return fmt.Sprintf("{name: n%d, provider: github, board: b, columns: {open: a, closed: a}, secret: {env: X}}", i)
	}
	sub := func(i int) string { return fmt.Sprintf("{name: n%d, bot: b, on: {kinds: [card.created]}}", i) }
	for _, tc := range []struct {
		name string
		max  int
		text func(n int) string
		line int
		path string
	}{
		{"tenants", TenantsMax, func(n int) string {
			return "tenants:\n" + list(2, n, func(i int) string { return fmt.Sprintf("id: t%d", i) })
		}, 2, "tenants"},
		{"boards", config.Boards.Max, func(n int) string { return "tenants:\n- id: a\n  boards:\n" + list(2, n, named) }, 4, "tenants[0].boards"},
		{"columns", tracker.ColumnsMax, func(n int) string {
			return "tenants:\n- id: a\n  boards:\n  - name: b\n    columns:\n" + list(4, n, func(i int) string { return fmt.Sprintf("id: c%d", i) })
		}, 6, "tenants[0].boards[0].columns"},
		// An export also lists the members' bots and triggers, which have their own room.
		{"bots", 2 * config.Bots.Max, func(n int) string { return "tenants:\n- id: a\n  bots:\n" + list(2, n, bot) }, 4, "tenants[0].bots"},
		{"hooks", config.Hooks.Max, func(n int) string { return "tenants:\n- id: a\n  hooks:\n" + list(2, n, hook) }, 4, "tenants[0].hooks"},
		{"subscriptions", 2 * config.Subscriptions.Max, func(n int) string { return "tenants:\n- id: a\n  subscriptions:\n" + list(2, n, sub) }, 4, "tenants[0].subscriptions"},
		{"labels_any", 100, func(n int) string {
			return "tenants:\n- id: a\n  subscriptions:\n  - name: s\n    bot: b\n    if:\n      labels_any:\n" + list(6, n, func(i int) string { return fmt.Sprintf("l%d", i) })
		}, 8, "tenants[0].subscriptions[0].if.labels_any"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			_, err := Parse("triggers.yaml", []byte(tc.text(tc.max)))
			require.NoError(t, err)
			_, err = Parse("triggers.yaml", []byte(tc.text(tc.max+2)))
			requireFaults(t, err, fault{
				tc.line - 1, tc.path, fmt.Sprintf("must have at most %d entries", tc.max),
			})
		})
	}
}

// What only the store has counts too: else a file could be applied again and
// again with other names.
func TestLimitsCountTheStore(t *testing.T) {
	t.Parallel()
	b := setup(t)
	text := func(prefix string, n int) string {
		return "tenants:\n- id: acme\n  boards:\n" + list(2, n, func(i int) string { return fmt.Sprintf("{name: %s%d, columns: [{id: a}]}", prefix, i) })
	}
	b.mustApply(t, text("a", config.Boards.Max))
	require.False(t, b.mustApply(t, text("a", config.Boards.Max)).Changed())
	_, err := b.apply(t, text("b", 3))
	requireFaults(t, err, fault{4, "tenants[0].boards[0]", "at most 100 boards"})

	b = setup(t)
	b.mustApply(t, text("a", config.Boards.Max-1))
	_, err = b.apply(t, text("b", 3))
	requireFaults(t, err, fault{5, "tenants[0].boards[1]", "at most 100 boards"})
}

func TestALargeFile(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	text := "tenants:\n- id: acme\n  bots: [{name: bot, url: 'http://bot', secret: {env: IMPLEMENTER_SECRET}}]\n  subscriptions:\n" +
		list(2, config.Subscriptions.Max, func(i int) string {
			return fmt.Sprintf("{name: s%d, bot: bot, if: {labels_all: [l%d]}, consume: [l%d]}", i, i, i)
		})
	require.Contains(t, b.mustApply(t, text).String(), "1002 created")
	require.False(t, b.mustApply(t, text).Changed())
}

// Nothing is said about the entries of a list that is too long: a small file could have very
// many.
func TestAListThatIsTooLong(t *testing.T) {
	t.Parallel()
	_, err := Parse("triggers.yaml", []byte("tenants:\n- id: acme\n  boards: ["+strings.Repeat("{},", 100_000)+"{}]\n"))
	requireFaults(t, err, fault{3, "tenants[0].boards", "must have at most 100 entries"})
}

// expressions is a file of n subscriptions from the from-th on, each with a
// condition of nearly 4 KiB.
func expressions(from, n int) string {
	return "tenants:\n- id: acme\n  bots: [{name: bot, url: 'http://bot', secret: {env: IMPLEMENTER_SECRET}}]\n  subscriptions:\n" +
		list(2, n, func(i int) string {
			return fmt.Sprintf("{name: s%d, bot: bot, when: 'card.title in [%s\"%d\"]'}", from+i, strings.Repeat(`"a",`, 980), from+i)
		})
}

// What is new or changed is compiled, and bounded by its size; what the store
// has already is neither.
func TestExpressionsOfOneApplyAreBounded(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	further := func(tenant string) string {
		return strings.Replace(expressions(0, 40), "tenants:\n- id: acme", "- id: "+tenant, 1)
	}
	text := expressions(0, 40) + further("second") + further("third")
	_, err := b.apply(t, text)
	require.ErrorContains(t, err, "tenants[2].subscriptions[20]: when, args, body, answer: the new and changed expressions up to here total more than 400000 bytes")
	b.mustApply(t, expressions(0, 40))
	require.False(t, b.mustApply(t, expressions(0, 40)).Changed())
}

// Replicas keep the expressions of all subscriptions, so those of a tenant have a limit, too.
func TestExpressionsOfATenantAreBounded(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	b.mustApply(t, expressions(0, 25))
	b.mustApply(t, expressions(25, 25))
	_, err := b.apply(t, expressions(50, 1))
	requireFaults(t, err, fault{5, "tenants[0].subscriptions[0]", "the expressions of all triggers total more than 200000 bytes: shorten some, or delete disabled ones"})
	require.False(t, b.mustApply(t, expressions(0, 25)).Changed())
	b.mustApply(t, strings.Replace(expressions(0, 1), `"a","a"`, `"b"`, 1))
}

// TestExpressionsAreCompiledOnce counts allocations, which an apply makes for
// little else.
func TestExpressionsAreCompiledOnce(t *testing.T) { // not parallel: testing.AllocsPerRun
	tier.Slow(t)
	b := setup(t)
	const n = 5
	text := expressions(0, n)
	f, err := Parse("triggers.yaml", []byte(text))
	require.NoError(t, err)
	once := n * testing.AllocsPerRun(1, func() {
		_, err := match.New(&trigger.Subscription{ID: "s", SubscriptionSpec: f.tenants[0].Subscriptions[0].SubscriptionSpec})
		require.NoError(t, err)
	})
	apply := func() float64 {
		return testing.AllocsPerRun(1, func() {
			_, err := Apply(t.Context(), f, b.params)
			require.True(t, err == nil || errors.Is(err, tracker.ErrConflict))
		})
	}
	b.params.DryRun = true
	require.Less(t, apply(), 1.5*once)

	b.params.DryRun = false
	b.params.Store = &watchedStore{Store: b.Store, before: func(call string) error {
		if strings.HasPrefix(call, "SubscriptionSave") {
			return tracker.ErrConflict
		}
		return nil
	}}
	require.Less(t, apply(), 1.5*once, "though it starts anew after each conflict")

	b.params.Store = b.Store
	b.mustApply(t, text)
	require.Less(t, apply(), 0.1*once, "nothing changed")
}

const renamedColumn = `tenants:
  - id: acme
    name: Acme
    boards:
      - name: issues
        columns: [{id: todo, name: To do}, {id: done, name: Done, terminal: true}]
`

func TestAColumnStillNamedIsNotRemoved(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	refused := func(who string) {
		t.Helper()
		_, err := b.apply(t, renamedColumn)
		requireFaults(t, err, fault{6, "tenants[0].boards[0].columns", "the column open can't be removed: " + who + " still refers to it"})
	}
	ctx := t.Context()
	refused("the connection github")

	hooks, err := b.Hooks().List(ctx, "acme")
	require.NoError(t, err)
	hooks[0].Columns.Open = "done"
	hooks[0].Revision++
	require.NoError(t, b.Hooks().Save(ctx, &hooks[0]))
	refused("the trigger celebrate")

	s := b.subscription(t, "celebrate")
	s.Disabled = true
	s.Revision++
	require.NoError(t, b.Subscriptions().Save(ctx, &s))
	refused("the trigger implement")

	s = b.subscription(t, "implement")
	s.Disabled = true
	s.Revision++
	require.NoError(t, b.Subscriptions().Save(ctx, &s))
	r := b.mustApply(t, renamedColumn)
	require.Equal(t, []string{"columns: [open, done] → [todo, done]"}, line(t, r, "board", "issues").Details)
	got, err := b.Boards().Get(ctx, "acme", "issues")
	require.NoError(t, err)
	require.Equal(t, "todo", got.Columns[0].ID)
}

// A file that moves what names the column may remove it, and at no instant does
// anything stored name a column that is not there.
func TestAColumnIsRemovedAfterWhatNamedIt(t *testing.T) {
	t.Parallel()
	moved := strings.NewReplacer("{id: open, name: Open}", "{id: todo, name: Todo}", "open: open", "open: todo",
		"columns: [open]", "columns: [todo]", "from: open", "from: todo").Replace(fullFile)
	for _, conflict := range []string{"", "BoardSave", "HookSave", "SubscriptionSave celebrate"} {
		t.Run(conflict, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.mustApply(t, fullFile)
			w := &watchedStore{Store: b.Store}
			b.params.Store = w
			boardSaves := 0
			w.before = func(call string) error {
				if strings.HasPrefix(call, "BoardSave") {
					boardSaves++
				}
				if conflict != "" && strings.HasPrefix(call, conflict) && (conflict != "BoardSave" || boardSaves == 2) {
					conflict = ""
					return tracker.ErrConflict
				}
				return nil
			}
			w.after = func(call string) {
				boards, err := b.Boards().List(t.Context(), "acme")
				require.NoError(t, err)
				hooks, err := b.Hooks().List(t.Context(), "acme")
				require.NoError(t, err)
				require.NotNil(t, boards[0].Column(hooks[0].Columns.Open), "after %s", call)
				from := b.subscription(t, "celebrate").On.From
				require.NotNil(t, boards[0].Column(from), "after %s", call)
			}
			r := b.mustApply(t, moved)
			require.Equal(t, Updated, line(t, r, "board", "issues").Action)
			require.Contains(t, line(t, r, "board", "issues").Details, "columns: [open, done] → [todo, done]")
			boards, err := b.Boards().List(t.Context(), "acme")
			require.NoError(t, err)
			require.Len(t, boards[0].Columns, 2)
			require.Nil(t, boards[0].Column("open"))
			require.False(t, b.mustApply(t, moved).Changed())
		})
	}
}

// A file is refused with the lines that are wrong, or means the same when it is written anew.
func FuzzParse(f *testing.F) {
	for _, s := range []string{fullFile, topLevelFile, oneSubscription, renamedColumn, "", "tenants: [", "a: &b [*b]", "tenants:\n- id: !!str 5"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := Parse("f", data)
		require.NotEqual(t, file == nil, err == nil)
		if err != nil {
			var errs Errors
			require.ErrorAs(t, err, &errs)
			for _, e := range errs {
				require.Positive(t, e.Line)
				require.NotContains(t, e.Error(), "\x1b")
			}
			return
		}
		tenants := file.tenants
		if file.IsTopLevel() {
			tenants = []Tenant{*file.topLevel}
			tenants[0].ID = "home"
		}
		var text strings.Builder
		require.NoError(t, writeYAML(&text, map[string][]Tenant{"tenants": tenants}))
		again, err := Parse("f", []byte(text.String()))
		require.NoError(t, err, text.String())
		want, err := json.Marshal(tenants)
		require.NoError(t, err)
		got, err := json.Marshal(again.tenants)
		require.NoError(t, err)
		require.JSONEq(t, string(want), string(got))
	})
}
