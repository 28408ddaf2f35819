package rules

import (
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// waitingRules act when a card has been in a state, or idle, for some time.
var waitingRules = []rule{
	{7, "an untouched card in one column is closed", cards, `
triggers:
  - name: abandoned
    on: {board: work}
    if: {columns: [review]}
    idle: 14d
    do: {move: done}`, func(w *world) {
		elsewhere := w.open("Elsewhere")
		start := func(title string) *card { return w.open(title).move(mona, "review") }
		w.postponed(start, func(c *card) { c.comment(ann, "Looking") }).is("done")
		elsewhere.is("todo")
	}},

	{25, "an inactive issue becomes stale, unless it is exempt", issues, `
triggers:
  - name: stale
    on: {board: work}
    if: {labels_none: [stale, pinned]}
    idle: 60d
    do: {add_labels: [stale], comment: No activity for 60 days}`, func(w *world) {
		pinned := w.open("Pinned", "pinned")
		closed := w.open("Closed").close(mona)
		start := func(title string) *card { return w.open(title) }
		w.postponed(start, func(c *card) { c.comment(eve, "Any news?") }).is("todo +stale").wasTold("No activity for 60 days")
		pinned.is("todo +pinned")
		closed.is("done")
	}},

	{39, "an issue that nobody has updated for months is canceled", issues, `
triggers:
  - name: cancel
    on: {board: work}
    idle: 180d
    do: {move: done, add_labels: [canceled]}`, func(w *world) {
		start := func(title string) *card { return w.open(title) }
		w.postponed(start, func(c *card) { c.edit(eve, "With the log") }).is("done +canceled")
	}},

	{6, "a card that sits in a column moves to another", cards, `
triggers:
  - name: stuck
    on: {board: work, to: doing}
    for: 5d
    do: {move: todo}`, func(w *world) {
		left := w.open("Left").move(mona, "doing").move(mona, "review")
		w.shorten(time.Second)
		w.open("Stuck").move(mona, "doing").becomes("todo")
		left.is("review")
	}},

	{27, "an issue that stays stale is closed", issues, `
triggers:
  - name: close-stale
    on: {board: work}
    if: {labels_all: [stale]}
    for: 7d
    do: {move: done, comment: Closed as stale}`, func(w *world) {
		finished := w.open("Fixed", "stale").close(mona)
		c := w.open("Crash", "stale").is("todo +stale")
		w.shorten(time.Second)
		c.becomes("done +stale").wasTold("Closed as stale")
		finished.wasTold()
	}},

	{28, "an issue that waits too long for information is closed", issues, `
triggers:
  - name: no-response
    on: {board: work}
    if: {labels_all: [needs-info]}
    for: 14d
    do: {move: done}`, func(w *world) {
		w.shorten(time.Second)
		w.open("Crash").is("todo").label(mona, "needs-info").becomes("done +needs-info")
	}},

	{36, "an assignee without a pull request is reminded", onlyIssues, `
triggers:
  - name: remind
    on: {board: work}
    when: size(card.assignees) > 0 && card.open_pull_requests == 0
    for: 30d
    do: {comment: "@${card.assignees[0]} are you still on this"}`, func(w *world) {
		fixed := w.open("Fixed").assign(bo)
		fixed.fix(bo, tracker.KindLinksChanged)
		w.shorten(time.Second)
		w.open("Forgotten").assign(ann).becomes("todo @ann").wasTold("@ann are you still on this")
		fixed.wasTold()
	}},

	{37, "an issue is locked a year after it was closed", issues, `
bots:
  - name: lock
    method: PUT
    url: https://example.com/repos/octo/hello/issues/${card.number}/lock
    headers: {Authorization: "Bearer ${secret}"}
    body: {lock_reason: resolved}
    secret: {env: SECRET}
triggers:
  - name: lock
    on: {board: work, to: done}
    for: 365d
    outsiders: allow
    bot: lock`, func(w *world) {
		w.shorten(time.Second)
		w.open("Open")
		w.open("Closed").close(eve)
		require.Equal(w.t, `PUT /repos/octo/hello/issues/2/lock {"lock_reason":"resolved"}`, w.request())
	}},

	{47, "an issue that has been resolved for a week is closed", issues, `
triggers:
  - name: close-resolved
    on: {board: work, to: review}
    for: 7d
    do: {move: done}`, func(w *world) {
		c := w.open("Crash").move(mona, "review").is("review")
		w.shorten(time.Second)
		c.becomes("done")
	}},
}

// postponed checks that a person's activity postpones a rule with `idle`, and returns the card once the rule has
// acted. If the machine is so slow that the activity comes too late, it tries another card with a longer wait.
func (w *world) postponed(start func(title string) *card, activity func(*card)) *card {
	w.t.Helper()
	for idle := 4 * time.Second; ; idle *= 2 {
		w.shorten(idle)
		c := start(fmt.Sprint("Idle for ", idle))
		w.pass(time.Second)
		activeAt := w.store.Now()
		activity(c)
		if w.store.Now().Sub(c.stored().CreatedAt) < idle {
			require.GreaterOrEqual(w.t, c.awaitAction().Sub(activeAt), idle)
			return c
		}
	}
}
