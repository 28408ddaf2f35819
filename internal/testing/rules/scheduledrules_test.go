package rules

import (
	"fmt"
	"time"

	"github.com/stretchr/testify/require"
)

// scheduledRules run on a cron schedule. The stories run each occurrence manually.
var scheduledRules = []rule{
	{11, "a card moves when its due date is near", cards, `
triggers:
  - name: due-soon
    on: {board: work, schedule: "0 9 * * *"}
    if: {columns: [todo]}
    when: card.due <= date(event.at + duration("48h"), "%F")
    do: {move: doing}`, func(w *world) {
		near, far, undated := w.open("Near").dueIn(2), w.open("Far").dueIn(4), w.open("Undated")
		w.run("due-soon")
		near.becomes("doing")
		far.is("todo")
		undated.is("todo")
	}},

	{16, "each week, all cards of one column move to another", cards, `
triggers:
  - name: reset
    on: {board: work, schedule: "0 9 * * mon"}
    if: {columns: [doing]}
    do: {move: todo}`, func(w *world) {
		first, second := w.open("First").move(mona, "doing"), w.open("Second").move(mona, "doing")
		elsewhere := w.open("Elsewhere").move(mona, "review")
		w.run("reset")
		first.becomes("todo")
		second.becomes("todo")
		elsewhere.is("review")
	}},

	{38, "each Monday an issue is opened on the tracker", onlyIssues, `
triggers:
  - name: meeting
    on: {schedule: "0 9 * * mon"}
    do:
      create: {board: work, issue: true, title: Team meeting, labels: [meeting], assignees: [ann, bo]}`, func(w *world) {
		w.run("meeting")
		w.open("Later") // the meeting's own webhook or poll has arrived by then
		c := w.find("work", "Team meeting")
		opened := w.repo.Issues()
		require.Len(w.t, opened, 2)
		c.issue = opened[0]
		c.is("todo +meeting @ann @bo").close(ann).is("done +meeting @ann @bo")
	}},

	{50, "each day, a blocked issue without an update gets a comment", issues, `
triggers:
  - name: nag
    on: {board: work, schedule: "0 9 * * *"}
    if: {labels_all: [blocked]}
    idle: 5d
    do: {comment: Still blocked}`, func(w *world) {
		blocked, free := w.open("Blocked", "blocked"), w.open("Free")
		w.run("nag")
		blocked.wasTold()
		w.shorten(time.Second)
		w.pass(time.Second)
		w.run("nag")
		w.run("nag")
		blocked.wasTold("Still blocked", "Still blocked")
		free.wasTold()
	}},

	{51, "each day, one message lists those issues", issues, `
bots:
  - {name: slack, kind: slack, url: "https://example.com/services/${secret}", secret: {env: SECRET}}
triggers:
  - name: blocked
    on: {board: work, schedule: "0 9 * * *"}
    if: {labels_all: [blocked]}
    idle: 5d
    digest: true
    bot: slack`, func(w *world) {
		w.open("Refund", "blocked")
		w.open("Crash", "blocked")
		w.open("Typo")
		w.run("blocked")
		require.Empty(w.t, w.requests)
		w.shorten(time.Second)
		w.pass(time.Second)
		w.run("blocked")
		message := w.request()
		require.Contains(w.t, message, "Refund")
		require.Contains(w.t, message, "Crash")
		require.NotContains(w.t, message, "Typo")
	}},

	{54, "the assignees are reminded a day before a card is due", cards, `
triggers:
  - name: remind
    on: {board: work, schedule: "0 9 * * *"}
    when: card.due == date(event.at + duration("24h"), "%F")
    do: {comment: "Due tomorrow: ${card.assignees.map(a, '@' + a).join(' ')}"}`, func(w *world) {
		var all []*card
		for days := 3; days >= 0; days-- { // one of them is due tomorrow, even if midnight passes
			all = append(all, w.open(fmt.Sprint("In ", days)).assign(ann).assign(bo).dueIn(days))
		}
		w.run("remind")
		tomorrow := date(w.firedAt(), 1)
		for _, c := range all {
			if c.stored().Due == tomorrow {
				c.wasTold("Due tomorrow: @ann @bo")
			} else {
				c.wasTold()
			}
		}
	}},

	{55, "an overdue card gets one warning", cards, `
triggers:
  - name: overdue
    on: {board: work, schedule: "0 9 * * *"}
    if: {labels_none: [overdue]}
    when: card.due < date(event.at, "%F")
    do: {add_labels: [overdue], comment: "This was due on ${card.due}"}`, func(w *world) {
		late, early, undated := w.open("Late").dueIn(-1), w.open("Early").dueIn(1), w.open("Undated")
		finished := w.open("Finished").dueIn(-1).close(mona)
		w.run("overdue")
		w.run("overdue")
		late.is("todo +overdue").wasTold("This was due on " + late.stored().Due)
		early.is("todo")
		undated.is("todo")
		finished.is("done")
	}},

	{56, "each Monday a card appears", cards, `
triggers:
  - name: planning
    on: {schedule: "0 9 * * mon"}
    do: {create: {board: work, title: Plan the week}}`, func(w *world) {
		w.run("planning")
		w.find("work", "Plan the week").is("todo")
	}},

	{57, "a weekly card has the week's number in its title", cards, `
triggers:
  - name: weekly
    on: {schedule: "0 9 * * mon"}
    do: {create: {board: work, title: 'Week ${date(event.at, "%G-W%V")}'}}`, func(w *world) {
		w.run("weekly")
		year, week := w.firedAt().ISOWeek()
		w.find("work", fmt.Sprintf("Week %d-W%02d", year, week)).is("todo")
	}},
}
