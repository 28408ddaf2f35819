package rules

import (
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// projectRules are of kinds that public projects have in their policies.
var projectRules = []rule{
	{61, "a reply by the author, or by any non-member on a transferred issue, hands it to the team", onlyIssues, `
triggers:
  - name: replied
    on: {board: work, kinds: [card.commented]}
    if: {labels_all: [waiting]}
    when: actor.kind == "human" && (actor.login == card.author || ("transferred" in card.labels && !actor.trusted))
    do: {remove_labels: [waiting], add_labels: [team]}`, func(w *world) {
		const stranger = "sam"
		w.repo.Grant(stranger, "none")
		w.open("Own", "waiting").comment(stranger, "Same here").is("todo +waiting").comment(eve, "The log").is("todo +team")
		c := w.open("Transferred", "waiting", "transferred").comment(ann, "Any news?").is("todo +transferred +waiting")
		c.comment(stranger, "The log").is("todo +team +transferred")
	}},

	{62, "adding a type removes the reminder", issues, `
triggers:
  - name: typed
    on: {board: work, kinds: [card.labeled]}
    if: {labels_all: [missing-type]} # until a warning
    when: event.added.exists(l, l.startsWith("Type:")) # until a warning
    when: ("missing-type" in card.labels) && (event.added.exists(l, l.startsWith("Type:"))) # after a warning
    do: {remove_labels: [missing-type]}`, func(w *world) {
		w.open("Crash", "missing-type").label(mona, "docs").is("todo +docs +missing-type").label(mona, "Type:Bug").is("todo +Type:Bug +docs")
	}},

	{63, "any change but closing returns a stale issue to triage", issues, `
triggers:
  - name: revived
    on:
      board: work
      kinds: [card.commented, card.edited, card.labeled, card.assigned, card.moved] # until a warning
      kinds: [card.activity] # after a warning
    if: {labels_all: [stale]}
    when: actor.kind == "human" && card.column != "done"
    do: {remove_labels: [stale], add_labels: [triage]}`, func(w *world) {
		labeled, assigned, planned, closed := w.open("Labeled", "stale"), w.open("Assigned", "stale"), w.open("Planned", "stale"), w.open("Closed", "stale")
		labeled.label(mona, "bug").is("todo +bug +triage")
		assigned.assign(ann).is("todo +triage @ann")
		closed.close(mona).is("done +stale")
		w.open("Marked").label(mona, "stale").is("todo +stale")
		if w.repo != nil {
			planned.issue.SetMilestone(mona, "1.0")
			planned.becomes("todo +triage")
		}
	}},

	{64, "silent assignees are warned, and later removed", issues, `
triggers:
  - name: warn
    on: {board: work}
    if: {labels_none: [silent]}
    when: has(card.assignees)
    idle: 30d
    do: {add_labels: [silent], comment: "@${card.assignees} are you still on this"}
  - name: release
    on: {board: work}
    if: {labels_all: [silent]}
    idle: 7d
    do: {unassign: ["${card.assignees}"]}
  - name: back
    on: {board: work, kinds: [card.activity]}
    if: {labels_all: [silent]}
    do: {remove_labels: [silent]}`, func(w *world) {
		free, c := w.open("Free"), w.open("Taken").assign(ann).assign(bo)
		w.shorten(time.Second)
		c.await(0, func(e *trigger.Event) bool { return e.Action != nil && len(e.After.Assignees) == 0 })
		c.is("todo +silent").wasTold("@ann @bo are you still on this").comment(ann, "Sorry").is("todo")
		free.is("todo").wasTold()
	}},

	{65, "an issue with a milestone leaves triage", onlyIssues, `
triggers:
  - name: planned
    on: {board: work}
    when: has(card.milestone)
    do: {remove_labels: [triage], comment: "Planned for ${card.milestone}"}`, func(w *world) {
		c := w.open("Crash", "triage").is("todo +triage")
		c.issue.SetMilestone(mona, "Spring")
		c.becomes("todo").wasTold("Planned for Spring")
	}},

	{66, "a request that is a year old and has no milestone is closed", onlyIssues, `
triggers:
  - name: old
    on: {board: work, schedule: "0 9 * * *"}
    when: card.created_at < event.at - duration("8760h") && !has(card.milestone)
    do: {move: done}`, func(w *world) {
		old, planned, young := w.openedAgo("Old", 400), w.openedAgo("Planned", 400), w.openedAgo("Young", 300)
		planned.issue.SetMilestone(mona, "Spring")
		planned.label(mona, "accepted")
		w.run("old")
		old.becomes("done +request")
		planned.is("todo +accepted +request")
		young.is("todo +request")
	}},

	{40, "an issue that stays urgent for a day gets a reminder", linearIssues, `
triggers:
  - name: late
    on: {board: work}
    when: card.priority == "Urgent"
    for: 1d
    do: {add_labels: [late]}`, func(w *world) {
		w.shorten(time.Second)
		high, urgent := w.linear.Open("ENG", "High"), w.linear.Open("ENG", "Urgent")
		high.SetPriority("High")
		c := w.find("work", "Urgent")
		urgent.SetPriority("Urgent")
		c.awaitAction()
		_, _, labels, _ := urgent.Fields()
		require.Equal(w.t, []string{"late"}, labels)
		require.Empty(w.t, w.find("work", "High").stored().Labels)
	}},
}

// openedAgo returns a new card for an issue that is some days old, and that has just been labeled as a request.
func (w *world) openedAgo(title string, days int) *card {
	issue := w.repo.Fill(1, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: title, By: eve, CreatedAt: time.Now().AddDate(0, 0, -days)}
	})[0]
	issue.Label(mona, "request")
	c := w.find("work", title)
	c.issue = issue
	return c
}
