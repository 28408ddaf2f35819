package application

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/message"
)

// commonRule is an automation that other board products offer, or that their users have asked for.
type commonRule struct {
	name string
	// trigger has the trigger's fields. It names columns, people and labels as a customer does.
	trigger string
	// play checks the rule's result outside triggerd, and a case in which the rule does nothing.
	play func(t *testing.T, c *customer)
}

// everyMorning is the schedule that customer.awaitMorning waits for.
const everyMorning = `"schedule": "10 9 * * *", "zone": "Asia/Tokyo"`

// The count is that of docs/reference/limits.md.
func TestCommonRulesOfBoardProducts(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	all := slices.Concat(rulesOnMoves(), rulesThatMove(), rulesOnTime(), rulesThatLaunch())
	require.Len(t, all, 19)
	for _, rule := range all {
		t.Run(rule.name, func(t *testing.T) {
			virtual(t, compactFeed, func(t *testing.T, w *world) {
				c := newCustomer(t, w)
				c.saveRule(rule.trigger)
				rule.play(t, c)
				assert.Empty(t, w.app.refusals)
				w.checkCopies(w.app)
			})
		})
	}
}

// onMove plays a rule for a column. Ravi moves one card into that column, and another card elsewhere.
func onMove(before, want values) func(*testing.T, *customer) {
	return func(_ *testing.T, c *customer) {
		key := c.addCard(before)
		c.commit(userRavi, change{Key: key, Move: want.Column})
		c.expect(key, want)

		elsewhere := before
		elsewhere.Column = listDoing
		if want.Column == listDoing {
			elsewhere.Column = listReview
		}
		other := c.addCard(before)
		c.commit(userRavi, change{Key: other, Move: elsewhere.Column})
		c.expect(other, elsewhere)
	}
}

func rulesOnMoves() []commonRule {
	inToDo := values{Column: listToDo}
	assigned := values{Column: listToDo, Assignees: []string{userMona, userRavi}}
	return []commonRule{
		{
			"assign the mover",
			`"on": {"board": BOARD, "to": "Doing"}, "do": {"assign": ["${actor.login}"]}`,
			onMove(inToDo, values{Column: listDoing, Assignees: []string{userRavi}}),
		},
		{
			"due in a week", // in New York, it is still December 31
			`"on": {"board": BOARD, "to": "Doing", "zone": "America/New_York"}, "do": {"due": "7d"}`,
			onMove(inToDo, values{Column: listDoing, Due: "2000-01-07"}),
		},
		{
			"label on a move",
			`"on": {"board": BOARD, "to": "Review"}, "do": {"add_labels": ["Needs a check"]}`,
			onMove(inToDo, values{Column: listReview, Labels: []string{labelCheck}}),
		},
		{
			"unassign at Done",
			`"on": {"board": BOARD, "to": "Done"}, "do": {"unassign": ["${card.assignees}"]}`,
			onMove(assigned, values{Column: listDone}),
		},
		{
			"hand over to a named person",
			`"on": {"board": BOARD, "to": "Review"}, "do": {"unassign": ["${card.assignees}"], "assign": ["Zoe Park"]}`,
			func(t *testing.T, c *customer) {
				t.Helper()
				handedOver := values{Column: listReview, Assignees: []string{userZoe}}
				onMove(assigned, handedOver)(t, c)
				onMove(values{Column: listToDo, Assignees: []string{userMona, userZoe}}, handedOver)(t, c)
				c.member.rejects("POST subscriptions", `{"name": "typo", "on": {"board": "`+website+`", "to": "Review"}, "do": {"assign": ["Zoe Prak"]}}`, "do.assign[0]")
			},
		},
		{
			"mark complete",
			`"on": {"board": BOARD, "to": "Done"}, "do": {"add_labels": ["Completed"]}`,
			onMove(inToDo, values{Column: listDone, Labels: []string{labelCompleted}}),
		},
		{
			"route by category",
			`"on": {"board": BOARD}, "if": {"labels_all": ["Design"]}, "do": {"assign": ["Zoe Park"]}`,
			func(_ *testing.T, c *customer) {
				backend := values{Column: listToDo, Labels: []string{labelBackend}}
				routed := values{Column: listToDo, Labels: []string{labelDesign}, Assignees: []string{userZoe}}
				key := c.addCard(backend)
				c.expect(key, backend)
				c.commit(userRavi, change{Key: key, AddLabels: []string{labelDesign}})
				c.expect(key, routed)
				c.expect(c.addCard(values{Column: listToDo, Labels: []string{labelDesign}}), routed)
			},
		},
	}
}

// movesOn plays a rule that moves a card after one of Ravi's changes, and not after a similar one.
func movesOn(ignored, firing change, column string) func(*testing.T, *customer) {
	return func(t *testing.T, c *customer) {
		t.Helper()
		key := c.addCard(values{Column: listToDo})
		ignored.Key = key
		c.commit(userRavi, ignored)
		assert.Equal(t, listToDo, c.app.card(key).Column)
		firing.Key = key
		c.commit(userRavi, firing)
		assert.Equal(t, column, c.app.card(key).Column)
	}
}

func rulesThatMove() []commonRule {
	adding := func(label string) change { return change{AddLabels: []string{label}} }
	return []commonRule{
		{
			"move on a label",
			`"on": {"board": BOARD}, "if": {"labels_all": ["Approved"]}, "when": "!card.finished", "do": {"move": "Doing"}`,
			movesOn(adding(labelCheck), adding(labelApproved), listDoing),
		},
		{
			"move on assignment",
			`"on": {"board": BOARD, "kinds": ["card.assigned"]}, "if": {"columns": ["To do"]}, "do": {"move": "Doing"}`,
			movesOn(adding(labelCheck), change{Assign: []string{userZoe}}, listDoing),
		},
		{
			"move on a comment",
			`"on": {"board": BOARD, "kinds": ["card.commented"]}, "when": "actor.kind == 'human' && !card.finished && fold(event.comment.text).contains('ready')",
			"do": {"move": "Review"}`,
			movesOn(change{Comment: "Still working on it."}, change{Comment: "Ready for a look."}, listReview),
		},
		{
			"move when complete",
			`"on": {"board": BOARD}, "if": {"labels_all": ["Completed"]}, "do": {"move": "Done"}`,
			movesOn(adding(labelApproved), adding(labelCompleted), listDone),
		},
	}
}

func rulesOnTime() []commonRule {
	const today = `date(event.at, '%F', 'Asia/Tokyo')`
	const inTwoDays = `date(event.at + duration('48h'), '%F', 'Asia/Tokyo')`
	return []commonRule{
		{
			"label when due soon",
			`"on": {"board": BOARD, ` + everyMorning + `}, "when": "card.due >= ` + today + ` && card.due <= ` + inTwoDays + `", "do": {"add_labels": ["Due soon"]}`,
			func(_ *testing.T, c *customer) {
				soon := c.addCard(values{Column: listToDo, Due: "2000-01-03"})
				later := c.addCard(values{Column: listToDo, Due: "2000-01-04"})
				never := c.addCard(values{Column: listToDo})
				c.awaitMorning()
				c.expect(soon, values{Column: listToDo, Due: "2000-01-03", Labels: []string{labelDueSoon}})
				c.expect(later, values{Column: listToDo, Due: "2000-01-04"})
				c.expect(never, values{Column: listToDo})
			},
		},
		{
			"close when idle",
			`"on": {"board": BOARD, "to": "Review"}, "idle": "1h", "do": {"move": "Done"}`,
			func(_ *testing.T, c *customer) {
				idle := c.addCard(values{Column: listReview})
				active := c.addCard(values{Column: listReview})
				c.after(35 * time.Minute)
				c.expect(idle, values{Column: listReview})
				c.commit(userRavi, change{Key: active, Comment: "Still looking."})
				c.after(35 * time.Minute)
				c.expect(idle, values{Column: listDone})
				c.expect(active, values{Column: listReview})
			},
		},
		{
			"daily reset",
			`"on": {"board": BOARD, ` + everyMorning + `}, "if": {"columns": ["Done"], "labels_all": ["Daily"]}, "do": {"move": "To do", "remove_labels": ["Completed"]}`,
			func(_ *testing.T, c *customer) {
				finished := values{Column: listDone, Labels: []string{labelCompleted}}
				daily := c.addCard(values{Column: listDone, Labels: []string{labelDaily, labelCompleted}})
				once := c.addCard(finished)
				c.awaitMorning()
				c.expect(daily, values{Column: listToDo, Labels: []string{labelDaily}})
				c.expect(once, finished)
			},
		},
		{
			"remind overdue assignees",
			`"on": {"board": BOARD, ` + everyMorning + `}, "when": "!card.finished && has(card.due) && card.due < ` + today + `",
			"do": {"comment": "@${card.assignees} ${card.display_name} is overdue."}`,
			func(t *testing.T, c *customer) {
				t.Helper()
				c.addCard(values{Column: listDoing, Due: "1999-12-31", Assignees: []string{userRavi, userZoe}})
				c.addCard(values{Column: listDoing, Due: "2000-01-01", Assignees: []string{userMona}})
				c.addCard(values{Column: listDone, Due: "1999-12-31", Assignees: []string{userMona}})
				fed := c.awaitMorning()
				assert.Equal(t, []string{"@Ravi Rao @Zoe Park NW-1 is overdue."}, slices.Collect(maps.Values(c.app.comments)))
				require.Len(t, fed, 1)
				assert.Equal(t, []string{userRavi, userZoe}, decode[feedLaunch](t, fed[0]).Comment.Mentions)
			},
		},
	}
}

func rulesThatLaunch() []commonRule {
	return []commonRule{
		{
			"webhook",
			`"on": {"board": BOARD, "to": "Done"}, "bot": "webhook"`,
			func(t *testing.T, c *customer) {
				t.Helper()
				key := c.addCard(values{Column: listToDo, Assignees: []string{userZoe}})
				c.commit(userRavi, change{Key: key, Move: listReview})
				c.commit(userRavi, change{Key: key, Move: listDone})
				launches := c.takeLaunches("webhook")
				require.Len(t, launches, 1)
				assert.Equal(t, key, launches[0].Card.Key)
				assert.Equal(t, listDone, launches[0].Event.After.ColumnID)
				assert.Equal(t, []string{userZoe}, launches[0].Event.After.Assignees)
			},
		},
		{
			"message with a link",
			`"on": {"board": BOARD, "to": "Review"}, "bot": "slack"`,
			func(t *testing.T, c *customer) {
				t.Helper()
				key := c.addCard(values{Column: listToDo})
				c.commit(userMona, change{Key: key, Move: listDoing})
				c.commit(userRavi, change{Key: key, Move: listReview})
				launches := c.takeLaunches("slack")
				require.Len(t, launches, 1)
				assert.Equal(t, "<https://app.example/cards/"+key+"|NW-1 Fix the login> moved from Doing to Review (Ravi Rao)", message.Slack(&launches[0]))
			},
		},
		{
			"recurring card",
			`"on": {"schedule": "10 9 * * sat", "zone": "Asia/Tokyo"}, "bot": "create-card",
			"args": {"title": "Report of ${date(event.at, '%F', 'Asia/Tokyo')}", "board": "Website", "column": "To do"}`,
			func(t *testing.T, c *customer) {
				t.Helper()
				c.awaitMorning()
				launches := c.takeLaunches("create-card")
				require.Len(t, launches, 1)
				args := launches[0].Args
				assert.Equal(t, map[string]string{"title": "Report of 2000-01-01", "board": website, "column": listToDo}, args)
				c.commit("", change{Key: "report", Create: &wholeCard{Board: args["board"], Title: args["title"], values: values{Column: args["column"]}}})
				assert.Empty(t, c.takeLaunches("create-card"))

				const local = `{"name": "local", "on": {` + everyMorning + `}, "do": {"create": {"board": "` + website + `", "title": "Report"}}}`
				c.member.rejects("POST subscriptions", local, "do.create.board")
			},
		},
		{
			"archive",
			`"on": {"board": BOARD, "to": "Done"}, "for": "10m", "bot": "archive-card"`,
			func(t *testing.T, c *customer) {
				t.Helper()
				key := c.addCard(values{Column: listDone})
				reopened := c.addCard(values{Column: listDone})
				c.after(6 * time.Minute)
				assert.Empty(t, c.takeLaunches("archive-card"))
				c.commit(userRavi, change{Key: reopened, Move: listDoing})
				c.after(6 * time.Minute)
				launches := c.takeLaunches("archive-card")
				require.Len(t, launches, 1)
				require.Equal(t, key, launches[0].Card.Key)
				c.commit("", change{Key: key, Delete: true})
				assert.Empty(t, c.takeLaunches("archive-card"))
			},
		},
	}
}
