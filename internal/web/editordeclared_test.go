package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// objectID returns an id as MongoDB's drivers write them.
func objectID(n int) string { return fmt.Sprintf("65f1e2b923ff76bf%08x", n) }

// The ids of productSite.
var (
	siteBoard, siteOther           = objectID(0xb1), objectID(0xb2)
	siteTodo, siteDone, siteInbox  = objectID(0xc1), objectID(0xc2), objectID(0xc3)
	siteBug, siteHigh, siteOwnBug  = objectID(0xd1), objectID(0xd2), objectID(0xd3)
	siteMona, siteOtherMona, siteJ = objectID(0xe1), objectID(0xe2), objectID(0xe3)
)

// productSite is a tenant whose application declares two boards, and offers an action.
type productSite struct {
	*site
	token    string
	customer *visitor
	website  tracker.BoardChange
}

func newProductSite(t *testing.T, people int) *productSite {
	t.Helper()
	s := &productSite{site: setup(t)}
	s.token = s.site.token(t, trigger.RoleEditor)
	s.customer = s.as(t, trigger.RoleMember)
	require.NoError(t, s.Mem.Boards().Delete(t.Context(), "acme", "issues", 1))
	for _, hook := range []string{servertest.HookID, servertest.SecondID} {
		require.NoError(t, s.Mem.Hooks().Delete(t.Context(), "acme", hook, 1))
	}
	s.website = tracker.BoardChange{
		Board: siteBoard, Title: "Website",
		Columns: []tracker.Column{{ID: siteTodo, Name: "To do"}, {ID: siteDone, Name: "Done", Terminal: true}},
		People:  []tracker.BoardPerson{{ID: siteMona, Name: "Mona"}, {ID: siteOtherMona, Name: "Mona"}, {ID: siteJ, Name: "Doe, <b>Jane</b> ${x"}},
		Labels:  []tracker.BoardLabel{{ID: siteBug, Name: "Bug"}, {ID: siteHigh, Name: "High", Group: "Priority"}},
	}
	for i := len(s.website.People); i < people; i++ {
		s.website.People = append(s.website.People, tracker.BoardPerson{ID: objectID(0x1000 + i), Name: fmt.Sprint("Person ", i)})
	}
	s.declare(t, &s.website)
	s.declare(t, &tracker.BoardChange{
		Board: siteOther, Title: "Support", Columns: []tracker.Column{{ID: siteInbox, Name: "Inbox"}}, Labels: []tracker.BoardLabel{{ID: siteOwnBug, Name: "Bug"}},
	})
	s.do(t, s.token, http.MethodPost, "/bots", `{"name":"create-card","title":"Create a card","url":"https://app.example/create","for_members":true,"inputs":[
		{"name":"title","title":"Title"},{"name":"board","title":"Board","type":"board"},{"name":"column","title":"Column","type":"column"},
		{"name":"label","title":"Label","type":"label","optional":true}]}`, nil)
	return s
}

func (s *productSite) declare(t *testing.T, board *tracker.BoardChange) {
	t.Helper()
	board.Version++
	text, err := json.Marshal(board)
	require.NoError(t, err)
	s.do(t, s.token, http.MethodPost, "/board-changes", string(text), nil)
}

// read returns what a person sees of the form: its texts, and the values of its inputs.
func (e *editorPage) read() string {
	texts := []string{textOf(e.form)}
	for n := range e.form.Descendants() {
		kind, _ := attrOf(n, "type")
		if n.Data == "input" && kind != "hidden" {
			value, _ := attrOf(n, "value")
			hint, _ := attrOf(n, "placeholder")
			texts = append(texts, value, hint)
		}
	}
	return strings.Join(texts, " ")
}

func entryTexts(menu *html.Node) (texts []string) {
	for option := range menu.ChildNodes() {
		texts = append(texts, textOf(option))
	}
	return texts
}

func TestEditor_PicksPeopleAndLabelsByName(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, tracker.BoardPeopleMax)
	e := s.customer.edit(t, "new")
	assert.Equal(t, []string{"any board", "Website", "Support"}, entryTexts(e.all("name", "on.board")[0]))
	people := choices(e.all("id", "people")[0])
	assert.Len(t, people, tracker.BoardPeopleMax)
	assert.Subset(t, people, []string{"Mona (…00e1)", "Mona (…00e2)", "Doe <b>Jane</b> $ {x"})
	e.preview("has", "people "+siteBoard)
	assert.Empty(t, choices(e.all("id", "people")[0]), "the browser has them")

	e.set("event", eventLabeled, "if.labels_all", "bug", "bot", "-assign", "do.assign", "Mona")
	require.False(t, e.save())
	e.page.shows(t, "More than one person is called “Mona”")
	e.set("do.assign", "Mona (…00e2), Doe <b>Jane</b> $ {x, ‹who did it›")
	e.preview("add", "phrase.label")
	e.set("phrase.0.text", "Urgent")
	require.False(t, e.save(), "the API only warns of a literal in an expression")
	e.page.shows(t, "There is no label “Urgent”")
	e.set("phrase.0.text", "Priority: High", "on.actors", "Person 4999")
	assert.NotContains(t, e.read(), "65f1")
	require.True(t, e.save(), textOf(e.form))
	saved := s.savedTrigger(t, "m-bug-assign")
	assert.Equal(t, []string{siteBug}, saved.If.LabelsAll)
	assert.Equal(t, []string{siteOtherMona, siteJ, "${actor.login}"}, saved.Do.Assign)
	assert.Equal(t, []string{objectID(0x1000 + 4999)}, saved.On.Actors)
	assert.Equal(t, `"`+siteHigh+`" in card.labels`, saved.When)

	// A rename changes what the page shows, and nothing that it saves.
	s.website.People = s.website.People[:3]
	s.website.People = append(s.website.People, tracker.BoardPerson{ID: objectID(0x1000 + 4999), Name: "Ada"})
	s.website.People[1].Name = "Monika"
	s.website.Labels[0].Name = "Defect"
	s.declare(t, &s.website)
	e = s.customer.edit(t, "m-bug-assign")
	assert.Equal(t, "Defect", e.shown().Get("if.labels_all"))
	assert.Equal(t, "Monika, Doe <b>Jane</b> $ {x, ‹who did it›", e.shown().Get("do.assign"))
	assert.NotContains(t, e.read(), "65f1")
	require.True(t, e.save(), textOf(e.form))
	assert.Equal(t, saved, s.savedTrigger(t, "m-bug-assign"))

	s.website.People = slices.Delete(s.website.People, 1, 2)
	s.declare(t, &s.website)
	e = s.customer.edit(t, "m-bug-assign")
	e.page.shows(t, "A person of this trigger was removed")
	assert.NotContains(t, e.read(), "65f1")
}

func TestEditor_ALabelFollowsToAnotherBoard(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	require.True(t, s.customer.edit(t, "new").set("event", "created", "bot", "-add_labels", "do.add_labels", "Bug", "name", "tag").save())
	e := s.customer.edit(t, "m-tag").set("on.board", siteOther)
	require.True(t, e.save(), textOf(e.form))
	assert.Equal(t, []string{siteOwnBug}, s.savedTrigger(t, "m-tag").Do.AddLabels)
}

func TestEditor_WarnsWithNames(t *testing.T) {
	t.Parallel()
	e := newProductSite(t, 0).customer.edit(t, "new").set("if.labels_all", "Bug", "bot", "-comment", "do.comment", "Hello")
	e.preview("add", "if.labels_none")
	assert.Contains(t, e.set("if.labels_none", "Bug").read(), `requires the label "Bug"`)
}

func TestEditor_OffersWhatTheTenantHas(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	s.website.Columns = s.website.Columns[1:]
	s.declare(t, &s.website)
	const foreign = `(?i)pull request|outsider|\block|issue|agent|sweep|triggerd|keyed|milestone|65f1|create a card titled`
	e := s.customer.edit(t, "new")
	assert.Equal(t, []string{"any column", "Done"}, entryTexts(e.all("name", "if.columns")[0]))
	assert.NotContains(t, choices(e.all("name", "bot")[0]), noBot+stepCreate)
	e.set("bot", "-comment", "do.comment", "Hello")
	for _, event := range choices(e.all("name", "event")[0]) {
		assert.NotRegexp(t, foreign, e.set("event", event).read(), event)
	}

	merged := `{"name":"merged","on":{"board":"` + siteBoard + `","kinds":["pull_request.merged"]},"do":{"comment":"x"}}`
	assert.Contains(t, s.Send(t, s.token, http.MethodPost, "/v1/tenants/acme/subscriptions", "", merged).Body, "no connection of")

	connected := setup(t).as(t, trigger.RoleMember).edit(t, "new")
	assert.Contains(t, choices(connected.all("name", "event")[0]), "merged", "although a member can't list the connections")
	assert.Contains(t, choices(connected.all("name", "bot")[0]), "-lock")
}

func TestEditor_FillsInAnOfferedAction(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	e := s.customer.edit(t, "new")
	assert.Contains(t, entryTexts(e.all("name", "bot")[0]), "Create a card")
	e.set("event", "created", "bot", "create-card", "input.title", "Follow up on ‹title›", "name", "follow")
	require.False(t, e.save())
	e.page.shows(t, "Fill in “Column”.")
	e.set("input.column", siteTodo, "input.label", "Bug", "input.board", siteOther)
	assert.Equal(t, []string{"which?", "Inbox"}, entryTexts(e.all("name", "input.column")[0]))
	require.True(t, e.set("input.column", siteInbox).save(), textOf(e.form))
	want := map[string]string{"title": "Follow up on ${card.title}", "board": siteOther, "column": siteInbox, "label": siteOwnBug}
	assert.Equal(t, want, s.savedTrigger(t, "m-follow").Args)
	e = s.customer.edit(t, "m-follow")
	assert.Equal(t, "Bug", e.shown().Get("input.label"))
	assert.NotContains(t, e.read(), "65f1")
	assert.Empty(t, e.all("name", "arg"))
}

func TestEditor_CreatesTheBotOfAnAddress(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	sent := make(chan trigger.LaunchRequest, 1)
	s.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		sent <- r
		return trigger.Launched{}, nil
	}
	const hook = "https://hooks.zapier.example/catch/private-path"
	e := s.customer.edit(t, "new").set("event", "enters", "on.to", siteDone, "bot", "+call")
	require.False(t, e.save())
	e.page.shows(t, "Paste the webhook’s address.")
	saveAt := func(address string, more ...string) seen {
		e.enter(e.all("name", "address")[0], address)
		return e.send("", more...)
	}
	saveAt("zapier").shows(t, "The address must be a whole URL")

	e.enter(e.all("name", "address")[0], hook)
	e.preview("press", "test")
	e.page.shows(t, "The test was delivered.")
	assert.NotContains(t, e.page.Body, "private-path")
	var sample trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte((<-sent).Body), &sample))
	assert.Equal(t, "test", sample.Card.Key)
	assert.Equal(t, []string{siteMona}, sample.Event.After.Assignees)
	assert.Equal(t, siteTodo, sample.Event.ToColumn)

	e.set("max_per_card", "-1")
	require.Equal(t, http.StatusUnprocessableEntity, saveAt(hook).Status)
	_, err := s.Mem.Bots().Get(t.Context(), "acme", "m-zapier")
	require.ErrorIs(t, err, tracker.ErrNotFound, "a rejected trigger leaves no bot")

	e.set("max_per_card", "")
	require.Equal(t, "/w/acme/triggers", saveAt(hook).Path)
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", "m-zapier")
	require.NoError(t, err)
	assert.Equal(t, hook, bot.URL)
	assert.Equal(t, trigger.ReplayUnsafe, bot.Replay)
	assert.True(t, bot.OfMembers())
	assert.True(t, bot.Names)
	assert.Equal(t, "m-zapier", tracker.NameOf(s.savedTrigger(t, "m-done-zapier").BotID))

	for _, name := range []string{"slack", "slack-2"} {
		e = s.customer.edit(t, "new").set("event", "enters", "on.to", siteDone, "bot", "+notify", "message", "Done: ‹card›")
		e.enter(e.all("name", "address")[0], "https://hooks.slack.example/services/T0/B0/test")
		e.preview("press", "test")
		var message trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte((<-sent).Body), &message))
		assert.Equal(t, "To do", message.Event.ColumnNames[siteTodo])
		require.Equal(t, "/w/acme/triggers", saveAt("https://hooks.slack.example/services/T0/B0/"+name).Path)
		assert.Equal(t, map[string]string{"text": "Done: ${card.display_name}"}, s.savedTrigger(t, "m-done-"+name).Args)
	}
}

func TestTemplatesOfADeclaredBoard(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	answers := map[string]string{
		"label": "Bug", "mark": "Priority: High", "person": "Mona (…00e1)", "people": "Mona (…00e2), Mona (…00e1)", "address": "https://hooks.example/services/a/b",
	}
	var offered []string
	for n := range s.customer.edit(t, "new").doc.Descendants() {
		if address, _ := attrOf(n, "href"); strings.HasPrefix(address, "/w/acme/templates/") {
			link, err := url.Parse(address)
			require.NoError(t, err)
			offered = append(offered, strings.TrimPrefix(link.Path, "/w/acme/templates/"))
		}
	}
	require.Equal(t, []string{"urgent", "approved", "crashes", "take-turns", "review", "needs-info", "stale", "due-tomorrow", "digest", "deploy"}, offered)
	for _, name := range offered {
		e := &editorPage{t: t, v: s.customer}
		unanswered := s.customer.get(t, "/w/acme/templates/"+name+"?board="+siteBoard)
		assert.NotContains(t, unanswered.Body, "a deleted label", "%s: a label that is yet to be chosen was not deleted", name)
		e.load(unanswered)
		if slices.Contains(e.questions(), "label") && name != "crashes" { // its example is bug
			require.False(t, e.save(), "the board lacks the example's label")
		}
		for _, question := range e.questions() {
			if answers[question] != "" {
				e.enter(e.all("name", question)[0], answers[question])
			}
		}
		require.True(t, e.save(), "%s: %s", name, textOf(e.form))
	}
	stored, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	for i := range stored {
		assert.NotRegexp(t, `(?i)65f1|issue|pull request|warning about`, s.customer.edit(t, stored[i].Name()).read(), stored[i].Name())
	}
	assert.Equal(t, []string{siteHigh, siteBug}, s.savedTrigger(t, "m-stale").If.LabelsNone)
	assert.Equal(t, []string{siteMona}, s.savedTrigger(t, "m-review").Do.Assign)
	assert.Equal(t, "@${card.assignees} This is due tomorrow.", s.savedTrigger(t, "m-due-tomorrow").Do.Comment)
}
