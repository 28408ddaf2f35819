package lint_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSavingWarnsOfAdaptedExpressions(t *testing.T) {
	t.Parallel()
	refs := setUp(t, "local")
	when := func(source string) string { return whenCreated + "bot: agent, when: '" + source + "'" }
	assign := func(source string) string { return whenCreated + "do: {assign: ['${" + source + "}']}" }
	for spec, want := range map[string]string{
		when(`fold(card.title).contains("Invoice")`):                   `when: fold returns lower case, so "Invoice" never matches: write "invoice"`,
		when(`card.labels.exists(l, fold(l).startsWith("Größe "))`):    `write "grösse "`,
		when(`"Bug" != fold(card.title)`):                              `write "bug"`,
		when(`fold(card.title) in ["a", "B"]`):                         `write "b"`,
		when(`fold(card.title).contains(fold("Invoice"))`):             "",
		when(`fold(card.title).contains(" a ") && card.title != "A"`):  "",
		when(`fold(card.title) == "A".lowerAscii()`):                   "",
		when(`card.title + fold(card.title) == "Aa"`):                  "",
		when(`fold(card.title).matches("(?i)A")`):                      "",
		assign(`["a", "b", "c"][card.number % 2]`):                     "do.assign[0]: the list has 3 entries, but % 2 chooses among 2, so its last entry is never chosen: write % 3",
		assign(`["a", "b",][(card.number + 1) % 3]`):                   "fails for some cards: write % 2",
		assign(`["a", "b", "c"][card.number * 618 % 1000 * 2 / 1000]`): "never chosen: write * 3",
		assign(`["a", "b, c"][card.number % 2]`):                       "",
		assign(`["a", "b", "c"][1 + card.number % 2]`):                 "",
		assign(`[["a", "b"]][0][card.number % 2]`):                     "",
	} {
		got := strings.Join(objections(refs, specOfYAML(t, spec)), "\n")
		assert.Contains(t, got, want, spec)
		assert.Equal(t, want == "", got == "", "%s: %s", spec, got)
	}
}

func TestARepairEndsItsWarning(t *testing.T) {
	t.Parallel()
	refs := setUp(t, "local")
	tenant := lint.Tenant{
		Boards: refs.Boards, Bots: refs.Bots, Chains: &chain.Finder{},
		Triggers: func() []*trigger.Subscription { return nil }, Hooks: func() (map[string]*trigger.Hook, bool) { return nil, false },
	}
	const (
		agent = "bot: agent, "
		state = agent + "on: {board: work}, "
	)
	for _, c := range [][2]string{
		{state + `when: 'fold(card.title).contains( "Invoice" )'`, state + `when: 'fold(card.title).contains( "invoice" )'`},
		{whenCreated + `do: {assign: [x, '${["a", "b", "c"][card.number % 2]}']}`, whenCreated + `do: {assign: [x, '${["a", "b", "c"][card.number % 3]}']}`},
		{
			whenCreated + `do: {comment: '@${card.assignees.join(", ")}: ask ${card.assignees.join(", ")}'}`,
			whenCreated + `do: {comment: '@${card.assignees}: ask ${card.assignees.join(", ")}'}`,
		},
		{whenCreated + `do: {unassign: ["*"]}`, whenCreated + `do: {unassign: ["${card.assignees}"]}`},
		{whenCreated + `do: {remove_labels: ["a/*"]}`, whenCreated + `do: {remove_labels: ['${card.labels.filter(l, l.startsWith("a/"))}']}`},
		{whenCreated + `do: {assign: [me]}`, whenCreated + `do: {assign: ["${actor.login}"]}`},
		{state + `if: {labels_none: ["Type:*"]}`, state + `when: '!card.labels.exists(l, fold(l.trim()).startsWith(fold("Type:")))'`},
		{state + `if: {labels_all: ["*"]}, when: 'has(card.due) || has(card.type)'`, state + `when: '(has(card.due) || has(card.type)) && has(card.labels)'`},
		{state + `idle: 3m`, state + `idle: 90d`},
		{agent + `on: {schedule: "0 9 * * *", zone: EST}`, agent + `on: {schedule: "0 9 * * *", zone: America/New_York}`},
		{agent + `on: {schedule: "* 9 * * *"}`, agent + `on: {schedule: "0 9 * * *"}`},
		{agent + `on: {kinds: [issue.opened]}`, agent + `on: {kinds: [card.created]}`},
		{agent + `on: {kinds: [card.moved], actors: [agent]}`, agent + `on: {kinds: [card.moved], actors: ["bot:agent"]}`},
		{agent + `on: {kinds: [card.unlabeled]}, if: {labels_all: [a]}`, agent + `on: {kinds: [card.unlabeled]}, when: '"a" in event.removed'`},
		{agent + `on: {kinds: [card.unassigned]}, if: {assignees: [a]}`, agent + `on: {kinds: [card.unassigned]}, when: '"a" in event.removed'`},
		{
			agent + `on: {kinds: [card.labeled]}, if: {labels_all: [a]}, when: '"b" in event.added'`,
			agent + `on: {kinds: [card.labeled]}, when: '"a" in card.labels && "b" in event.added'`,
		},
	} {
		spec := specOfYAML(t, c[0])
		repairs := tenant.Repairs(&trigger.Subscription{ID: "rule", SubscriptionSpec: *spec})
		require.Len(t, repairs, 1, c[0])
		assert.Equal(t, []string{repairs[0].String()}, objections(refs, spec), c[0])
		repaired := repairs[0].Apply(spec)
		assert.Equal(t, specOfYAML(t, c[0]), spec, "the original stays")
		assert.Equal(t, *specOfYAML(t, c[1]), repaired)
		assert.Empty(t, objections(refs, &repaired), c[1])
	}
}
