package rules

import (
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// issueRules triage issues, and follow their pull requests. The connection itself does the first three.
var issueRules = []rule{
	{18, "a new issue starts in the first column", onlyIssues, "", func(w *world) {
		w.open("Crash").is("todo")
	}},

	{19, "a closed issue is done", onlyIssues, "", func(w *world) {
		w.open("Crash").close(eve).is("done")
	}},

	{20, "finishing a card closes its issue", onlyIssues, "", func(w *world) {
		w.open("Crash").move(mona, "done").is("done")
	}},

	{21, "a reopened issue is in progress", issues, `
triggers:
  - name: reopened
    on: {board: work, from: done, to: todo}
    do: {move: doing}`, func(w *world) {
		w.open("Crash").is("todo").close(eve).reopen(eve).is("doing")
	}},

	{22, "an issue with a pull request is in review", onlyIssues, `
triggers:
  - name: in-review
    on: {board: work, kinds: [pull_request.linked]}
    when: "!card.finished" # after a warning
    do: {move: review}
  - name: by-state
    on: {board: work}
    when: card.open_pull_requests > 0
    do: {comment: A member is on it}`, func(w *world) {
		c := w.open("Crash")
		c.fix(eve, tracker.KindPullLinked)
		c.is("review").wasTold().move(mona, "doing")
		c.fix(ann, tracker.KindPullLinked)
		c.is("review").wasTold("A member is on it")
		c.fired("in-review", 2).fired("by-state", 1)
	}},

	{23, "a merged pull request finishes its card", onlyIssues, `
triggers:
  - name: merged
    on: {board: work, kinds: [pull_request.merged]}
    do: {move: done}`, func(w *world) {
		c := w.open("Crash")
		pull := c.fix(eve, tracker.KindLinksChanged)
		c.is("todo").onGitHub(tracker.KindMerged, func() { pull.Merge(mona) })
		c.is("done")
	}},

	{26, "a comment or an edit removes the stale label", issues, `
triggers:
  - name: fresh
    on: {board: work, kinds: [card.commented, card.edited]}
    if: {labels_all: [stale]}
    do: {remove_labels: [stale]}`, func(w *world) {
		w.open("Answered", "stale").is("todo +stale").comment(eve, "Still a problem").is("todo")
		w.open("Edited", "stale").edit(eve, "With the log").is("todo")
	}},

	{29, "the author's reply reopens an issue that lacked information", issues, `
triggers:
  - name: answered
    on: {board: work, kinds: [card.commented]}
    if: {columns: [done], labels_all: [needs-info]}
    when: actor.kind == "human" && actor.login == card.author
    do: {remove_labels: [needs-info], move: todo}`, func(w *world) {
		c := w.open("Crash").label(mona, "needs-info").close(mona)
		c.comment(ann, "Any news?").is("done +needs-info")
		c.comment(eve, "Here is the log").is("todo")
	}},

	{30, "each new issue gets a label", issues, `
triggers:
  - name: triage
    on: {board: work, kinds: [card.created]}
    do: {add_labels: [triage]}`, func(w *world) {
		w.open("Crash").is("todo +triage")
	}},

	{31, "a label posts an invitation", issues, `
triggers:
  - name: invite
    on: {board: work, kinds: [card.labeled]}
    if: {labels_all: [help wanted]}
    do: {comment: Anyone may take this}`, func(w *world) {
		w.open("Crash").label(mona, "help wanted").label(mona, "bug").wasTold("Anyone may take this")
	}},

	{32, "an issue is labeled by words in its body", issues, `
triggers:
  - name: android
    on: {board: work, kinds: [card.created, card.edited]}
    when: 'card.body.matches("(?i)operating system: android")'
    do: {add_labels: [android]}`, func(w *world) {
		w.report(githubtest.IssueSpec{Title: "Crash", Body: "It crashes.\r\n\r\nOperating system: Android 15"}).is("todo +android")
		w.open("Hang").is("todo").edit(eve, "Operating System: Android").is("todo +android")
	}},

	{33, "a command adds the label that it names", issues, `
triggers:
  - name: sig
    on: {board: work, command: sig}
    do: {add_labels: ["sig/${event.command.line}"]}`, func(w *world) {
		c := w.open("Crash")
		c.comment(ann, "/sig network\r\nThanks for the report.").is("todo +sig/network")
		c.comment(ann, "/kind bug\n/sig node").is("todo +sig/network +sig/node")
	}},

	{34, "a command assigns its writer", issues, `
triggers:
  - name: assign
    on: {board: work, command: assign}
    do: {assign: ["${actor.login}"]}`, func(w *world) {
		c := w.open("Crash").comment(ann, "/assign").is("todo @ann")
		if c.issue != nil {
			c.comment(eve, "/assign").is("todo @ann")
		}
	}},

	{35, "an issue has one label while it lacks another", issues, `
triggers:
  - name: needs-sig
    on: {board: work}
    when: '!card.labels.exists(l, l.startsWith("sig/"))'
    do: {add_labels: [needs-sig]}
  - name: has-sig
    on: {board: work}
    when: card.labels.exists(l, l.startsWith("sig/"))
    do: {remove_labels: [needs-sig]}`, func(w *world) {
		c := w.open("Crash").is("todo +needs-sig").label(mona, "sig/node").is("todo +sig/node")
		c.post(mona, "labels", object{"remove": []string{"sig/node"}}).is("todo +needs-sig")
	}},

	{42, "new issues go to whoever has duty this week", issues, `
triggers:
  - name: duty
    on: {board: work, kinds: [card.created]}
    do: {assign: ["${['ann', 'bo', 'mona'][int(date(event.at, '%V')) % 3]}"]}`, func(w *world) {
		c := w.open("Crash")
		_, week := w.firedAt().ISOWeek()
		c.is("todo @" + []string{ann, bo, mona}[week%3])
	}},

	{44, "new issues are assigned in turn", issues, `
triggers:
  - name: take-turns
    on: {board: work, kinds: [card.created]}
    do: {assign: ["${['ann', 'bo'][card.number % 2]}"]}`, func(w *world) {
		w.open("First").is("todo @bo")
		w.open("Second").is("todo @ann")
		w.open("Third").is("todo @bo")
	}},

	{45, "a new issue goes to its component's lead", issues, `
triggers:
  - name: billing
    on: {board: work, kinds: [card.created]}
    if: {labels_all: [billing]}
    do: {assign: [ann]}`, func(w *world) {
		w.open("Refund", "billing").is("todo +billing @ann")
		w.open("Crash").is("todo")
	}},
}
