package rules

import (
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// housekeepingRules are of kinds that public projects run as workflows for their issues.
var housekeepingRules = []rule{
	{86, "a label replies, closes and locks", pulls, `
triggers:
  - name: question
    on: {board: work, cards: all, kinds: [card.labeled]}
    if: {labels_all: [question]}
    do: {comment: Please use the forum, move: done, lock: true, lock_reason: off-topic}`, func(w *world) {
		for _, c := range []*card{w.open("How?"), w.propose(eve, "Like this?")} {
			c.label(mona, "question").lockedAs("off-topic").is("done +question").wasTold("Please use the forum")
		}
	}},

	{87, "a closed issue is labeled and locked, unless it is exempt or too old", onlyIssues, `
triggers:
  - name: archive
    on: {board: work}
    if: {labels_none: [pinned]}
    when: card.finished && !card.locked && card.created_at > timestamp("2020-01-01T00:00:00Z")
    idle: 90d
    do: {add_labels: [archived], lock: true}`, func(w *world) {
		years := time.Now().Year() - 2018
		old := w.openedAgo("Old", years*365).close(mona)
		pinned := w.open("Pinned", "pinned").close(mona)
		w.shorten(time.Second)
		w.open("Crash").close(mona).lockedAs("").is("done +archived")
		old.isUnlocked()
		pinned.isUnlocked()
	}},

	{88, "an outsider's new issue without labels needs triage", onlyIssues, `
triggers:
  - name: triage
    on: {board: work, kinds: [card.created]}
    when: "!actor.trusted && !has(card.labels)"
    do: {add_labels: [triage]}`, func(w *world) {
		w.open("Blank").is("todo +triage")
		w.open("Crash", "bug").is("todo +bug")
		w.cardOf(w.repo.Open(ann, githubtest.IssueSpec{Title: "Plan"})).is("todo")
	}},

	{89, "a report without a link is closed until an edit adds one", onlyIssues, `
triggers:
  - name: incomplete
    on: {board: work, kinds: [card.created]}
    when: '!card.body.contains("https://")'
    do: {add_labels: [incomplete], move: done}
  - name: completed
    on: {board: work, kinds: [card.edited]}
    if: {columns: [done], labels_all: [incomplete]}
    when: card.body.contains("https://")
    do: {remove_labels: [incomplete], move: todo}`, func(w *world) {
		w.open("Crash").is("done +incomplete").edit(eve, "See https://example.org/demo").is("todo")
	}},

	{90, "a comment of one word assigns its writer", onlyIssues, `
triggers:
  - name: claim
    on: {board: work, kinds: [card.commented]}
    when: event.comment.text.trim() == "mine"
    do: {assign: ["${actor.login}"]}`, func(w *world) {
		w.open("Crash").comment(ann, "Not mine").comment(bo, "mine").is("todo @bo")
	}},

	{91, "a label notifies Slack", pulls, `
bots:
  - {name: slack, kind: slack, url: "https://example.com/services/${secret}", secret: {env: SECRET}}
triggers:
  - name: wanted
    on: {board: work, cards: all, kinds: [card.labeled]}
    if: {labels_all: [second-opinion]}
    bot: slack`, func(w *world) {
		w.propose(eve, "Faster start").label(mona, "second-opinion")
		require.Contains(w.t, w.request(), "Faster start")
	}},
}
