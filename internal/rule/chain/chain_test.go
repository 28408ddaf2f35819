package chain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

var planner = &editplan.Planner{Boards: Boards{"work": {ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{
	{ID: "todo"}, {ID: "doing"}, {ID: "done", Terminal: true},
}}}}}

// parse returns a valid trigger, by default on the board work.
func parse(t testing.TB, name, fields string) *trigger.Subscription {
	t.Helper()
	var tree map[string]any
	require.NoError(t, yaml.Unmarshal([]byte("{"+fields+"}"), &tree), fields)
	text, err := json.Marshal(tree)
	require.NoError(t, err)
	s := &trigger.Subscription{ID: name}
	s.On.BoardID = "work"
	require.NoError(t, json.Unmarshal(text, &s.SubscriptionSpec))
	if s.Do == nil {
		s.BotID = "coder"
	}
	require.Empty(t, match.Faults(s), fields)
	return s
}

// loops reports whether an action of the first trigger can lead back to it.
func loops(t *testing.T, first string, rest ...string) bool {
	t.Helper()
	s := parse(t, "first", first)
	var others []*trigger.Subscription
	for i, fields := range rest {
		others = append(others, parse(t, fmt.Sprint("other", i), fields))
	}
	for _, action := range s.Actions() {
		if new(Finder).Loop(planner, Action{action, s}, others) != nil {
			return true
		}
	}
	return false
}

func TestWhenDecidesWhetherATriggerFiresItself(t *testing.T) {
	t.Parallel()
	const anyone = `actor.kind != "bot" && ` // it lets an action's comment fire the trigger
	for _, c := range []struct {
		kind, do      string
		safe, looping []string
	}{{
		kind: "commented", do: `comment: Thanks`,
		safe: []string{
			`actor.kind == "human"`, `actor.kind != "system"`, `actor.login == card.author`, `actor.login in card.assignees`,
			`card.title.contains("x") && actor.kind == "human"`, `!(actor.kind == "system" || card.number > 3)`,
			`event.comment.text.matches("(?i)help")`, `has(event.command)`,
			``, `event.comment.text.contains("Thank")`, `has(card.due)`,
		},
		looping: []string{
			`actor.kind != "bot"`, `actor.kind == "human" || card.title.contains("x")`, anyone + `!card.title.contains("x")`,
			anyone + `event.comment.text.contains("Thank")`, anyone + `card.author == "mona"`,
			anyone + `card.column == "doing" && "mona" in card.assignees`,
			anyone + `card.labels.exists(l, l.startsWith("area/") && l.endsWith("-ui"))`,
			anyone + `has(card.due)`, anyone + `card.open_pull_requests > 0`, anyone + `(card.number > 3 ? true : actor.kind == "human")`,
		},
	}, {
		kind: "commented", do: `comment: "${card.title}"`,
		safe:    []string{`actor.kind == "human"`},
		looping: []string{anyone + `event.comment.text.contains("help")`},
	}, {
		kind: "labeled", do: `add_labels: [triage]`,
		safe: []string{
			`"bug" in event.added`, `!("Triage" in card.labels)`, `event.added.exists(l, l.startsWith("type:"))`,
			`!card.labels.exists(l, l.startsWith("tri"))`,
		},
		looping: []string{
			`!("bug" in event.added)`, `"a" in card.labels && "b" in card.labels && "c" in card.labels`, `size(card.labels) > 5`,
			`card.labels.exists(l, l.matches("^p[0-9]$"))`, `card.labels.exists(l, l.startsWith("type:"))`,
		},
	}, {
		kind: "edited", do: `due: 7d`,
		safe:    []string{`!has(card.due)`, `card.due == ""`},
		looping: []string{`has(card.due)`, `card.due > "2030-01-01"`, `card.due < event.before.due`},
	}, {
		kind: "edited", do: `due: none`,
		safe:    []string{`has(card.due)`},
		looping: []string{``},
	}, {
		kind: "assigned", do: `assign: ["${card.author}"]`,
		safe:    []string{`size(card.assignees) == 0`, `!(card.author in card.assignees)`},
		looping: []string{`"mona" in event.added`},
	}, {
		kind: "moved", do: `move: doing`,
		safe:    []string{`event.to == "todo"`, `card.column != "doing"`},
		looping: []string{`event.from == "todo"`},
	}, {
		kind: "created", do: `create: {title: Review, labels: [copy]}`,
		safe:    []string{`card.title.contains("crash")`, `!("copy" in card.labels)`},
		looping: []string{`card.title.contains("view")`, `card.number > 3`},
	}} {
		for _, when := range slices.Concat(c.safe, c.looping) {
			fields := fmt.Sprintf(`on: {kinds: [card.%s]}, when: %q, do: {%s}`, c.kind, when, c.do)
			assert.Equal(t, slices.Contains(c.looping, when), loops(t, fields), fields)
		}
	}
}

func TestLoopsOfSeveralActions(t *testing.T) {
	t.Parallel()
	const typed = `card.labels.exists(l, l.startsWith("type:"))`
	for name, c := range map[string]struct {
		triggers []string
		want     bool
	}{
		"two states that fight": {[]string{`if: {labels_none: [x]}, do: {add_labels: [x]}`, `if: {labels_all: [x]}, do: {remove_labels: [x]}`}, true},
		"two moves that fight":  {[]string{`on: {from: todo}, do: {move: todo}`, `on: {to: todo}, do: {move: doing}`}, true},
		"a move to its column":  {[]string{`on: {to: doing}, do: {move: doing, add_labels: [x]}`}, false},
		"a consumed label":      {[]string{`if: {labels_all: [go]}, consume: [go], then: {failed: {add_labels: [go]}}`}, true},
		"a label during a run":  {[]string{`if: {labels_none: [busy]}, then: {started: {add_labels: [busy]}, succeeded: {remove_labels: [busy]}}`}, true},
		"a new card that moves": {[]string{`on: {to: done}, do: {create: {title: Next}}`, `on: {to: todo}, do: {move: done}`}, true},
		"a label after a run":   {[]string{`if: {labels_all: [go], labels_none: [failed]}, consume: [go], then: {succeeded: {remove_labels: [failed]}}`}, false},
		"a computed removal": {[]string{
			`on: {kinds: [card.unlabeled]}, if: {labels_none: [go]}, do: {add_labels: [go]}`,
			`on: {kinds: [card.labeled]}, if: {labels_all: [go]}, do: {remove_labels: ["${card.labels}"]}`,
		}, true},
		"a computed removal of people": {[]string{
			`on: {kinds: [card.unassigned]}, when: '!has(card.assignees)', do: {assign: [mona]}`,
			`on: {kinds: [card.assigned]}, if: {assignees: [mona]}, do: {unassign: ["${card.assignees}"]}`,
		}, true},
		"a label that follows the title": {[]string{
			`if: {labels_none: [wip]}, when: 'card.title.startsWith("WIP")', do: {add_labels: [wip]}`,
			`if: {labels_all: [wip]}, when: '!card.title.startsWith("WIP")', do: {remove_labels: [wip]}`,
		}, false},
		"a label and its column": {[]string{`if: {labels_all: [a]}, do: {move: doing}`, `on: {to: doing}, do: {add_labels: [a]}`}, false},
		"a column and its label": {[]string{`on: {to: doing}, do: {add_labels: [a]}`, `if: {labels_all: [a]}, do: {move: doing}`}, false},
		"a label that returns":   {[]string{`if: {labels_all: [a]}, consume: [a], do: {move: doing}`, `on: {to: doing}, do: {add_labels: [a]}`}, true},
		"a reminder and its removal": {[]string{
			`if: {labels_none: [bug, feature, untyped]}, do: {add_labels: [untyped]}`,
			`if: {labels_all: [untyped], labels_any: [bug, feature]}, do: {remove_labels: [untyped]}`,
		}, false},
		"the same with expressions": {[]string{
			`if: {labels_none: [untyped]}, when: '!` + typed + `', do: {add_labels: [untyped]}`,
			`if: {labels_all: [untyped]}, when: '` + typed + `', do: {remove_labels: [untyped]}`,
		}, false},
	} {
		assert.Equal(t, c.want, loops(t, c.triggers[0], c.triggers[1:]...), name)
	}
}

func TestFiredBy(t *testing.T) {
	t.Parallel()
	sweep := parse(t, "sweep", `on: {schedule: "@daily"}, if: {labels_none: [pinned]}, do: {move: done, add_labels: [stale], comment: /archive}`)
	var fired []string
	for _, s := range new(Finder).FiredBy(planner, Action{sweep.Do, sweep}, []*trigger.Subscription{
		sweep,
		parse(t, "deploy", `on: {to: done}`),
		parse(t, "left", `on: {from: doing}, if: {labels_any: [pinned, a, b], assignees: [mona]}`),
		parse(t, "archive", `on: {command: archive}`),
		parse(t, "timer", `if: {labels_all: [stale], columns: [done]}, for: 1d`),
		parse(t, "finished-for", `if: {labels_all: [stale]}, for: 1d`),
		parse(t, "finished", `if: {labels_all: [stale]}, idle: 1d`),
		parse(t, "pinned", `on: {to: done}, if: {labels_all: [pinned]}`),
		parse(t, "elsewhere", `on: {to: done, board: other}`),
		parse(t, "person", `on: {to: done, actors: [mona]}`),
		parse(t, "disabled", `on: {to: done}, disabled: true`),
	}) {
		fired = append(fired, s.ID)
	}
	require.Equal(t, []string{"deploy", "left", "archive", "timer"}, fired)
}

func TestTheSearchIsBounded(t *testing.T) {
	t.Parallel()
	var tests []string
	for i := range 20 {
		tests = append(tests, fmt.Sprintf(`"l%d" in card.labels`, i))
	}
	wide := parse(t, "wide", `on: {to: done}, when: '`+strings.Join(tests, " || ")+`'`)
	echo := parse(t, "echo", `on: {kinds: [card.commented]}, when: 'actor.kind != "bot"', do: {comment: Thanks}`)
	action := Action{echo.Do, echo}
	var f Finder
	require.False(t, f.Fires(planner, action, wide))
	require.Less(t, f.spent, 5000, "there are a million combinations")

	f.spent = examplesMax + 1
	require.False(t, f.Fires(planner, action, parse(t, "listener", `on: {kinds: [card.commented]}, when: 'actor.kind != "bot"'`)))
	require.True(t, f.Fires(planner, action, echo))
}

// BenchmarkLoops searches as apply does: each trigger is compared with those before it.
func BenchmarkLoops(b *testing.B) {
	for _, n := range []int{50, 1000} {
		var triggers []*trigger.Subscription
		for i := range n {
			triggers = append(triggers, parse(b, "rule", fmt.Sprintf(`on: {kinds: [card.labeled]}, when: '"a%d" in event.added', do: {add_labels: [b%[1]d]}`, i)))
		}
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			for b.Loop() {
				var f Finder
				for i, s := range triggers {
					require.Nil(b, f.Loop(planner, Action{s.Do, s}, triggers[:i]))
				}
			}
		})
	}
}
