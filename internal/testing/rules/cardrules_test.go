package rules

import (
	"github.com/stretchr/testify/require"
)

// cardRules react to a change of a card.
var cardRules = []rule{
	{1, "a card that enters a column gets a fixed assignee", cards, `
triggers:
  - name: reviewer
    on: {board: work, to: review}
    do: {assign: [ann]}`, func(w *world) {
		w.open("Crash").move(mona, "doing").is("doing").move(mona, "review").is("review @ann")
	}},

	{2, "whoever moves an unassigned card takes it", issues, `
triggers:
  - name: take
    on: {board: work, to: done}
    when: size(card.assignees) == 0
    do: {assign: ["${actor.login}"]}`, func(w *world) {
		w.open("Free").close(bo).is("done @bo")
		w.open("Taken").assign(ann).close(bo).is("done @ann")
	}},

	{3, "a card that enters a column returns to its creator", cards, `
triggers:
  - name: verify
    on: {board: work, to: review}
    do: {assign: ["${card.author}"]}`, func(w *world) {
		w.open("Crash").move(mona, "review").is("review @eve")
	}},

	{4, "a waiting card moves on once it is assigned", cards, `
triggers:
  - name: start
    on: {board: work, kinds: [card.assigned]}
    if: {columns: [todo]}
    do: {move: doing}`, func(w *world) {
		w.open("Waiting").assign(ann).is("doing @ann")
		w.open("Further").move(mona, "review").assign(ann).is("review @ann")
	}},

	{5, "each move leaves a comment", cards, `
triggers:
  - name: log
    on: {board: work, kinds: [card.moved]}
    do: {comment: "Moved to ${event.to}"}`, func(w *world) {
		w.open("Crash").move(mona, "doing").move(ann, "review").wasTold("Moved to doing", "Moved to review")
	}},

	{8, "a card that enters a column is copied to another board", cards, `
triggers:
  - name: copy
    on: {board: work, to: done}
    do:
      create:
        board: ops
        title: ${card.title}
        body: ${card.body}
        labels: ["${card.labels}"]
        assignees: ["${card.assignees}"]`, func(w *world) {
		w.open("Crash", "bug", "db").edit(eve, "At the start").assign(ann).assign(bo).close(mona)
		copied := w.find("ops", "Crash").is("inbox +bug +db @ann @bo")
		require.Equal(w.t, "At the start", copied.stored().Body)
	}},

	{10, "a new card is due in some days", cards, `
triggers:
  - name: deadline
    on: {board: work, kinds: [card.created]}
    do: {due: 3d}`, func(w *world) {
		c := w.open("Crash")
		require.Equal(w.t, date(w.firedAt(), 3), c.stored().Due)
	}},

	{13, "removing a label takes a person off the card", cards, `
triggers:
  - name: off-call
    on: {board: work, kinds: [card.unlabeled]}
    when: '"urgent" in event.removed'
    do: {unassign: [ann]}`, func(w *world) {
		c := w.open("Crash", "bug", "urgent").assign(ann)
		c.post(mona, "labels", object{"remove": []string{"bug"}}).is("todo +urgent @ann")
		c.post(mona, "labels", object{"remove": []string{"urgent"}, "add": []string{"later"}}).is("todo +later").fired("off-call", 1)
	}},

	{15, "a card moves when its checklist is complete", issues, `
triggers:
  - name: complete
    on: {board: work, kinds: [card.edited]}
    when: card.body.contains("- [x]") && !card.body.contains("- [ ]") && !card.finished
    do: {move: review}`, func(w *world) {
		c := w.open("Release")
		c.edit(eve, "- [x] Build\n- [ ] Test").is("todo")
		c.edit(eve, "- [x] Build\n- [x] Test").is("review")
	}},

	{52, "a finished card loses its assignees", issues, `
triggers:
  - name: release
    on: {board: work, to: done}
    do: {unassign: ["${card.assignees}"]}`, func(w *world) {
		w.open("Crash").assign(ann).assign(bo).close(eve).is("done")
	}},

	{53, "a button assigns whoever presses it", cards, `
triggers:
  - name: button
    on: {board: work}
    if: {labels_all: [mine]}
    when: "!card.finished" # after a warning
    consume: [mine]
    do: {assign: ["${actor.login}"], move: doing}`, func(w *world) {
		w.open("Crash").label(ann, "mine").is("doing @ann").label(bo, "mine").is("doing @ann @bo")
	}},

	{59, "only the owner may finish a card", cards, `
triggers:
  - name: gate
    on: {board: work, to: done}
    when: actor.login != "mona"
    do: {move: "${event.from}", comment: Only Mona finishes cards}`, func(w *world) {
		c := w.open("Crash").move(ann, "review")
		c.move(ann, "done").is("review")
		c.move(mona, "done").is("done").wasTold("Only Mona finishes cards")
	}},
}
