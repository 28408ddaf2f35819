package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const archiveAction = `{"name":"archive","title":"Archive the card","url":"https://app.example/archive","for_members":true}`

func TestHistoryFindsACardThatARuleHasArchived(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/bots", archiveAction)
		s.post(s.member, "/subscriptions", `{"name":"m-tidy","on":{"board":"$site","to":"$todo"},"bot":"archive"}`)
		s.change("a", `"create":{"board":"$site","column":"$todo","title":"Front door","display_name":"#12"}`)
		s.change("b", `"create":{"board":"$site","column":"$todo","title":"Back door","display_name":"#34"}`)
		s.change("a", `"delete":true`)
		v := s.signedIn(s.member)
		for _, text := range []string{"#12", "12", "front"} {
			got := v.get(t, "/w/acme/runs?card="+url.QueryEscape(text))
			got.hasMarkup(t, "Front door", ">#12<", "Ran “Archive the card”")
			assert.NotContains(t, got.Body, "Back door", text)
		}
		v.get(t, "/w/acme/runs?card=door").shows(t, "Front door", "Back door")
		v.get(t, "/w/acme/triggers/m-tidy").shows(t, "Ran “Archive the card”")
		v.get(t, "/w/acme/triggers/m-tidy/run-all").shows(t, "For each card: Archive the card.")
	})
}

func TestASchedulesRowNamesTheCardThatItCreated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/boards", `{"name":"work","columns":[{"id":"open"}]}`)
		s.post(s.editor, "/subscriptions", `{"name":"weekly","on":{"schedule":"0 9 1 6 *"},"do":{"create":{"board":"work","title":"Plan the week"}}}`)
		s.post(s.editor, "/subscriptions/weekly/run", `{}`)
		v := s.signedIn(s.editor)
		for _, page := range []string{"/w/acme/triggers/weekly", "/w/acme/runs?trigger=weekly"} {
			got := v.get(t, page)
			got.hasMarkup(t, ">Plan the week</a>", "Created the card")
			assert.NotContains(t, got.Body, "No card")
		}
	})
}

func TestACardsHistoryNamesBothPartsOfAnEdit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/boards", `{"name":"work","columns":[{"id":"open"}]}`)
		s.post(s.editor, "/cards", `{"board":"work","column":"open","title":"One"}`)
		s.do(t, s.editor, http.MethodPatch, "/cards/work-1", `{"title":"Two"}`, nil)
		s.do(t, s.editor, http.MethodPatch, "/cards/work-1", `{"title":"Three","body":"Text"}`, nil)
		s.settle()
		got := s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/work-1")
		got.shows(t, "renamed it to “Two”", "renamed it to “Three” and edited the description")
		assert.NotContains(t, got.Body, "“Two” and")
	})
}

func TestRunItNowCountsOnlyTheCardsThatChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("a", `"create":{"board":"$site","column":"$todo","title":"One","labels":["$bug"]}`)
		s.change("b", `"create":{"board":"$site","column":"$todo","title":"Two"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-mark","on":{"board":"$site","schedule":"0 9 1 6 *"},"do":{"add_labels":["$bug"]}}`)
		v := s.signedIn(s.member)
		v.get(t, "/w/acme/triggers/m-mark/run-all").shows(t, "for 1 card?", "It leaves 1 matching card unchanged.")
		v.post(t, "/w/acme/triggers/m-mark/run-all").shows(t, " for 1 card.")
	})
}

func TestUpcomingsHeadlineFollowsTheFilter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("a", `"create":{"board":"$site","column":"$todo","title":"One"}`)
		s.change("b", `"create":{"board":"$site","column":"$ice","title":"Two"}`)
		s.post(s.editor, "/subscriptions", `{"name":"soon","title":"Mark quiet cards","on":{"board":"$site","to":"$todo"},"for":"1h","do":{"add_labels":["$bug"]}}`)
		s.post(s.editor, "/subscriptions", `{"name":"late","on":{"board":"$site","to":"$ice"},"for":"20d","do":{"add_labels":["$old"]}}`)
		s.post(s.editor, "/subscriptions/soon/pause", `{}`)
		v := s.signedIn(s.editor)
		v.get(t, "/w/acme/upcoming").shows(t, "days: 2 cards change", "resumed now: “Mark quiet cards”")
		v.get(t, "/w/acme/upcoming?trigger=late").shows(t, "days: 1 card changes")
		v.get(t, "/w/acme/upcoming?when=this-week").shows(t, "This week: 1 card changes")
	})
}

func TestACardsEditFormTakesTheFocus(t *testing.T) {
	t.Parallel()
	s := setup(t)
	id := s.cardIn(t, s.token(t, trigger.RoleEditor), "One", "todo")
	page := s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/"+id+"/edit")
	page.hasMarkup(t, `name="title" value="One" required autofocus>`)
	assert.Equal(t, 1, strings.Count(page.Body, " autofocus>"))
}
