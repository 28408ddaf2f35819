package web

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// automating is a member who builds triggers in the editor, for the cards of an application.
type automating struct {
	*hexSite
	customer *visitor
}

func newAutomating(t *testing.T) *automating {
	t.Helper()
	s := &automating{hexSite: newHexSite(t)}
	s.website.Columns = []tracker.Column{
		{ID: hexed("$todo"), Name: "To do"}, {ID: hexed("$work"), Name: "Doing"}, {ID: hexed("$look"), Name: "Review"}, {ID: hexed("$done"), Name: "Done", Terminal: true},
	}
	s.website.Labels = []tracker.BoardLabel{
		{ID: hexed("$bug"), Name: "Bug"},
		{ID: hexed("$hot"), Name: "Urgent"},
		{ID: hexed("$late"), Name: "Late"},
		{ID: hexed("$high"), Name: "High", Group: "Priority"},
		{ID: hexed("$tick"), Name: "Completed", Group: "State", Terminal: true},
	}
	s.declare()
	s.post(s.editor, "/bots", `{"name":"archive","title":"Archive the card","url":"https://app.example/archive","for_members":true}`)
	s.post(s.editor, "/bots", `{"name":"create","title":"Create a card","url":"https://app.example/create","for_members":true,"inputs":[
		{"name":"title","title":"Title"},{"name":"column","title":"List","type":"column"}]}`)
	s.customer = s.as(t, trigger.RoleMember)
	return s
}

// fill enters pairs of names and values into a new trigger. The name add stands for the menus "and…".
func (s *automating) fill(pairs ...string) *editorPage {
	s.t.Helper()
	e := s.customer.edit(s.t, hexed("new?board=$site"))
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i] != "add" {
			e.set(pairs[i], hexed(pairs[i+1]))
			continue
		}
		require.NotEmpty(s.t, e.all("value", pairs[i+1]), "no menu offers %s after %q", pairs[i+1], e.did)
		e.preview("add", pairs[i+1])
	}
	assert.NotContains(s.t, textOf(e.form), "Warning about")
	return e
}

// build saves such a trigger under the name m-rule, and checks that it opens as it was built.
func (s *automating) build(pairs ...string) {
	s.t.Helper()
	e := s.fill(pairs...).set("name", "rule")
	require.True(s.t, e.save(), textOf(e.form))
	saved := s.savedTrigger(s.t, "m-rule")
	again := s.customer.edit(s.t, "m-rule")
	assert.NotRegexp(s.t, `65f1|\$\{[a-z]|only be edited in YAML`, again.read())
	require.True(s.t, again.save(), textOf(again.form))
	require.Equal(s.t, saved, s.savedTrigger(s.t, "m-rule"))
	s.settle()
}

// create sends a new card of the website, with further fields.
func (s *automating) create(key, column string, fields ...string) {
	s.t.Helper()
	s.change(key, `"create":{`+strings.Join(append([]string{`"board":"$site","column":"` + column + `","title":"Card ` + key + `"`}, fields...), ",")+`}`)
}

func (s *automating) card(key string) *tracker.Card {
	s.t.Helper()
	cards, err := s.Mem.CardsGet(s.t.Context(), "acme", []string{tracker.KeyedCardID(key)})
	require.NoError(s.t, err)
	require.Len(s.t, cards, 1)
	return cards[0]
}

func (s *automating) requireLabels(key, want string) {
	s.t.Helper()
	require.ElementsMatch(s.t, strings.Fields(hexed(want)), s.card(key).Labels, key)
}

func (s *automating) comments(key string) (texts []string) {
	s.t.Helper()
	comments, err := s.Mem.CardComments(s.t.Context(), "acme", tracker.KeyedCardID(key))
	require.NoError(s.t, err)
	for i := range comments {
		texts = append(texts, comments[i].Body)
	}
	return texts
}

func (s *automating) runNow() { s.post(s.member, "/subscriptions/m-rule/run", `{}`) }

func dueIn(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }

func dueField(days int) string { return `"due":"` + dueIn(days) + `"` }

// commonAutomations are what users of other boards commonly set up. Each also has a card that must stay as it is.
var commonAutomations = map[string]func(t *testing.T, s *automating){
	"reopen on a comment": func(t *testing.T, s *automating) {
		s.post(s.editor, "/subscriptions", `{"name":"thanks","on":{"board":"$site","to":"$done"},"do":{"comment":"Thanks"}}`)
		s.build("event", "commented", "if.columns", "$done", "bot", "-move", "do.move", "$todo")
		s.create("a", "$done")
		require.Equal(t, []string{"Thanks"}, s.comments("a"))
		require.Equal(t, hexed("$done"), s.card("a").ColumnID, "another trigger is not someone")
		s.change("a", `"comment":"It is back"`)
		require.Equal(t, hexed("$todo"), s.card("a").ColumnID)
	},
	"label by a word": func(_ *testing.T, s *automating) {
		s.build("event", "created", "add", "phrase.title", "phrase.0.text", "crash", "bot", "-add_labels", "do.add_labels", "Bug")
		s.create("Crash", "$todo")
		s.create("b", "$todo")
		s.requireLabels("Crash", "$bug")
		s.requireLabels("b", "")
	},
	"unassign on leaving a list": func(t *testing.T, s *automating) {
		s.build("event", "moves", "on.from", "$work", "bot", "-unassign", "do.unassign", "‹all assignees›")
		s.create("a", "$todo", `"assignees":["$mona","$left"]`)
		s.change("a", `"move":"$work"`)
		require.Len(t, s.card("a").Assignees, 2)
		s.change("a", `"move":"$look"`)
		require.Empty(t, s.card("a").Assignees)
	},
	"assign the creator": func(t *testing.T, s *automating) {
		s.build("event", "created", "bot", "-assign", "do.assign", "‹author›")
		s.create("a", "$todo")
		require.Equal(t, []string{hexed("$mona")}, s.card("a").Assignees)
	},
	"clear the date with a label": func(t *testing.T, s *automating) {
		s.build("event", "labeled", "if.labels_all", "Late", "bot", "-due", "do.due", "none")
		s.create("a", "$todo", dueField(1))
		s.change("a", `"add_labels":["$bug"]`)
		require.Equal(t, dueIn(1), s.card("a").Due)
		s.change("a", `"add_labels":["$late"]`)
		require.Empty(t, s.card("a").Due)
	},
	"mark a move back": func(_ *testing.T, s *automating) {
		s.build("event", "moves", "on.from", "$look", "on.to", "$work", "bot", "-add_labels", "do.add_labels", "Bug")
		s.create("a", "$work")
		s.change("a", `"move":"$look"`)
		s.requireLabels("a", "")
		s.change("a", `"move":"$work"`)
		s.requireLabels("a", "$bug")
	},
	"list overdue cards": func(t *testing.T, s *automating) {
		s.build("event", "overdue", "bot", "chat", "digest", "on")
		s.create("late", "$todo", dueField(-1))
		s.create("early", "$todo", dueField(1))
		s.runNow()
		digests := s.slack()
		require.Len(t, digests, 1)
		require.Contains(t, digests[0], "Card late")
		require.NotContains(t, digests[0], "Card early")
	},
	"a follow-up card": func(t *testing.T, s *automating) {
		s.build("event", "enters", "on.to", "$done", "bot", "create", "input.title", "Announce ‹title›", "input.column", "$todo")
		s.create("a", "$todo")
		s.change("a", `"move":"$done"`)
		requests := s.take("create")
		require.Len(t, requests, 1)
		require.Equal(t, map[string]string{"title": "Announce Card a", "column": hexed("$todo")}, requests[0].Args)
	},
	"announce an assignment": func(t *testing.T, s *automating) {
		s.build("event", "assigned", "bot", "chat", "message", "‹who did it› gave ‹title› to ‹assignees›")
		s.create("a", "$todo")
		s.change("a", `"assign":["$left"]`)
		s.change("b", `"create":{"board":"$other","column":"$inbox"}`)
		s.change("b", `"assign":["$left"]`)
		require.Equal(t, []string{"Mona Lisa gave Card a to Lee"}, s.slack())
	},
	"archive weekly": func(t *testing.T, s *automating) {
		s.build("event", "sweep", "days", "5", "if.columns", "$done", "bot", "archive")
		require.Equal(t, "0 9 * * 5", s.savedTrigger(t, "m-rule").On.Schedule)
		s.create("a", "$todo")
		s.create("b", "$done")
		s.runNow()
		requests := s.take("archive")
		require.Len(t, requests, 1)
		require.Equal(t, "b", requests[0].Card.Key)
	},
	"spread the cards": func(t *testing.T, s *automating) {
		s.build("event", "created", "bot", "-turns", "do.turns", "Mona Lisa, Lee")
		shares := make(map[string]int)
		for _, key := range strings.Fields("a b c d") {
			s.create(key, "$todo")
			shares[strings.Join(s.card(key).Assignees, " ")]++
		}
		require.Equal(t, map[string]int{hexed("$mona"): 2, hexed("$left"): 2}, shares)
	},
	"urgent sets a date and tells Slack": func(t *testing.T, s *automating) {
		e := s.fill("event", "labeled", "if.labels_all", "Urgent", "bot", "-due", "do.due", "2d")
		e.load(e.send("", "next", "notify"))
		require.True(t, e.save(), textOf(e.form))
		s.create("a", "$todo")
		s.change("a", `"add_labels":["$hot"]`)
		require.Equal(t, dueIn(2), s.card("a").Due)
		require.Len(t, s.slack(), 1)
	},
	"label when overdue": func(_ *testing.T, s *automating) {
		s.build("event", "overdue", "bot", "-add_labels", "do.add_labels", "Late")
		s.create("late", "$todo", dueField(-1))
		s.create("today", "$todo", dueField(0))
		s.create("completed", "$todo", dueField(-1), `"labels":["$tick"]`)
		s.create("finished", "$done", dueField(-1))
		s.runNow()
		for key, want := range map[string]string{"late": "$late", "today": "", "completed": "$tick", "finished": ""} {
			s.requireLabels(key, want)
		}
	},
	"ask for a description": func(t *testing.T, s *automating) {
		s.build("event", "undescribed", "bot", "-comment", "do.comment", "Please describe it")
		s.create("a", "$todo")
		s.create("b", "$todo", `"body":"Steps"`)
		require.Equal(t, []string{"Please describe it"}, s.comments("a"))
		require.Empty(t, s.comments("b"))
	},
	"remove all labels": func(t *testing.T, s *automating) {
		s.build("event", "enters", "on.to", "$done", "bot", "-clear_labels")
		s.customer.get(t, "/w/acme/triggers").shows(t, "remove all labels")
		typed := s.fill("event", "enters", "on.to", "$look", "bot", "-remove_labels", "do.remove_labels", "‹all labels›")
		require.True(t, typed.save(), textOf(typed.form))
		for key, column := range map[string]string{"a": "$done", "b": "$look"} {
			s.create(key, "$todo", `"labels":["$bug","$high","$hot","$tick"]`)
			s.change(key, `"move":"`+column+`"`)
			s.requireLabels(key, "$high $tick")
		}
	},
	"remind the creator by name": func(t *testing.T, s *automating) {
		require.NotEmpty(t, s.fill("bot", "-comment").all("data-placeholder", "‹author’s name›"), "the menu of variables")
		s.build("event", "idle", "idle", "90 seconds", "bot", "-comment", "do.comment", "@‹author›, any news?")
		s.create("a", "$todo")
		require.Empty(t, s.comments("a"))
		time.Sleep(90 * time.Second)
		s.settle()
		require.Equal(t, []string{"@Mona Lisa, any news?"}, s.comments("a"))
	},
	"postpone a date": func(t *testing.T, s *automating) {
		s.build("event", "enters", "on.to", "$done", "bot", "-postpone", "do.postpone", "1 week", "add", "do.move", "do.move", "$todo")
		s.customer.get(t, "/w/acme/triggers").shows(t, "postpone the due date by 7 days")
		s.create("a", "$done", `"due":"2027-03-27"`)
		s.create("b", "$done")
		require.Equal(t, "2027-04-03", s.card("a").Due)
		require.Empty(t, s.card("b").Due)
		require.Equal(t, hexed("$todo"), s.card("b").ColumnID)
	},
	"react to a changed date": func(t *testing.T, s *automating) {
		s.build("event", "due-changed", "bot", "-comment", "do.comment", "Due: ‹due date›")
		s.customer.get(t, "/w/acme/triggers").shows(t, "its due date changes")
		s.create("a", "$todo", dueField(1))
		s.change("a", `"title":"Other"`)
		s.change("a", dueField(2))
		s.change("a", dueField(3)+`,"move":"$work"`)
		s.change("a", `"remove_due":true`)
		require.Equal(t, []string{"Due: " + dueIn(2), "Due: " + dueIn(3), "Due:"}, s.comments("a"))
	},
}

func TestEditor_BuildsCommonAutomations(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, test := range commonAutomations {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { test(t, newAutomating(t)) })
		})
	}
}

func TestEditor_RejectsADueDateThatTheAPIWarnsOf(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	e := s.customer.edit(t, "new").set("event", "created", "bot", "-due")
	assert.Empty(t, e.all("aria-label", "Insert a variable into Due date"))
	for typed, source := range map[string]string{"‹due date› + 7d": "${card.due} + 7d", "‹title›": "${card.title}"} {
		require.False(t, e.set("do.due", typed).save())
		e.page.shows(t, "can never be a date")
		got := s.Send(t, s.token, http.MethodPost, "/v1/tenants/acme/subscriptions/dry-run", "", `{"name":"due","on":{"kinds":["card.created"]},"do":{"due":"`+source+`"}}`)
		require.Equal(t, http.StatusOK, got.Status, got.Body)
		assert.Contains(t, got.Body, "can never be a date")
	}
	require.False(t, e.set("do.due", "", "bot", "-postpone", "do.postpone", "a month").save())
	e.page.shows(t, "whole days or weeks")
}

func TestEditor_KnowsThatDeclaredLabelsAreNoTexts(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	e := s.customer.edit(t, "new").set("event", "created", "bot", "-add_labels", "do.add_labels", "‹month›")
	e.page.shows(t, "skips a label that is made from a date or a text")
	assert.NotContains(t, e.set("do.add_labels", "Bu").read(), "There is no label", "a name that is being typed")
	assert.Empty(t, e.all("value", "phrase.label-prefix"))
	const prefix = `card.labels.exists(l, fold(l.trim()).startsWith(\"des\"))`
	got := s.Send(t, s.token, http.MethodPost, "/v1/tenants/acme/subscriptions", "", `{"name":"design","when":"`+prefix+`","do":{"comment":"x"}}`)
	assert.Contains(t, got.Body, "not with its name")
}

// engineWords are those that no member reads.
const engineWords = `(?i)\b(launch\w*|bots?|held|release\w*|unconfirmed|sweep\w*|blockers?|endpoints?|tenants?|actors?|CEL)\b|\bm-\w`

func TestEditor_HasNoWordsOfTheEngineForAMember(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, v := range map[string]*visitor{"an application": newProductSite(t, 0).customer, "a tracker": setup(t).as(t, trigger.RoleMember)} {
		e := v.edit(t, "new")
		assert.Empty(t, e.all("name", "name"))
		assert.Contains(t, []string{"on.board", "event"}, e.questions()[0], "the sentence comes first")
		for _, action := range []string{"-comment", "+call"} {
			e.set("event", "created", "bot", action)
			for _, event := range choices(e.all("name", "event")[0]) {
				assert.NotRegexp(t, engineWords, e.set("event", event).read(), "%s: %s %s", name, event, action)
			}
		}
	}
}

func TestTemplates_KeepTheirPlaces(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	e := &editorPage{t: t, v: s.customer}
	for _, name := range []string{"take-turns", "urgent", "deploy", "review"} {
		e.load(s.customer.get(t, "/w/acme/templates/"+name+"?board="+siteBoard))
		assert.NotRegexp(t, engineWords+"|unknown|deleted|webhook webhook", e.read(), name)
	}
	assert.NotContains(t, e.set("person", "M").read(), "There is no person")
	e.set("person", "Mona (…00e1)", "column", siteDone, "board", siteOther)
	assert.Empty(t, e.shown().Get("column"), "Support has no Done")
	require.False(t, e.save())

	e.set("board", siteBoard, "column", siteDone)
	s.website.Columns = s.website.Columns[:1]
	s.declare(t, &s.website)
	require.False(t, e.save(), "the column was deleted meanwhile")
}
