package rules

import (
	"time"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// pullRules are of kinds that public projects run for their pull requests.
var pullRules = []rule{
	{75, "a new pull request is labeled if all of its paths match", pulls, `
triggers:
  - name: only-tests
    on: {board: work, cards: pull_requests, kinds: [pull_request.pushed]}
    when: event.notice.result == "opened" && card.pull_request.files.all(f, glob(f, "tests/**") || f.matches("_test[.]go$"))
    do: {add_labels: [tests]}`, func(w *world) {
		w.propose(eve, "Tests", "tests/a.txt", "db/a_test.go").awaitPush().is("todo +tests")
		w.propose(eve, "Mixed", "tests/a.txt", "db/a.go").awaitPush().push("tests/a.txt").is("todo")
	}},

	{76, "a pull request has a label while it is small", pulls, `
triggers:
  - name: small
    on: {board: work, cards: pull_requests}
    when: card.pull_request.additions + card.pull_request.deletions < 10
    do: {add_labels: [small]}
  - name: grown
    on: {board: work, cards: pull_requests}
    when: card.pull_request.additions + card.pull_request.deletions >= 10
    do: {remove_labels: [small]}`, func(w *world) {
		c := w.propose(eve, "Typos", manyPaths(9)...).reaches("todo +small")
		c.issue.PushFiles(eve, "main.go")
		c.reaches("todo")
	}},

	{77, "an outsider's change of a protected file is closed", pulls, `
triggers:
  - name: protected
    on: {board: work, cards: pull_requests, kinds: [pull_request.pushed]}
    when: actor.kind == "human" && !actor.trusted && "go.mod" in card.pull_request.files
    do: {move: done, comment: The team updates the modules}`, func(w *world) {
		w.propose(ann, "Update", "go.mod").awaitPush().is("todo")
		c := w.propose(eve, "Feature", "main.go").awaitPush().is("todo")
		c.push("main.go", "go.mod").is("done").wasTold("The team updates the modules")
	}},

	{78, "the base branch labels or closes a pull request", pulls, `
triggers:
  - name: backport
    on: {board: work, cards: pull_requests}
    if: {labels_all: [bug]}
    when: card.pull_request.base == "main"
    do: {add_labels: [backport]}
  - name: generated
    on: {board: work, cards: pull_requests}
    when: glob(card.pull_request.base, "site/*")
    do: {move: done, comment: "A job writes ${card.pull_request.base}"}`, func(w *world) {
		w.propose(eve, "Fix").label(mona, "bug").reaches("todo +backport +bug")
		c := w.propose(eve, "Page").is("todo")
		c.issue.Retarget(eve, "site/live")
		c.reaches("done").label(mona, "bug").is("done +bug").wasTold("A job writes site/live")
	}},

	{79, "requested changes close a pull request later, unless its author reacts", pulls, `
triggers:
  - name: to-author
    on: {board: work, cards: pull_requests, kinds: [pull_request.changes_requested]}
    do: {add_labels: [author], remove_labels: [team]}
  - name: to-team
    on: {board: work, cards: pull_requests, kinds: [card.activity]}
    if: {labels_all: [author]}
    when: actor.login == card.author
    do: {add_labels: [team], remove_labels: [author]}
  - name: abandoned
    on: {board: work, cards: pull_requests}
    if: {labels_all: [author]}
    for: 14d
    do: {move: done}`, func(w *world) {
		c := w.propose(eve, "Feature")
		c.issue.Review(ann, "changes_requested", "Add a test")
		c.reaches("todo +author").comment(bo, "Agreed").is("todo +author")
		c.issue.Push(eve)
		c.reaches("todo +team")
		w.shorten(time.Second)
		c.issue.Review(ann, "changes_requested", "The test fails")
		c.reaches("done +author")
	}},

	{80, "a new draft gets a hint, and a quiet draft a label", pulls, `
triggers:
  - name: hint
    on: {board: work, cards: pull_requests, kinds: [card.created]}
    when: card.pull_request.draft
    do: {comment: Mark it as ready to get a review}
  - name: parked
    on: {board: work, cards: pull_requests}
    when: card.pull_request.draft
    idle: 3d
    do: {add_labels: [parked]}`, func(w *world) {
		w.shorten(time.Second)
		ready := w.propose(eve, "Ready")
		w.draft("Draft").reaches("todo +parked").wasTold("Mark it as ready to get a review")
		ready.is("todo").wasTold()
	}},

	{81, "the title and the author give a new pull request its labels", pulls, `
triggers:
  - name: scope
    on: {board: work, cards: pull_requests, kinds: [card.created]}
    when: card.title.matches("^(fix|feat)[(](db|web)[)]")
    do: {add_labels: ["${card.title.split(')')[0].split('(')}"]}
  - name: core
    on: {board: work, cards: pull_requests, kinds: [card.created]}
    when: card.author in ["ann", "mona"]
    do: {add_labels: [core]}`, func(w *world) {
		w.propose(eve, "fix(db): close the cursor").is("todo +db +fix")
		w.propose(ann, "Tidy up").is("todo +core")
	}},

	{82, "only one person may add a label", pulls, `
triggers:
  - name: reserved
    on: {board: work, cards: pull_requests, kinds: [card.labeled]}
    when: '"safe" in event.added && actor.login != "mona"'
    do: {remove_labels: [safe]}`, func(w *world) {
		w.propose(eve, "Feature").label(ann, "safe").is("todo").label(mona, "safe").is("todo +safe")
	}},
}

// payloadRules read fields that only a webhook has.
var payloadRules = []rule{
	{83, "a first contribution is greeted", payloads, "", func(w *world) {
		w.save(manual.Example(w.t, pullGuide, "name: welcome"))
		w.repo.Associate(eve, "FIRST_TIME_CONTRIBUTOR")
		w.propose(eve, "First").wasTold("Thanks for your first pull request!")
		w.repo.Associate(eve, "NONE")
		w.propose(eve, "Unmarked").wasTold("Thanks for your first pull request!")
		w.repo.Associate(eve, "CONTRIBUTOR")
		w.propose(eve, "After a merge").wasTold()
		w.propose(ann, "Another").wasTold()
	}},

	{84, "a fork that the team can't push to is closed", payloads, `
triggers:
  - name: read-only
    on: {board: work, cards: pull_requests, kinds: [card.created]}
    when: event.data.pull_request.head.repo.fork && !event.data.pull_request.maintainer_can_modify
    do: {move: done}`, func(w *world) {
		w.propose(eve, "Fork").is("done")
		w.propose(ann, "Branch").is("todo")
	}},

	{85, "a draft that becomes ready without a description is closed", payloads, `
triggers:
  - name: undescribed
    on: {board: work, cards: pull_requests, kinds: [card.activity]}
    when: event.data.action == "ready_for_review" && event.data.pull_request.body == null
    do: {move: done}`, func(w *world) {
		described := w.cardOf(w.repo.OpenPull(eve, githubtest.IssueSpec{Title: "Described", Body: "Closes the cursor", Draft: true}))
		described.issue.SetDraft(eve, false)
		c := w.draft("Bare").comment(eve, "Almost done").is("todo")
		c.issue.SetDraft(eve, false)
		c.reaches("done")
		described.is("todo")
	}},
}
