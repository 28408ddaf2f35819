package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// typed returns a file whose one subscription has these lines, from line 10 on.
func typed(lines ...string) string {
	return `tenants:
  - id: acme
    boards:
      - {name: work, columns: [{id: todo, name: To Do}, {id: ready, name: Ready}, {id: column, name: Готово, terminal: true}]}
      - {name: plan, columns: [{id: next, name: Up next}]}
    bots: [{name: me, kind: pull}]
    subscriptions:
      - name: ship
        bot: me
        ` + strings.Join(lines, "\n        ") + "\n"
}

// applyTwice applies a file without warnings, and checks that applying it again changes nothing.
func (b *bundle) applyTwice(t *testing.T, text string) {
	t.Helper()
	require.NotContains(t, b.mustApply(t, text).String(), "warning")
	again := b.mustApply(t, text)
	require.False(t, again.Changed(), "%s", again)
}

func TestInput_SubscriptionsAreStoredInOneForm(t *testing.T) {
	t.Parallel()
	type (
		spec = trigger.SubscriptionSpec
		on   = trigger.EventFilter
		cond = trigger.Conditions
	)
	for text, want := range map[string]spec{
		`if: {labels_all: bug, labels_none: [2024, 1.10]}`:                              {If: cond{LabelsAll: []string{"bug"}, LabelsNone: []string{"2024", "1.10"}}},
		`if: {assignees: "@octocat"}|on: {actors: ["@mona"]}`:                           {If: cond{Assignees: []string{"octocat"}}, On: on{Actors: []string{"mona"}}},
		`if: {labels_all: x}|args: {turns: 020, draft: true}|approve: yes`:              {If: cond{LabelsAll: []string{"x"}}, Args: map[string]string{"turns": "020", "draft": "true"}, Approve: true},
		`if: {labels_all: x}|rank: "12"|args:|  task: Fix # 12 is next`:                 {If: cond{LabelsAll: []string{"x"}}, Rank: 12, Args: map[string]string{"task": "Fix"}},
		`on: {schedule: "@daily", zone: europe/berlin}`:                                 {On: on{Schedule: "0 0 * * *", Zone: "Europe/Berlin"}},
		`on: {schedule: "0\t9 * * 7", zone: utc}`:                                       {On: on{Schedule: "0 9 * * 0"}},
		`when: card.column == "Ready"`:                                                  {When: `card.column == "ready"`},
		`when: '!card.external.pull_request && "@Mona" in card.assignees'`:              {When: `!card.external.pull_request && "Mona" in card.assignees`},
		`when: card.title != "Готово" && card.column in ['Готово', "to do", "Up next"]`: {When: `card.title != "Готово" && card.column in ['column', "todo", "next"]`},
		`when: >-|  card.title != "🐛" &&|    "Ready" != card.column`:                    {When: "card.title != \"🐛\" &&\n  \"ready\" != card.column"},
	} {
		b := setup(t)
		b.applyTwice(t, typed(strings.Split(text, "|")...))
		got := b.subscription(t, "ship").SubscriptionSpec
		want.BotID = got.BotID
		require.Equal(t, want, got, text)
	}
}

func TestInput_OtherResourcesAreStoredInOneForm(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.env["TOKEN"] = "a-token-for-the-test"
	text := edit(t, typed("on: {board: work, from: to do, to: готово}"), "{name: me, kind: pull}", `{name: me, kind: pull, retry_for: 1w, silent_after: 1d12h},
      {name: once, kind: github, retry_for: 0, secret: {env: TOKEN}, github: {repository: "git@github.com:octo/hello.git", event: ship}}`) + `
    hooks:
      - name: gh
        provider: github
        board: work
        columns: {open: To Do, closed: Готово}
        repositories: [github.com/octo/hello, "https://www.github.com/orgs/corp/repositories"]
        project: https://www.github.com/orgs/octo/projects/5/views/1
        secret: {env: TOKEN}
        token: {env: TOKEN}
    projections: [{name: p, from: work, to: plan, columns: {Ready: Up next}}]
`
	b.applyTwice(t, text)
	exported, err := Export(t.Context(), "acme", b.Store)
	require.NoError(t, err)
	for _, want := range []string{
		"retry_for: 7d", "silent_after: 36h", `retry_for: "0"`, "repository: octo/hello\n", "{open: todo, closed: column}", "- octo/hello\n", "- corp/*\n",
		"project: https://github.com/orgs/octo/projects/5\n", "from: todo, to: column", "{ready: next}",
	} {
		require.Contains(t, exported.File, want)
	}
	for _, c := range [][3]string{
		{"1d12h", "90s", "silent_after: must be a whole number of minutes, from 1m to 999d"},
		{"1w", "3M", "retry_for: must not use M"},
		{"git@github.com", "git@git.example.com", "github.repository: is not on github.com"},
		{"[github.com/octo", "[git.example.com/octo", "repositories[0]: is not on the connection's server"},
		{"projects/5/views/1", "projects", "project: must be the URL of a project"},
		{"{Ready: Up next}", "{Ready: Up next, ready: next}", "columns.ready: is given twice"},
		{"to: готово", "to: Shipped", "on.to: the board work has no such column, only [todo, ready, column (Готово)]"},
	} {
		_, err := b.apply(t, edit(t, text, c[0], c[1]))
		require.ErrorContains(t, err, c[2])
	}
}

func TestInput_ErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`when: ! card.external.pull_request`:                  ":10: tenants[0].subscriptions[0].when: must be a string: quote it",
		`when: !card.external.pull_request`:                   ":10: tenants[0].subscriptions[0].when: must be a string: quote it",
		`when: !("wip" in card.labels)`:                       "quote it",
		`when: "wip" in card.labels`:                          "quote it",
		`args: {é: é, task: ! now}`:                           "must be a string: quote it",
		`args: {task: &more tests}`:                           "args.task: must be a string: quote it",
		`args: {task: Fix ${card.title}}`:                     "quote it",
		"args:\n          task: Fix: it":                      "quote it",
		`if: {labels_all: [type: bug]}`:                       "if.labels_all[0]: must be a string: quote it",
		"args:\n          task: Fix #12":                      "args.task: must be a string: quote it, because # begins a comment",
		"args:\n          task: Fix #${card.external.number}": "because # begins a comment",
		"on:\u00a0\n          board: work\n        rank: 1":   "no-break space",
		"```":                                 "remove the lines with ```",
		"// why\n        rank: 1":             "a comment begins with #",
		`if: {assignees: [@octocat]}`:         "quote it",
		"on:\n          schedule: */15 * * *": "quote it",
		"on:\n\t  board: work":                ":11: not YAML: the line is indented with a tab: use spaces",
	} {
		for _, lineEnd := range []string{"\n", "\r\n"} {
			_, err := Parse("f", []byte("\ufeff"+strings.ReplaceAll(typed(text), "\n", lineEnd)))
			require.ErrorContains(t, err, want, text)
		}
	}
}

func TestInput_JSON(t *testing.T) {
	t.Parallel()
	file := func(label string) string {
		return "\t" + `{"tenants":[{"id":"acme","bots":[{"name":"me","kind":"pull"}],` + "\n\t" + `"subscriptions":[{"name":"ship","bot":"me","if":{"labels_all":["` + label + `"]}}]}]}`
	}
	b := setup(t)
	b.applyTwice(t, file(`\ud83d\udc1b a\/b \"c\"`))
	require.Equal(t, []string{`🐛 a/b "c"`}, b.subscription(t, "ship").If.LabelsAll)
	for _, invalid := range []string{`\ud83d`, "\xe9"} {
		_, err := b.apply(t, file(invalid))
		require.ErrorContains(t, err, "triggers.yaml:2: ")
	}
}

func TestInput_Warnings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`when: card.column == "Shipped"`:                                `when: card.column never matches "Shipped": there is no column with this id`,
		`on: {board: work}|when: card.column in ["ready", "next"]`:      `when: card.column never matches "next"`,
		`when: card.column == "\x52eady"`:                               `when: card.column never matches "Ready"`,
		`when: card.board != "Work"`:                                    `when: card.board never matches "Work": there is no board`,
		`on: {board: work}|when: card.board == "plan"`:                  `another condition requires "work"`,
		`when: card.column == "todo" && card.column == "ready"`:         `another condition requires "todo"`,
		`on: {board: work, to: ready}|when: card.column == "todo"`:      `another condition requires "ready"`,
		`on: {kinds: card.moved}|when: event.kind == "moved"`:           `only receives events of the kinds [card.moved]`,
		`on: {kinds: card.moved}|when: actor.kind == "user"`:            `it is human, bot or system`,
		`on: {kinds: run.failed}|when: event.effect.bot == "you"`:       `there is no bot with this name`,
		`if: {labels_none: wip}|when: '"WIP" in card.labels'`:           `if.labels_none excludes it`,
		`if: {labels_all: [Bug, x], labels_none: bug}`:                  `if.labels_none: never holds: if.labels_all requires the label "Bug"`,
		`if: {labels_any: [a, b], labels_none: [b, A]}`:                 `if.labels_none: never holds`,
		`on: {board: work, from: ready, to: Ready}`:                     `on.to: never holds`,
		`on: {board: work, to: ready}|if: {columns: todo}`:              `if.columns: never holds`,
		`on: {board: work, from: todo}|if: {columns: todo}`:             `if.columns: never holds`,
		`if: {labels_all: "good\u00a0first"}`:                           `has a no-break or zero-width space`,
		`if: {assignees: Mona Lisa}`:                                    `if.assignees[0]: "Mona Lisa" is not a login`,
		`on: {kinds: card.moved, actors: me}`:                           `for the bot, write bot:me`,
		`on: {kinds: card.moved, actors: "@octo/team"}`:                 `on.actors[0]: "octo/team" is not a login`,
		`on: {kinds: run.succeeded, actors: "bot:me"}`:                  `on.actors: never holds`,
		`on: {kinds: card.promoted}`:                                    `on.actors: must name a bot`,
		`when: 'card.column == "todo" ? true : card.column == "ready"'`: "",
		`when: '"a" in card.labels && "b" in card.labels'`:              "",
		`if: {labels_any: [a, b], labels_none: b}`:                      "",
		`on: {board: work, to: ready}|when: event.from == ""`:           "",
		`on: {kinds: card.moved, actors: [a@example.com, "app[bot]"]}`:  "",
	} {
		result := setup(t).mustApply(t, typed(strings.Split(text, "|")...))
		warnings := line(t, result, "subscription", "ship").Warnings
		if want == "" {
			require.Empty(t, warnings, text)
			continue
		}
		require.Len(t, warnings, 1, text)
		require.Contains(t, warnings[0].String(), want)
		require.Contains(t, result.String(), "\n  warning: "+warnings[0].String()+"\n")
	}
}

// The name that is shown for a person matches, and so does a mention that an earlier version stored.
func TestInput_People(t *testing.T) {
	t.Parallel()
	human := func(id string) tracker.Actor { return tracker.Actor{Kind: tracker.ActorHuman, ID: id} }
	for _, c := range []struct {
		named string
		actor tracker.Actor
		fires bool
	}{
		{"admin", human("token:admin"), true},
		{"token:admin", human("token:admin"), true},
		{"Ana@example.com", human("token:ana@example.com"), true},
		{"@mona", human("Mona"), true},
		{"token:admin", human("admin"), false},
		{"admin", human("token:other"), false},
		{"fixer~m2x7ab", human("token:fixer~m2x7ab"), false},
		{"plan", tracker.Actor{Kind: tracker.ActorSystem, ID: "projection:plan"}, false},
	} {
		for _, assignee := range []string{"octocat", "@octocat"} {
			m, err := match.New(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{
				On: trigger.EventFilter{Actors: []string{c.named}}, If: trigger.Conditions{Assignees: []string{"@octocat"}},
			}})
			require.NoError(t, err)
			fires, err := m.Match(&trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
				Kind: tracker.KindCreated, Actor: c.actor, After: &tracker.Snapshot{Assignees: []string{assignee}},
			}})
			require.NoError(t, err)
			require.Equal(t, c.fires, fires, "%s for %s", c.named, c.actor.ID)
		}
	}
}
