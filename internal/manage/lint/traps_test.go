package lint_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
)

func TestSavingWarnsOfRulesThatMeanSomethingElse(t *testing.T) {
	t.Parallel()
	refs := setUp(t, "local")
	const (
		labeled = "on: {kinds: [card.labeled]}, bot: agent, "
		state   = "on: {board: work}, bot: agent, "
		sydney  = `on: {board: work, schedule: "0 9 * * *", zone: Australia/Sydney}, bot: agent, `
		typed   = `event.added.exists(l, l.startsWith("Type:"))`
	)
	for _, c := range []struct{ spec, want string }{
		{labeled + `if: {labels_all: [untyped]}, when: '` + typed + `'`, `when: ("untyped" in card.labels) && (` + typed + ")"},
		{labeled + `when: '("untyped" in card.labels) && (` + typed + `)'`, ""},
		{labeled + `if: {labels_any: [a, b]}, when: '"c" in event.added && card.title != ""'`, `"a" in card.labels || "b" in card.labels`},
		{labeled + `if: {labels_all: [stale]}, when: '!("stale" in event.added)'`, "itself is added"},
		{labeled + `if: {labels_all: [a, b]}, when: '"b" in event.added'`, ""},
		{labeled + `if: {labels_all: [urgent]}`, ""},
		{`on: {kinds: [card.labeled, card.edited]}, bot: agent, if: {labels_all: [stale]}`, "kinds: [card.activity]"},
		{`on: {kinds: [card.activity]}, bot: agent, if: {labels_all: [stale]}, when: 'event.to != "done"'`, ""},
		{state + `if: {labels_none: ["Type:*"]}`, `!card.labels.exists(l, l.startsWith("Type:"))`},
		{state + `if: {labels_any: ["*-nominated"]}`, `(card.labels.exists(l, l.endsWith("-nominated")))`},
		{state + `if: {labels_all: ["*"]}`, "has(card.labels)"},
		{state + `idle: 3m`, "write 90d"},
		{state + `idle: 3 months`, "write 90d"},
		{state + `idle: 3d`, ""},
		{state + `idle: 30m`, ""},
		{sydney + `when: 'card.due == date(event.at + duration("24h"), "%F")'`, ""},
		{sydney + `when: 'card.due == date(event.at + duration("24h"), "%F", "UTC")'`, ""},
		{`on: {board: work, to: done, zone: America/Los_Angeles}, do: {due: '` + phrasebook.Postponed(7) + `'}`, ""},
		{sydney + `when: 'card.due == "today"'`, `"Australia/Sydney")`},
		{sydney + `when: 'card.due < event.at'`, `"Australia/Sydney")`},
		{sydney + `when: 'event.at.getDayOfWeek() == 1'`, ""},
		{whenDaily + `bot: agent, when: 'card.due == date(event.at, "%F")'`, ""},
		{`on: {schedule: "0 9 * * *", zone: EST}, bot: agent`, "America/New_York"},
		{`on: {board: work, schedule: "* 9 * * *"}, bot: agent`, "write 0 9 * * *"},
		{`on: {schedule: "* 9-17 * * *"}, bot: agent`, ""},
		{`on: {schedule: "@weekly"}, do: {create: {board: work, title: Bins, links: ["chore:weekly"]}}`, "even while an earlier one"},
		{`on: {schedule: "@weekly"}, do: {create: {board: work, title: Bins, due: soon}}`, "do.create.due: "},
		{whenCreated + `do: {comment: "${card.title.substring(0, 50)}"}`, "size(card.title) > 50 ? card.title.substring(0,50) : card.title"},
		{whenCreated + `do: {comment: "${size(card.title) > 50 ? card.title.substring(0,50) : card.title}"}`, ""},
		{`on: {kinds: [card.created]}, do: {comment: '@${card.assignees.join(" @")}'}`, "write @${card.assignees}"},
		{whenCreated + `do: {comment: '@${card.assignees.join(" @")}'}`, ""}, // the board is local
		{whenCreated + `do: {comment: '@${card.assignees}'}`, ""},
	} {
		got := strings.Join(objections(refs, specOfYAML(t, c.spec)), "\n")
		assert.Contains(t, got, c.want, c.spec)
		assert.Equal(t, c.want == "", got == "", "%s: %s", c.spec, got)
	}
}
