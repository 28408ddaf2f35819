package application

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	archiveDone = `"on": {"board": BOARD, "to": "Done"}, "bot": "archive-card"`
	finishDone  = `"on": {"board": BOARD, "to": "Done"}, "do": {"add_labels": ["Completed"], "comment": "Finished."}`
)

// addRule saves a member's trigger, in which BOARD stands for the board's id, and returns its warnings.
func (c *customer) addRule(name, fields string) string {
	c.t.Helper()
	rule := `{"name": "` + name + `", ` + strings.ReplaceAll(fields, "BOARD", `"`+website+`"`) + `}`
	return asJSON(c.t, decode[api.Subscription](c.t, c.member.call("POST subscriptions", rule)).Warnings)
}

// effectsOf returns a trigger's effects as the member sees them, newest first.
func (c *customer) effectsOf(name string) []api.Effect {
	c.t.Helper()
	return decode[api.Page[api.Effect]](c.t, c.member.call("GET effects?changes=true&subscription="+name, "")).Items
}

// requireFeedFirst requires that the offered action was launched once, after each of the feed's launches.
func (c *customer) requireFeedFirst(feedLaunches int) {
	c.t.Helper()
	require.Len(c.t, c.takeLaunches("archive-card"), 1)
	archived := c.effectsOf("archive")[0].AcceptedAt
	delivered := slices.DeleteFunc(c.effectsOf("sync"), func(e api.Effect) bool { return e.AcceptedAt == nil || e.AcceptedAt.After(*archived) })
	require.Len(c.t, delivered, feedLaunches)
	assert.Less(c.t, archived.Sub(*delivered[0].AcceptedAt), time.Second, "it starts promptly")
}

func TestW39_AnOfferedActionWaitsForTheFeed(t *testing.T) {
	for name, stall := range map[string]struct{ begin, end func(*world) }{
		"a paused feed": {func(w *world) { w.call("POST subscriptions/sync/pause", "{}") }, func(w *world) { w.call("POST subscriptions/sync/resume", "{}") }},
		"a failing one": {func(w *world) { w.failWith(notFound) }, func(w *world) { w.failWith(nil) }},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, feed, func(t *testing.T, w *world) {
				c := newCustomer(t, w)
				c.addRule("advance", `"on": {"board": BOARD, "to": "Review"}, "do": {"move": "Done"}`)
				c.addRule("archive", archiveDone)
				c.addRule("finish", finishDone)
				key := c.addCard(values{Column: listToDo})
				other := c.addCard(values{Column: listToDo})
				preview := func(key string) ops.Preview {
					return decode[api.Page[ops.Preview]](t, c.member.call("POST cards/key:"+key+"/preview", `{"column": "`+listDone+`"}`)).Items[0]
				}
				assert.Empty(t, preview(other).Waits)

				stall.begin(w)
				c.commit(userMona, change{Key: key, Move: listReview})
				if name == "a failing one" { // a preview tells that from the card's own launches
					w.call("POST cards/key:"+other+"/comments", `{"body": "Hello"}`)
				}
				c.after(3 * time.Minute)
				require.Empty(t, c.takeLaunches("archive-card"))
				explained := decode[api.Page[ops.Explanation]](t, c.member.call("GET cards/key:"+key+"/explain?subscription=archive", "")).Items[0]
				assert.Equal(t, "card_results", explained.Wait)
				require.Len(t, preview(other).Waits, 1)
				assert.Equal(t, "card_results", preview(other).Waits[0].Wait)
				w.wholePlan()

				stall.end(w)
				w.until("the action is launched", func() bool { return len(w.agentLaunches()) > 0 })
				c.after(moment)
				require.Len(t, c.takeLaunches("archive-card"), 1)
				var last time.Time
				for _, launch := range c.effectsOf("sync") {
					if launch.CardID == c.effectsOf("archive")[0].CardID && launch.AcceptedAt.After(last) {
						last = *launch.AcceptedAt
					}
				}
				assert.WithinRange(t, *c.effectsOf("archive")[0].AcceptedAt, last, last.Add(time.Second))
				c.expect(key, values{Column: listDone, Labels: []string{labelCompleted}})
			})
		})
	}
}

func TestW39_AnOfferedActionFollowsAChainOfActions(t *testing.T) {
	for name, rules := range map[string][2]string{
		"events": {archiveDone, finishDone},
		"timers": {archiveDone + `, "for": "10m"`, finishDone + `, "for": "10m"`},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, feed, func(t *testing.T, w *world) {
				c := newCustomer(t, w)
				c.addRule("archive", rules[0])
				c.addRule("finish", rules[1])
				c.addRule("thank", `"on": {"board": BOARD, "kinds": ["card.labeled"]}, "do": {"comment": "Thanks."}`)
				c.addRule("later", `"on": {"board": BOARD, "to": "Done"}, "for": "1h", "do": {"comment": "Not due."}`)
				key := c.addCard(values{Column: listToDo})
				before := len(c.effectsOf("sync"))
				w.failWith(func() error { // in virtual time, the order doesn't show in the launches' times
					assert.Empty(t, w.agent, "the offered action has overtaken a launch of the feed")
					return nil
				})
				c.commit(userMona, change{Key: key, Move: listDone, Comment: "Done."})
				echoes := len(slices.DeleteFunc(c.effectsOf("sync"), func(e api.Effect) bool { return e.EventKind != "card.moved" }))
				c.after(11 * time.Minute)
				c.requireFeedFirst(before + echoes + 2)
			})
		})
	}
}

func TestW39_LaterResultsDontDelayAnOfferedAction(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("archive", archiveDone)
		c.addRule("finish", finishDone)
		key := c.addCard(values{Column: listToDo})
		w.call("POST subscriptions/sync/pause", "{}")
		c.commit(userMona, change{Key: key, Move: listDone})
		release := func(launches []api.Effect) {
			for _, launch := range launches {
				if launch.State == trigger.StateHeld {
					w.call("POST effects/"+strings.ReplaceAll(launch.ID, "/", ",")+"/release", "{}")
				}
			}
			c.after(moment)
		}
		first := c.effectsOf("sync")
		c.after(45 * time.Second)
		w.call("POST cards/key:"+key+"/comments", `{"body": "Within the minute."}`)
		c.after(20 * time.Second)
		second := c.effectsOf("sync")[:1]
		w.call("POST cards/key:"+key+"/comments", `{"body": "Too late."}`)

		release(first)
		c.after(time.Minute)
		require.Empty(t, c.takeLaunches("archive-card"))
		release(second)
		assert.Len(t, c.takeLaunches("archive-card"), 1)
		assert.Equal(t, trigger.StateHeld, c.effectsOf("sync")[0].State)
	})
}

func TestW39_AnOfferedActionConsumesItsLabelAfterWaiting(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		w.call("PUT /v1/tenants/"+tenant, `{"member_limits": {"runs_per_month": 1000}}`) // paced actions keep their order
		const approved = `"on": {"board": BOARD}, "if": {"labels_all": ["Approved"]}, `
		c.addRule("archive", approved+`"consume": ["Approved"], "rank": 1, "bot": "archive-card"`)
		c.addRule("rival", approved+`"consume": ["Approved"], "rank": 2, "do": {"comment": "Outranked."}`)
		c.addRule("behind", approved+`"rank": 3, "do": {"comment": "Behind the rival."}`)
		c.addRule("ahead", approved+`"do": {"comment": "Ahead."}`)
		key := c.addCard(values{Column: listToDo})
		w.call("POST subscriptions/sync/pause", "{}")
		c.commit(userMona, change{Key: key, AddLabels: []string{labelApproved}})
		c.after(2 * time.Minute)
		require.Empty(t, c.takeLaunches("archive-card"))
		assert.Equal(t, []string{labelApproved}, w.cardNamed("key:"+key).Labels)

		w.call("POST subscriptions/sync/resume", "{}")
		c.after(moment)
		assert.Len(t, c.takeLaunches("archive-card"), 1)
		assert.Empty(t, w.cardNamed("key:"+key).Labels)
		assert.Equal(t, trigger.OutcomeOneShotSpent, c.effectsOf("rival")[0].Outcome)
	})
}

func TestW39_OtherBotsDontWaitForTheFeed(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("notify", `"on": {"board": BOARD, "to": "Done"}, "bot": "webhook"`)
		c.addRule("finish", finishDone)
		w.call("POST subscriptions/sync/pause", "{}")
		c.addCard(values{Column: listDone})
		assert.Len(t, c.takeLaunches("webhook"), 1)
	})
}

func TestW39_ADeletedCardsLastActionsAreUndelivered(t *testing.T) {
	const label, comment = `{"add_labels": ["a"]}`, `{"comment": "Hello"}`
	const move, moveAndLabel = `{"move": "review"}`, `{"move": "review", "add_labels": ["a"]}`
	// Each history follows the creation of a card. fire moves the card, and lets the rule and the feed work.
	type steps struct {
		*world
		fire func()
	}
	madeAt := func(at time.Time) string { return `"at": "` + at.Format(time.RFC3339Nano) + `", ` }
	paused := func(s steps) {
		s.call("POST subscriptions/sync/pause", "{}")
		s.fire()
		s.sendFields(3, `"delete": true`)
	}
	// The application makes a change just before the feed's launch arrives, and sends that change late.
	crossed := func(s steps) string {
		at := madeAt(time.Now())
		s.fire()
		return at
	}
	stale := func(s steps) {
		at := crossed(s)
		s.call("POST subscriptions/sync/pause", "{}")
		s.sendFields(3, at+`"title": "Renamed"`)
		s.sendFields(4, `"delete": true`)
	}
	// The application makes some changes while it stores the result. It gets no further launch before its last change.
	storing := func(last string, changes ...string) func(steps) {
		return func(s steps) {
			at := crossed(s)
			s.call("POST subscriptions/sync/pause", "{}")
			for i, fields := range changes {
				s.sendFields(3+i, at+fields)
			}
			s.sendFields(3+len(changes), last)
		}
	}
	const (
		missedWrite = `"add_labels": ["own"]`
		refusal     = `"refusal": true, "move": "ready"`
		keepsLabel  = `, "state": {"column": "ready", "labels": ["a"]}`
		deletion    = `"delete": true`
	)
	for name, c := range map[string]struct {
		do          string
		history     func(steps)
		undelivered bool
	}{
		"delivered first":           {label, func(s steps) { s.fire(); s.sendFields(3, `"delete": true`) }, false},
		"only late":                 {label, func(s steps) { s.call("POST subscriptions/sync/pause", "{}"); s.fire() }, false},
		"no feed":                   {label, func(s steps) { s.call("DELETE subscriptions/sync", ""); s.fire(); s.sendFields(3, `"delete": true`) }, false},
		"a paused feed":             {label, paused, true},
		"a paused feed's comment":   {comment, paused, true},
		"a late deletion":           {label, func(s steps) { s.sendFields(3, crossed(s)+`"delete": true`) }, true},
		"a late deletion's comment": {comment, func(s steps) { s.sendFields(3, crossed(s)+`"delete": true`) }, true},
		"a stale state":             {label, stale, true},
		"a stale state's comment":   {comment, stale, false},
		"a stale state and its echo": {label, func(s steps) {
			s.sendFields(3, crossed(s)+`"title": "Renamed"`)
			time.Sleep(moment)
			s.sendFields(4, `"delete": true`)
		}, false},
		"an import overtakes": {label, func(s steps) {
			s.call("POST subscriptions/sync/pause", "{}")
			s.fire()
			s.sendFields(3, `"import": {"board": "work", "column": "ready"}`)
			s.call("POST subscriptions/sync/resume", "{}")
		}, true},
		"an import overtakes a comment": {comment, func(s steps) {
			s.call("POST subscriptions/sync/pause", "{}")
			s.fire()
			s.sendFields(3, `"import": {"board": "work", "column": "todo"}`)
		}, false},
		"an import has the result": {label, func(s steps) {
			s.sendFields(3, crossed(s)+`"import": {"board": "work", "column": "todo", "labels": ["a"]}`)
		}, false},
		"an import after the delivery": {label, func(s steps) {
			s.fire()
			s.sendFields(3, `"import": {"board": "work", "column": "ready"}`)
		}, false},
		"a partial refusal":               {moveAndLabel, storing(deletion, refusal+keepsLabel), false},
		"a partial refusal after a write": {moveAndLabel, storing(deletion, missedWrite, refusal), true},
		"a whole refusal after a write":   {move, storing(deletion, missedWrite, refusal), false},
		"an import after a partial refusal": {
			moveAndLabel, storing(`"import": {"board": "work", "column": "ready", "labels": ["own"]}`, missedWrite, refusal), true,
		},
		"an import of a refused field": {
			moveAndLabel, storing(`"import": {"board": "work", "column": "todo", "labels": ["own", "a"]}`, missedWrite, refusal), false,
		},
		"restored since": {label, func(s steps) {
			paused(s)
			s.sendFields(4, `"import": {"board": "work", "column": "todo"}`)
			s.call("POST subscriptions/sync/resume", "{}")
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, feed+"  - {name: rule, on: {board: work, to: ready}, do: "+c.do+"}\n", func(t *testing.T, w *world) {
				w.sendFields(1, `"create": {"board": "work", "column": "todo"}`)
				time.Sleep(moment)
				c.history(steps{w, func() {
					w.sendFields(2, `"actor": "u42", "move": "ready"`)
					time.Sleep(moment)
				}})
				time.Sleep(moment)
				entry := decode[api.Page[ops.LogEntry]](t, w.call("GET subscriptions/rule/log", "")).Items[0]
				assert.Equal(t, c.undelivered, entry.Undelivered)
				assert.Equal(t, c.undelivered, strings.Contains(entry.Changed, "undelivered"), entry.Changed)
				for _, path := range []string{"effects?changes=true&subscription=rule", "effects/" + strings.ReplaceAll(entry.ID, "/", ",")} {
					assert.Equal(t, c.undelivered, strings.Contains(w.call("GET "+path, ""), `"undelivered":true`), path)
				}
			})
		})
	}
}

func TestW39_ASlowClockMakesNoArchivedResultUndelivered(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("archive", archiveDone)
		c.addRule("finish", finishDone)
		early := time.Now().Format(time.RFC3339)
		key := c.addCard(values{Column: listDone})
		w.call("POST card-changes", `{"key": "`+key+`", "version": 2, "delete": true, "at": "`+early+`", "cause": "`+c.effectsOf("archive")[0].Key+`"}`)
		time.Sleep(moment)
		assert.False(t, c.effectsOf("finish")[0].Undelivered)
	})
}

func TestW30_AnOfferedBotCanBlameTheMembersInput(t *testing.T) {
	const problems = "  - {name: problems, on: {kinds: [triggerd.problem_opened]}, bot: app}\n"
	virtual(t, feed+problems, func(t *testing.T, w *world) {
		c := newCustomer(t, w)
		c.addRule("archive", `"title": "Tidy up", `+archiveDone)
		rejection := trigger.LaunchError{Message: "app.internal returned 422", Said: "row 17", Status: http.StatusUnprocessableEntity, Permanent: true, Definite: true}
		blaming := rejection
		blaming.MemberMessage = "the list is <b>locked</b>"
		owners := func() (byMember []bool) {
			for _, trouble := range decode[ops.HealthReport](t, w.call("GET status", "")).Troubles {
				byMember = append(byMember, trouble.ByMember)
			}
			return byMember
		}
		operators := func() []ops.Trouble {
			all := decode[ops.HealthReport](t, w.call("GET /v1/status", "")).Troubles
			return slices.DeleteFunc(all, func(trouble ops.Trouble) bool { return trouble.ByMember })
		}

		w.failAgent(&blaming)
		c.addCard(values{Column: listDone})
		time.Sleep(time.Minute)
		failed := c.effectsOf("archive")[0]
		assert.Equal(t, blaming.MemberMessage, failed.Errors[0].Text())
		path := "effects/" + strings.ReplaceAll(failed.ID, "/", ",")
		for _, page := range []string{path, "subscriptions/archive/log"} {
			shown := c.member.call("GET "+page, "")
			assert.Contains(t, shown, "the list is", page)
			assert.NotRegexp(t, "app.internal|row 17", shown, page)
		}
		assert.Equal(t, []bool{true}, owners())
		assert.Empty(t, operators())
		assert.Contains(t, strings.Join(w.takeInbox(), "\n"), "the trigger “Tidy up” has failed: the list is")

		w.failAgent(&rejection)
		c.member.call("POST "+path+"/replay", "{}")
		time.Sleep(time.Minute)
		assert.Equal(t, "only editors see the details", c.effectsOf("archive")[0].Errors[1].Text())
		assert.Equal(t, []bool{false}, owners())
		assert.Len(t, operators(), 1)
	})
}
