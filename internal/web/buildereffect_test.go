package web

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ordinaryTriggers have the fields of rules without an agent, with their sentences.
var ordinaryTriggers = []struct{ spec, sentence string }{
	{
		`"on":{"board":"plan"},"if":{"labels_none":["stale"]},"idle":"60d","do":{"add_labels":["stale"],"comment":"Hello?"}`,
		"When a card on plan without stale has had no activity for 60 days, add the label stale and comment “Hello?”",
	},
	{`"on":{"board":"plan","to":"review"},"idle":"1d","bot":"coder"`, "When a card in Review on plan has had no activity for 1 day, launch coder"},
	{
		`"on":{"board":"plan","schedule":"0 9 * * mon#1","zone":"Asia/Tokyo"},"if":{"labels_all":["go"]},"consume":["go"],"idle":"5d","bot":"coder","overlap":"queue"`,
		"in Tokyo, for each card on plan with go whose last activity was at least 5 days ago, launch coder and consume the label",
	},
	{
		`"on":{"board":"plan","schedule":"0 9 * * 1-5","to":"review"},"digest":true,"bot":"channel","args":{"text":"Waiting:","a":"b"}`,
		"Every weekday at 09:00 UTC, send channel a digest of the cards in Review on plan",
	},
	{
		`"on":{"kinds":["card.created"]},"do":{"due":"3d","assign":["${['ana', 'bo'][card.number % 2]}"]}`,
		"When a card is created, assign ana or bo and set the due date 3d ahead",
	},
	{`"on":{"kinds":["pull_request.linked"],"zone":"Asia/Tokyo"},"do":{"due":"none","create":{"board":"plan","title":"T","assignees":["${card.assignees}"]}}`, "remove the due date, create the card"},
	{`"on":{"kinds":["card.labeled"]},"if":{"labels_all":["old"]},"consume":["old"],"bot":"channel","max_per_card":5`, "When old is added to a card, notify channel on Slack and consume"},
	{`"on":{"kinds":["card.labeled","card.created"]},"if":{"labels_any":["a","b"]},"bot":"channel","args":{"text":""}`, "When a or b is added to a card, notify"},
	{`"on":{"kinds":["triggerd.problem_opened","triggerd.problem_cleared"]},"when":"event.problem.count > 1","bot":"channel"`, "When a problem opens or clears, and"},
}

// An edit of one field changes no other, also after a look through the menus from another time zone.
func TestEditor_KeepsTheFieldsOfOrdinaryRules(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 2)
	token := s.token(t, trigger.RoleEditor)
	for i, c := range ordinaryTriggers {
		name := fmt.Sprint("rule-", i)
		s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(`{"name":%q,%s}`, name, c.spec), nil)
		v.get(t, "/w/acme/triggers?text="+name).shows(t, c.sentence)
		want, e := s.savedTrigger(t, name), v.edit(t, name)
		require.NotContains(t, e.page.Body, "can only be edited in YAML", c.spec)
		opened := e.shown()
		e.preview("here", "America/Lima")
		e.set("bot", "implementer", "event", "commented", "event", opened.Get("event"), "bot", opened.Get("bot"), "approve", "")
		require.True(t, e.save(), c.spec)
		want.Approve = true
		require.Equal(t, want, s.savedTrigger(t, name))
	}
}

func TestEditor_DefaultsFollowWhatTheTriggerDoes(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	labeled := []string{"event", eventLabeled, "if.labels_all", "urgent"}
	for name, c := range map[string]struct {
		when, does []string
		outsiders  trigger.Outsiders
	}{
		"action":  {labeled, []string{"bot", "coder", "spend", "*", "bot", noBot + "assign", "do.assign", "ana"}, trigger.OutsidersAllow},
		"message": {labeled, []string{"bot", "channel", "message", "Look"}, trigger.OutsidersAllow},
		"agent":   {labeled, []string{"bot", "coder"}, trigger.OutsidersHold},
		"service": {labeled, []string{"bot", "implementer"}, trigger.OutsidersHold},
		"command": {[]string{"event", eventCommand}, []string{"bot", noBot + "move", "do.move", "done"}, trigger.OutsidersIgnore},
		"quote":   {[]string{"event", "commented"}, []string{"bot", noBot + "add_labels", "do.add_labels", "${event.comment.text}"}, trigger.OutsidersIgnore},
		"idle":    {[]string{"event", eventIdle, "idle", "30 days"}, []string{"bot", noBot + "comment", "do.comment", "Well?"}, trigger.OutsidersAllow},
		"sweep":   {[]string{"event", eventSweep}, []string{"bot", "coder"}, trigger.OutsidersHold},
	} {
		e := v.edit(t, "new").set(slices.Concat([]string{"name", name}, c.when, c.does)...)
		costly := c.outsiders == trigger.OutsidersHold
		require.Equal(t, slices.Contains(c.does, "coder") && costly, len(e.all("id", "card-limit")) > 0, name)
		require.Equal(t, costly && name != "sweep", len(e.all("name", "spend")) > 0, name)
		require.True(t, e.save(), name)
		saved := s.savedTrigger(t, name)
		require.Empty(t, saved.Outsiders, name)
		require.Equal(t, c.outsiders, saved.OutsidersPolicy(map[string]trigger.BotKind{"message": trigger.BotSlack}[name]), name)
		require.Empty(t, saved.Consume, name)
	}
	message := s.savedTrigger(t, "message")
	require.Equal(t, map[string]string{"text": "Look"}, message.Args)
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindLabeled}, message.On.Kinds)
	require.NotContains(t, v.edit(t, "message").set("if.labels_all", "").yaml(), "card.created", "not every new card has a label")
}

func TestEditor_AnActionHasOnlyTheStepsShown(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	e := v.edit(t, "new").set("name", "steps", "event", "created", "bot", noBot+"move", "do.move", "done", "bot", noBot+"comment", "do.comment", "Hi")
	e.preview("add", "do.assign")
	require.True(t, e.set("do.assign", `${["a}", 'b'][card.number % 2]}, mona`).save())
	require.Equal(t, &trigger.CardAction{Comment: "Hi", Assign: []string{`${["a}", 'b'][card.number % 2]}`, "mona"}}, s.savedTrigger(t, "steps").Do)
}

func TestEditor_LeadsToAMissingBot(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	e := v.edit(t, "new").set("event", "created", "bot", newBot+"launch")
	require.Contains(t, e.page.Body, `href="/w/acme/bots/new?create" target="_blank"`)
	require.False(t, e.save())
	v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "coder")
	e.preview()
	require.Equal(t, "coder", e.shown().Get("bot"))
	require.Contains(t, v.get(t, "/w/acme/bots/coder").Body, "/triggers/new?bot=coder")
	require.Equal(t, "coder", v.edit(t, "new?bot=coder").shown().Get("bot"))
}

func TestEditor_ShowsResultsForARealCard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v := s.as(t, trigger.RoleEditor)
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "A & B", "todo", "x", "y")
	e := v.edit(t, "new").set("event", eventCommand, "bot", noBot+"comment", "do.comment", "${actor.login} on ${card.title}", "when", `"z" in card.labels`)
	e.page.shows(t, "For issues-1: mona on A", "For issues-1: false")
	require.Contains(t, e.page.Body, "A &amp; B</bdi>")
	e.set("bot", noBot+"assign", "do.assign", "${card.labels}, bo").page.shows(t, "For issues-1: x, y, bo")
	require.Regexp(t, `For issues-1: <span class="failed">.*7`, e.set("do.assign", "${card.labels[7]}").page.Body)

	v.post(t, card+"/comments", "body", "/fix the typo")
	v.until(t, withForecast("/w/acme/triggers/new?event=command&bot=-comment&do.comment=$%7Bevent.command.line%7D"), "<bdi>the typo</bdi>")
}

func TestEditor_OffersToRunForExistingCards(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.cardIn(t, token, "Other", "todo")
	s.cardIn(t, token, "Invoice", "todo", "billing")
	v.until(t, withForecast("/w/acme/triggers/new?event=created"), "<b>2 cards</b>")
	e := v.edit(t, "new").set("name", "bill", "event", eventLabeled, "if.labels_all", "billing", "bot", noBot+"assign", "do.assign", "maria")
	e.send("").shows(t, "1 card already meets its conditions. Run it for that card…")
	v.edit(t, "new").set("event", "created", "bot", "implementer").send("").shows(t, "2 cards already meet", "2 triggers")
	const at = "/w/acme/triggers/bill/run-all"
	v.get(t, at).shows(t, "Run bill for 1 card?", "For each card: Assign maria.", "Invoice")
	require.Equal(t, http.StatusForbidden, s.as(t, trigger.RoleViewer).get(t, at).Status)
	v.post(t, at).shows(t, "Running bill for 1 card.")
	v.until(t, "/w/acme/cards/issues-2", `aria-label="Remove maria"`)

	require.NotContains(t, v.edit(t, "bill").set("event", eventCommand).send("").Body, "already meets")
	require.NotContains(t, v.get(t, at).Body, "Run it</button>")
}

func TestEditor_OffersOtherChangesOfACard(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	for _, event := range []string{"unlabeled", "assigned", "edited"} {
		require.True(t, v.edit(t, "new").set("name", event, "event", event, "if.columns", "done", "bot", "channel").save())
		saved := s.savedTrigger(t, event)
		require.Equal(t, []tracker.Kind{tracker.Kind("card." + event)}, saved.On.Kinds)
		require.Equal(t, []string{"done"}, saved.If.Columns)
	}
}
