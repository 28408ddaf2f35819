package application

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const tellDone = "  - {name: tell, on: {board: work, to: done}, if: {labels_none: [secret]}, bot: agent}\n"

func receiverDown() error {
	return &trigger.LaunchError{Message: "connection refused", Definite: true}
}

// sentCards returns the card of each launch of a bot so far, by its key.
func (w *world) sentCards(bot string) map[string]trigger.LaunchCard {
	w.t.Helper()
	cards := make(map[string]trigger.LaunchCard)
	for _, body := range w.agentLaunches() {
		if launch := decode[trigger.LaunchBody](w.t, body); launch.Bot.Name == bot {
			cards[launch.Card.Key] = *launch.Card
		}
	}
	return cards
}

func TestW6_AMessageOutlivesTheRuleThatArchivesItsCard(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("archive", archiveDone)
		c.addRule("tell", `"on": {"board": BOARD, "to": "Done"}, "bot": "slack"`)
		var keys []string
		for range 30 {
			keys = append(keys, c.addCard(values{Column: listToDo}))
		}
		for _, key := range keys {
			w.send(change{Key: key, Move: listDone, Bulk: "gesture"})
		}
		for range 600 {
			for key := range w.sentCards("archive-card") {
				if w.app.card(key).exists {
					w.send(change{Key: key, Delete: true})
				}
			}
			w.after(200 * time.Millisecond)
		}
		assert.Len(t, w.sentCards("archive-card"), 30)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeLaunched: 30}, w.rowsOf("tell"))
	})
}

func TestW6_AMessageHasTheCurrentCardOrTheMatchedOne(t *testing.T) {
	virtual(t, tellDone, func(t *testing.T, w *world) {
		w.call("POST subscriptions/tell/pause", "{}")
		for _, key := range []string{"archived", "renamed"} {
			w.call("POST card-changes", fmt.Sprintf(`{"key": %q, "version": 1, "actor": "u42",
				"create": {"board": "work", "column": "done", "title": "Matched", "body": "The description"}}`, key))
		}
		w.call("POST card-changes", `{"key": "archived", "version": 2, "actor": "u42", "delete": true}`)
		w.call("POST card-changes", `{"key": "renamed", "version": 2, "actor": "u42", "title": "Current", "move": "todo", "add_labels": ["secret"]}`)
		time.Sleep(2 * time.Hour)
		w.call("POST subscriptions/tell/resume", "{}")
		time.Sleep(time.Minute)

		cards := w.sentCards("agent")
		assert.Equal(t, []string{"work-1", "Matched", ""}, []string{cards["archived"].Name, cards["archived"].Title, cards["archived"].Body})
		assert.Equal(t, []string{"work-2", "Current", "The description"}, []string{cards["renamed"].Name, cards["renamed"].Title, cards["renamed"].Body})
	})
}

func TestW6_OnlyAMessageOutlastsAChangeOfItsCard(t *testing.T) {
	for name, c := range map[string]struct {
		bot, rule string
		sent      bool
	}{
		"a webhook":         {sent: true},
		"an ordered one":    {rule: "order: trigger", sent: true},
		"Slack for members": {bot: "kind: slack, for_members: true", sent: true},
		"on_leave":          {rule: "on_leave: cancel"},
		"a one-shot label":  {rule: "consume: [go]"},
		"a timer":           {rule: "for: 1s"},
		"an offered action": {bot: "for_members: true"},
		"a hosted agent":    {bot: "replay: unsafe"},
		"a bot with runs":   {bot: "reports: true"},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, feed, func(t *testing.T, w *world) {
				w.apply(fmt.Sprintf(`
bots: [{name: receiver, url: "https://receiver.example/${secret}", secret: {env: SECRET}, %s}]
triggers: [{name: tell, on: {board: work}, if: {labels_all: [go]}, bot: receiver, %s}]`, c.bot, c.rule))
				w.call("PUT bots/receiver/pause", "{}")
				time.Sleep(moment)
				w.send(change{Key: "archived", Create: labeledCard("go")})
				w.send(change{Key: "changed", Create: labeledCard("go")})
				time.Sleep(moment)
				w.send(change{Key: "archived", Delete: true})
				w.send(change{Key: "changed", RemoveLabels: []string{"go"}})
				w.after(2 * time.Hour)
				w.call("DELETE bots/receiver/pause", "")
				w.after(time.Minute)
				if c.sent {
					assert.Len(t, w.agentLaunches(), 2)
				} else {
					assert.Empty(t, w.agentLaunches())
				}
			})
		})
	}
}

func TestW6_AMessageOutlastsItsReceiversOutage(t *testing.T) {
	virtual(t, tellDone, func(t *testing.T, w *world) {
		w.failAgent(receiverDown())
		w.send(change{Key: "T-1", Create: newCard("done")})
		time.Sleep(time.Minute)
		w.send(change{Key: "T-1", Move: "todo", AddLabels: []string{"secret"}})
		time.Sleep(90 * time.Minute)
		w.failAgent(nil)
		time.Sleep(time.Hour)
		assert.Equal(t, map[trigger.Outcome]int{trigger.OutcomeLaunched: 1}, w.rowsOf("tell"))
	})
}

func TestT11_ASweepsTwinTellsOfEachCard(t *testing.T) {
	const late = `"on": {"board": "work", "schedule": "30 * * * *"}, "if": {"labels_none": ["late"]}`
	const cards = 300
	for name, twin := range map[string]string{
		"Slack":    `"bot": "slack"`,
		"a digest": `"bot": "agent", "digest": true`,
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, feed, func(t *testing.T, w *world) {
				// With this limit, the members' sweeps take turns page by page.
				w.call("PUT /v1/tenants/home", `{"member_limits": {"runs_per_month": 10000}}`)
				w.call("POST bots", `{"name": "slack", "kind": "slack", "url": "https://slack.example/hook", "for_members": true}`)
				owner := w.site
				if name == "Slack" {
					owner = w.asMember()
				}
				owner.call("POST subscriptions", `{"name": "label", `+late+`, "do": {"add_labels": ["late"]}}`)
				owner.call("POST subscriptions", `{"name": "tell", `+late+`, `+twin+`}`)
				w.call("PUT bots/agent/pause", "{}")
				for i := range cards {
					w.send(change{Key: strconv.Itoa(i), Create: newCard("todo")})
				}
				w.after(40 * time.Minute)
				w.call("DELETE bots/agent/pause", "")
				w.after(15 * time.Minute)

				assert.Equal(t, map[string]int{"applied": cards}, w.statesOf("label"))
				if name == "Slack" {
					assert.Equal(t, map[string]int{"launched": cards}, w.statesOf("tell"))
					return
				}
				require.Len(t, w.agentLaunches(), 1)
				assert.Equal(t, cards, decode[struct{ Total int }](t, w.agentLaunches()[0]).Total)
			})
		})
	}
}

func TestW17_ASweepsMessageHeedsOnlyTheChangesBeforeTheSweep(t *testing.T) {
	const sweep = "  - {name: sweep, on: {board: work, schedule: '30 * * * *'}, bot: agent}\n"
	virtual(t, sweep, func(t *testing.T, w *world) {
		before := time.Now().Add(time.Minute)
		w.call("PUT bots/agent/pause", "{}")
		for _, key := range []string{"finished before", "archived before", "finished since", "archived since"} {
			w.send(change{Key: key, Create: newCard("todo")})
		}
		time.Sleep(40 * time.Minute)
		for key, at := range map[string]time.Time{"before": before, "since": time.Now()} {
			const text = `{"key": "%s %s", "version": 2, "actor": "u42", "at": %q, %s}`
			w.call("POST card-changes", fmt.Sprintf(text, "finished", key, at.Format(time.RFC3339), `"move": "done"`))
			w.call("POST card-changes", fmt.Sprintf(text, "archived", key, at.Format(time.RFC3339), `"delete": true`))
		}
		w.call("DELETE bots/agent/pause", "")
		time.Sleep(time.Minute)
		assert.ElementsMatch(t, []string{"finished since", "archived since"}, w.paged())
	})
}

func TestW39_TheFeedNeverGivesUp(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("archive", archiveDone)
		c.addRule("finish", finishDone)
		key := c.addCard(values{Column: listToDo})
		w.failWith(notFound)
		c.commit(userMona, change{Key: key, Move: listDone})
		c.after(2 * time.Hour) // the bot has retry_for: 10m
		assert.Zero(t, w.count("effects?state=failed"))
		assert.Contains(t, w.call("GET status", ""), "not found", "the outage is a problem meanwhile")

		w.failWith(nil)
		c.after(time.Hour)
		c.expect(key, values{Column: listDone, Labels: []string{labelCompleted}})
		assert.Len(t, c.takeLaunches("archive-card"), 1)
	})
}

func TestT14_HundredsOfStuckCardsStopNoOtherCardOfASweep(t *testing.T) {
	const stuck, healthy = 520, 600
	virtual(t, tellDone, func(t *testing.T, w *world) {
		w.asMember().call("POST subscriptions", `{"name": "late", "on": {"board": "work", "schedule": "5 * * * *"}, "do": {"add_labels": ["late"]}}`)
		for i := range stuck + healthy {
			// The sweep reads the columns in the order of their ids.
			column := "todo"
			if i < stuck {
				column = "ready"
			}
			w.send(change{Key: strconv.Itoa(i), Create: newCard(column)})
		}
		for i := range stuck {
			w.commit(change{Key: strconv.Itoa(i), Title: "Never applied"})
		}
		time.Sleep(10 * time.Minute)
		assert.Equal(t, healthy, w.memberRuns())
		assert.Len(t, w.sweepOf("late").Deferred.Cards, 500)
	})
}
