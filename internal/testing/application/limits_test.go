package application

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// No trigger in this file sets a limit.

// alerts sends the problems to the bot app, so that they are in the world's inbox.
const alerts = "  - {name: alerts, on: {kinds: [triggerd.problem_opened]}, bot: app}\n"

// statesOf counts a trigger's rows by their outcomes, or else by their reasons or states.
func (s *site) statesOf(name string) map[string]int {
	s.t.Helper()
	rows, err := s.store.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000}.Select(trigger.ViewStatus))
	require.NoError(s.t, err)
	states := make(map[string]int)
	for i := range rows {
		if row := &rows[i]; tracker.NameOf(row.SubscriptionID) == name {
			states[cmp.Or(string(row.Outcome), string(row.Reason), string(row.State))]++
		}
	}
	return states
}

// announced returns the problems that have opened since the previous call.
func (w *world) announced() (problems []trigger.ProblemReport) {
	w.t.Helper()
	time.Sleep(time.Minute)
	for _, body := range w.takeInbox() {
		problems = append(problems, *decode[trigger.LaunchBody](w.t, body).Event.Problem)
	}
	return problems
}

// requireAnnounced requires that one problem of a kind has opened, and that the status has it as a warning.
func (w *world) requireAnnounced(kind ops.TroubleKind) {
	w.t.Helper()
	require.Len(w.t, slices.DeleteFunc(w.announced(), func(p trigger.ProblemReport) bool { return p.Kind != string(kind) }), 1)
	assert.True(w.t, slices.ContainsFunc(decode[ops.HealthReport](w.t, w.call("GET status", "")).Troubles, func(t ops.Trouble) bool {
		return t.Kind == kind && t.Severity == ops.SeverityWarning
	}))
}

// react lets the application react to each of the agent's launches, until no further one comes.
func (w *world) react(to func(n int)) {
	for seen := 0; ; {
		time.Sleep(moment)
		launched := len(w.agentLaunches())
		if launched == seen {
			return
		}
		require.Less(w.t, launched, 2*trigger.MaxPerHour, "the loop doesn't end")
		for ; seen < launched; seen++ {
			to(seen)
		}
	}
}

func (w *world) sendOrder(id string) {
	w.t.Helper()
	w.call("POST events", fmt.Sprintf(`{"id": %q, "kind": "order.paid"}`, id))
}

// runOnce fetches a pull bot's launches, and finishes their runs.
func (w *world) runOnce(bot string) {
	w.t.Helper()
	fetched := w.call("POST bots/"+bot+"/fetch", fmt.Sprintf(`{"fetch": "%d", "instance": "laptop"}`, time.Now().UnixMilli()))
	for _, launch := range decode[struct {
		Launches []struct{ Body trigger.LaunchBody }
	}](w.t, fetched).Launches {
		report, err := url.Parse(launch.Body.ReportURL)
		require.NoError(w.t, err)
		w.call("POST "+report.RequestURI(), `{"state": "succeeded"}`)
	}
}

func TestABurstOfCardsOrEventsPausesNothing(t *testing.T) {
	const rules = `
  - {name: label, on: {kinds: [card.created]}, do: {add_labels: [new]}}
  - {name: tell, on: {kinds: [card.created]}, bot: agent}
  - {name: ship, on: {kinds: [order.paid]}, bot: agent}
`
	tier.Slow(t)
	virtual(t, alerts+rules, func(t *testing.T, w *world) {
		for i := range 1000 {
			w.send(change{Key: strconv.Itoa(i), Create: newCard("todo")})
		}
		for i := range 150 {
			w.sendOrder(strconv.Itoa(i))
		}
		time.Sleep(2 * time.Minute)
		assert.Equal(t, map[string]int{"applied": 1000}, w.statesOf("label"))
		assert.Equal(t, map[string]int{"launched": 1000}, w.statesOf("tell"))
		assert.Equal(t, map[string]int{"launched": 150}, w.statesOf("ship"))
		assert.Empty(t, w.announced())
	})
}

func TestW13_EachCommentGetsItsMessageUpToAHundred(t *testing.T) {
	virtual(t, alerts, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		w.call("POST subscriptions", `{"name": "own", "on": {"kinds": ["card.commented"]}, "bot": "agent"}`)
		for _, bot := range []string{"webhook", "archive-card", "slack"} {
			c.addRule(bot, `"on": {"kinds": ["card.commented"]}, "bot": "`+bot+`"`)
		}
		key := c.addCard(values{Column: listToDo})
		comment := func(n int) {
			for range n {
				w.send(change{Key: key, Comment: "Hello"})
			}
			time.Sleep(5 * time.Minute)
		}
		comment(50)
		for _, name := range []string{"own", "webhook", "archive-card", "slack"} {
			assert.Equal(t, map[string]int{"launched": 50}, w.statesOf(name), name)
		}
		require.Empty(t, w.announced())

		comment(52)
		assert.Equal(t, map[string]int{"launched": 102}, w.statesOf("slack"))
		for _, name := range []string{"own", "webhook", "archive-card"} {
			assert.Equal(t, map[string]int{"launched": 100, "card_limit": 2}, w.statesOf(name), name)
		}
		assert.Len(t, w.announced(), 3)
		theirs := decode[api.Page[api.MemberProblem]](t, w.call("GET member-problems", "")).Items
		require.Len(t, theirs, 2)
		assert.Contains(t, theirs[0].Summary, "has reached its daily limit for a card")
	})
}

func TestTwoRulesThatUndoEachOtherEnd(t *testing.T) {
	const rules = `
  - {name: there, on: {board: work, to: ready}, do: {move: review}}
  - {name: back, on: {board: work, to: review}, do: {move: ready}}
`
	virtual(t, rules, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("ready")})
		time.Sleep(10 * time.Minute)
		assert.Equal(t, map[string]int{"applied": 1, "loop_cut": 1}, w.statesOf("there"))
		assert.Equal(t, map[string]int{"applied": 1}, w.statesOf("back"))
	})
}

func TestW13_AWebhookThatChangesItsCardEnds(t *testing.T) {
	virtual(t, alerts+"  - {name: echo, on: {kinds: [card.commented]}, bot: agent}\n", func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo")})
		comment := func(int) { w.call("POST cards/key:T-1/comments", `{"body": "Noted."}`) }
		comment(0)
		w.react(comment)
		assert.Equal(t, map[string]int{"launched": 100, "card_limit": 1}, w.statesOf("echo"))
		w.requireAnnounced(ops.TroubleHeld)
	})
}

func TestALoopThroughNewCardsOrEventsEnds(t *testing.T) {
	tier.Slow(t)
	for kind, send := range map[string]func(w *world, key string){
		"card.created": func(w *world, key string) { w.send(change{Key: key, Create: newCard("todo")}) },
		"order.paid":   (*world).sendOrder,
	} {
		t.Run(kind, func(t *testing.T) {
			virtual(t, alerts+"  - {name: again, on: {kinds: ["+kind+"]}, bot: agent}\n", func(t *testing.T, w *world) {
				const loops = 100
				time.Sleep(55 * time.Minute) // the hour need not be a full one
				for i := range loops {
					send(w, fmt.Sprint("first-", i))
				}
				w.react(func(n int) { send(w, strconv.Itoa(n)) })
				states := w.statesOf("again")
				assert.LessOrEqual(t, states["launched"], trigger.MaxPerHour)
				assert.Equal(t, map[string]int{"launched": states["launched"], "storm": loops}, states)
				assert.Contains(t, w.call("GET subscriptions/again", ""), "10001 matches in the hour")
				w.requireAnnounced(ops.TroubleSubscriptionPaused)
			})
		})
	}
}

func TestW13_WorkKeepsItsLimits(t *testing.T) {
	for name, bot := range map[string]string{
		"a pull bot":     "kind: pull",
		"a hosted agent": `url: "https://agent.example/", secret: {env: SECRET}, replay: unsafe`,
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, alerts, func(t *testing.T, w *world) {
				w.apply(`
bots: [{name: worker, ` + bot + `}]
triggers: [{name: work, on: {kinds: [card.commented]}, bot: worker}]`)
				w.send(change{Key: "T-1", Create: newCard("todo")})
				for range 6 {
					w.send(change{Key: "T-1", Comment: "Again"})
					time.Sleep(moment)
					if name == "a pull bot" {
						w.runOnce("worker")
					}
				}
				assert.Equal(t, 1, w.statesOf("work")["card_limit"])
				w.requireAnnounced(ops.TroubleHeld)

				time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
				for i := range trigger.MaxPerMinuteDefault + 1 {
					w.send(change{Key: strconv.Itoa(i), Create: newCard("todo")})
					w.send(change{Key: strconv.Itoa(i), Comment: "Go"})
				}
				w.requireAnnounced(ops.TroubleSubscriptionPaused)
				assert.Contains(t, w.call("GET subscriptions/work", ""), "101 matches in the minute")
			})
		})
	}
}

func TestAnExplicitLimitIsStoredAndApplies(t *testing.T) {
	const rule = "  - {name: tell, on: {kinds: [card.commented]}, bot: agent, max_per_card: 5, max_per_minute: 100}\n"
	virtual(t, rule, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo")})
		for range 6 {
			w.send(change{Key: "T-1", Comment: "Again"})
		}
		time.Sleep(moment)
		assert.Equal(t, map[string]int{"launched": 5, "card_limit": 1}, w.statesOf("tell"))
		for range 95 {
			w.send(change{Key: "T-1", Comment: "Again"})
		}
		time.Sleep(moment)
		assert.Contains(t, w.call("GET subscriptions/tell", ""), "101 matches in the minute")
	})
}
