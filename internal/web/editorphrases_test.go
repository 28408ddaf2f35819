package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// press presses the button with a text.
func (e *editorPage) press(text string) *editorPage {
	e.t.Helper()
	for _, button := range e.all("name", "press") {
		if value, _ := attrOf(button, "value"); textOf(button) == text {
			e.preview("press", value)
			return e
		}
	}
	require.Fail(e.t, "no such button", "%s in %s", text, textOf(e.form))
	return e
}

// The templates of 0.6.0 wrote these triggers. They open without code, and a save leaves them as they are.
func TestEditor_KeepsWhatEarlierTemplatesWrote(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	token := s.token(t, trigger.RoleEditor)
	on := func(kinds string) string { return `"on":{"board":"plan","kinds":[` + kinds + `]},` }
	const idle = `"on":{"board":"plan"},"idle":"60d",`
	for i, spec := range []string{
		on(`"card.created","card.labeled"`) + `"if":{"labels_all":["urgent"]},"bot":"channel","args":{"text":"Urgent: ${card.title} ${card.url}"}`,
		`"on":{"board":"plan"},"if":{"labels_all":["approved"]},"do":{"move":"ready"}`,
		on(`"card.created"`) + `"when":"fold(card.title).contains(\"crash\")","do":{"add_labels":["bug"]}`,
		on(`"card.created"`) + `"when":"!has(card.assignees)","do":{"assign":["${[\"eve\", \"o\\\"neil\", \"li\"][card.number % 3]}"]}`,
		on(`"card.created"`) + `"when":"!has(card.assignees)","do":{"assign":["${['ana', 'bo'][card.number % 2]}"]}`,
		`"on":{"board":"plan","to":"review"},"do":{"assign":["eve"],"comment":"Does ${card.name} have tests and docs?"}`,
		on(`"card.commented"`) + `"if":{"labels_all":["needs info"]},"when":"actor.kind == \"human\" && actor.login == card.author","do":{"remove_labels":["needs info"]}`,
		idle + `"if":{"labels_none":["stale","pinned"]},"do":{"add_labels":["stale"],"comment":"Inactive for 60 days. Reply within a week to keep it open."}`,
		on(`"card.commented","card.edited","card.moved"`) + `"if":{"labels_all":["stale"]},"when":"actor.kind == \"human\"","do":{"remove_labels":["stale"]}`,
		idle + `"if":{"labels_all":["stale"],"labels_none":["pinned"]},"do":{"move":"done"}`,
		`"on":{"board":"plan","schedule":"0 9 * * *","zone":"Asia/Tokyo"},"do":{"comment":"This is due tomorrow."},` +
			`"when":"card.due == date(event.at + duration(\"24h\"), \"%F\", \"Asia/Tokyo\")"`,
		`"on":{"board":"plan","schedule":"0 9 * * 1-5","zone":"UTC"},"if":{"columns":["review"]},"digest":true,"bot":"channel"`,
		`"on":{"schedule":"0 9 * * 1","zone":"Asia/Tokyo"},"do":{"create":{"board":"plan","title":"Plan, week ${date(event.at, \"%V\", \"Asia/Tokyo\")}"}}`,
		`"on":{"board":"plan","to":"done"},"bot":"implementer"`,
		`"on":{"kinds":["triggerd.problem_opened","triggerd.problem_cleared"]},"bot":"channel"`,
		`"on":{"kinds":["run.needs_input","effect.held"]},"bot":"channel"`,
	} {
		name := fmt.Sprint("earlier-", i)
		s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(`{"name":%q,%s}`, name, spec), nil)
		was, e := s.savedTrigger(t, name), v.edit(t, name)
		require.NotRegexp(t, `when=|%24%7B`, e.shown().Encode())
		e.preview("here", "America/Lima")
		require.True(t, e.save(), spec)
		require.Equal(t, was, s.savedTrigger(t, name))
	}
}

func TestEditor_RepairsTheMistakesOfAdaptedTemplates(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/subscriptions", `{"name":"adapted","outsiders":"allow","on":{"board":"plan","kinds":["card.created"]},
		"when":"fold(card.title).contains('Invoice')","do":{"assign":["${['ana', 'bo', 'cy'][card.number % 2]}"]}}`, nil)
	require.NotContains(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/triggers/adapted").Body, `name="press"`)
	e := v.edit(t, "adapted")
	require.Contains(t, textOf(e.all("id", "sentence")[0]), "fold(card.title).contains('Invoice') is true")
	e.press("Match “invoice” in any case").press("Choose among all 3")
	require.Equal(t, []string{"invoice", "ana, bo, cy", ""}, []string{e.shown().Get("phrase.0.text"), e.shown().Get("do.turns"), e.shown().Get("when")})
	require.NotContains(t, textOf(e.all("id", "wrong")[0]), "Warning about")
	require.Contains(t, s.savedTrigger(t, "adapted").When, "Invoice", "a button saves nothing")
	require.True(t, e.save())
	require.Equal(t, `fold(card.title).contains("invoice")`, s.savedTrigger(t, "adapted").When)
}

func TestEditor_SaysWhoCanStartATrigger(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/subscriptions", `{"name":"finish","on":{"board":"plan"},"idle":"7d","do":{"move":"done"}}`, nil)
	const named = "Other triggers can start it: finish."
	starters := func(e *editorPage) string {
		return strings.TrimPrefix(textOf(e.all("id", "row-on.actors")[0].FirstChild), "Who can start it ")
	}
	require.Contains(t, v.openTemplate(t, "deploy").page.Body, named)
	e := v.edit(t, "new").set("name", "ship", "event", "enters", "on.to", "done", "bot", "implementer")
	require.Equal(t, "People and other triggers", starters(e))
	require.Contains(t, e.page.Body, named)
	e.send("").shows(t, named)

	e = v.edit(t, "ship").set("people_only", "")
	require.Equal(t, "Only people", starters(e))
	require.NotContains(t, e.page.Body, named)
	require.True(t, e.save())
	require.Equal(t, `actor.kind == "human"`, s.savedTrigger(t, "ship").When)
	require.True(t, v.edit(t, "ship").set("people_only", "").save())
	require.Empty(t, s.savedTrigger(t, "ship").When)

	require.Equal(t, "People and bots", starters(v.edit(t, "new").set("event", "merged")))
	require.Empty(t, v.edit(t, "new").all("name", "people_only"), "a state trigger can't see the actor")
}

func TestEditor_OffersASecondTriggerThatNotifies(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	e := v.edit(t, "new").set("name", "first", "event", "enters", "on.to", "review", "people_only", "", "bot", noBot+"due", "do.due", "3d", "on.zone", "Asia/Tokyo")
	require.Len(t, e.all("name", "next"), 1)
	e.load(e.send("", "next", "notify"))
	require.True(t, e.set("name", "second", "message", "Look at ‹title›").save())
	want := s.savedTrigger(t, "first")
	require.Equal(t, "3d", want.Do.Due)
	want.Do = nil
	want.On.Zone = ""
	want.BotID = "channel"
	want.Args = map[string]string{"text": "Look at ${card.title}"}
	require.Equal(t, want, s.savedTrigger(t, "second"))
}

func TestEditor_CallsOtherTriggersByTheirTitles(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"deploy","title":"Wrap up","on":{"board":"plan","to":"review"},"do":{"move":"done"}}`, nil)
	const startedBy = "Other triggers can start it: “Wrap up”."
	v.openTemplate(t, "deploy").page.shows(t, startedBy, "see Wrap up")
	v.get(t, "/w/acme/triggers/new?copy=deploy").shows(t, "A copy of Wrap up")
	v.get(t, "/w/acme/triggers/new?notify=deploy").shows(t, "the conditions of Wrap up")
	require.Contains(t, v.get(t, "/w/acme/triggers/new?notify=deploy").Body, `value="Wrap up (notification)"`)

	e := v.edit(t, "new").set("name", "ship", "title", "Ship it", "event", "enters", "on.to", "done", "bot", "implementer")
	e.page.shows(t, startedBy)
	e.send("").shows(t, startedBy)
	v.edit(t, "deploy").page.shows(t, "Can fire: “Ship it”")
}

func TestEditor_SchedulesTheNotificationWithTheAction(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	token := s.token(t, trigger.RoleEditor)
	for i, schedule := range []string{"0 9 * * 1-5", "5 * * * *", "0 9,17 * * *"} {
		name := fmt.Sprint("sweep-", i)
		const spec = `{"name":%q,"on":{"board":"plan","schedule":%q},"if":{"columns":["review"]},"do":{"move":"done"}}`
		s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(spec, name, schedule), nil)
		e := v.edit(t, name)
		e.load(v.get(t, "/w/acme/triggers/new?notify="+name))
		require.True(t, e.set("name", name+"-slack").save())
		require.Equal(t, schedule, s.savedTrigger(t, name+"-slack").On.Schedule)
	}
}

func TestAMissedPhraseIsSaidInItsWords(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	s.run(t)
	require.True(t, v.openTemplate(t, "crashes").save())
	v.post(t, "/w/acme/boards/plan/new-card", "title", "Invoice", "column", "ready")
	v.until(t, "/w/acme/cards/plan-1", "it fires when the card is created, provided that its title contains “crash”")
	v.until(t, withForecast("/w/acme/triggers/crashes"), "The trigger fires only if its title contains “crash”")
}

func TestEditor_SaysHowTurnsAreChosen(t *testing.T) {
	t.Parallel()
	_, v := editorSite(t, 1)
	const note = "The card’s number decides who gets it."
	e := v.edit(t, "new").set("bot", noBot+"turns")
	e.page.shows(t, note)
	require.NotContains(t, e.set("bot", "implementer").page.Body, note)
}

func TestTemplatesAskForTheirValues(t *testing.T) {
	t.Parallel()
	_, v := editorSite(t, 1)
	e := v.openTemplate(t, "crashes")
	require.Equal(t, "board=plan&label=bug&words=crash", e.shown().Encode())
	require.False(t, e.set("words", " ").save())
	require.True(t, e.set("words", "Invoice, refund", "label", "billing").save())
	v.get(t, "/w/acme/triggers").shows(t, "its title contains “Invoice” or “refund”, add the label billing")

	e = v.openTemplate(t, "due-tomorrow").set("ahead", "soon", "time", "25")
	e.page.shows(t, "must be a whole number of days", "must be a time")
	require.False(t, e.save())
	require.True(t, e.set("ahead", "3", "time", "5pm", "days", "month", "month_day", "L", "zone", "Asia/Tokyo").save())
	v.get(t, "/w/acme/triggers").shows(t, "On the last day of each month at 17:00 in Tokyo", "if it is due in exactly 3 days, comment “This is due in 3 days.”")
}
