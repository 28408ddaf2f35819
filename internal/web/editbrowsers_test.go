package web

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// colleagues is a site with a running engine, a card, and the trigger "tag".
type colleagues struct {
	*site
	t           *testing.T
	admin, card string
}

func newColleagues(t *testing.T) *colleagues {
	t.Helper()
	s := &colleagues{site: setup(t), t: t}
	s.work(t)
	s.admin = s.token(t, trigger.RoleAdmin)
	s.applyFile(t, s.admin, `triggers: [{name: tag, on: {board: work, to: done}, do: {comment: Hello}}]`)
	s.card = "cards/" + s.cardIn(t, s.admin, "Door", "todo")
	s.run(t)
	return s
}

// open starts a browser with its own session, and returns that session's token too.
func (s *colleagues) open(path string) (p *browser.Page, session string) {
	session = s.token(s.t, trigger.RoleAdmin)
	p = browser.Open(s.t, s.URL+"/w/acme/"+path, &http.Cookie{Name: "triggerd", Value: session})
	p.See(".live", "Live")
	for _, status := range []string{"401", "404", "422"} {
		p.Allow("status of " + status)
	}
	return p, session
}

func (s *colleagues) visit(p *browser.Page, path string) {
	p.Go(s.URL + "/w/acme/" + path)
	p.See(".live", "Live")
}

// stored returns an object as the API has it.
func (s *colleagues) stored(path string) string {
	return s.Get(s.t, s.admin, strings.TrimSuffix("/v1/tenants/acme/"+path, "/")).Body
}

// check checks a page's accessibility and width. `go test -artifacts` keeps its picture on a phone.
func (s *colleagues) check(p *browser.Page, name string) {
	p.CheckAccessible()
	p.CheckWidth()
	p.Look(browser.Phone)
	require.NoError(s.t, os.WriteFile(filepath.Join(s.t.ArtifactDir(), name+".webp"), p.Picture(), 0o600))
	p.Look(browser.Light)
}

// has waits until a field has a value.
func has(p *browser.Page, selector, value string) {
	args, _ := json.Marshal([]string{selector, value})
	p.Eval(`const [selector, value] = ` + string(args) + `, timer = setInterval(() => {
		const has = document.querySelector(selector)?.value === value
		document.body.dataset.has = has ? value : ''
		if (has) clearInterval(timer)
	}, 20)`)
	p.Count(1, `body[data-has="`+value+`"]`)
}

func TestForms_TwoBrowsersLoseNoEdit(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	ana, _ := s.open(s.card)
	bo, _ := s.open(s.card)
	// Both change one field, and Ana also another.
	for _, c := range []struct {
		name, page, object      string
		field, anas, bos        string
		otherField, othersValue string
	}{
		{"card", s.card + "/edit", s.card, "Description", "Oil the hinge", "Paint it green", "Title", "Front door"},
		{"board", "boards/work/columns", "boards/work", "Name of Ready", "Next up", "Planned", "Name of Backlog", "Ideas"},
		{"trigger", "triggers/tag", "subscriptions/tag", "Comment", "Well done", "Thank you", "Trigger’s title", "Say thanks"},
		{"bot", "bots/implementer/edit", "bots/implementer", "Retry for", "36h", "48h", "Rate", "5/s"},
		{"limits", "settings/limits", "", "Triggers", "1111", "2222", "Bots", "3333"},
	} {
		s.visit(ana, c.page)
		s.visit(bo, c.page)
		for _, p := range []*browser.Page{ana, bo} {
			p.Eval(`for (const folded of document.querySelectorAll('main details')) folded.open = true`)
		}
		bo.Fill(c.field, c.bos)
		ana.Fill(c.field, c.anas)
		ana.Fill(c.otherField, c.othersValue)
		ana.Click("button.main", "Save")
		if c.name == "card" {
			bo.See(".card", c.othersValue) // the stream has brought Ana's change
			bo.Eval(`document.dispatchEvent(new Event('decided'))`)
		} else {
			ana.See("#say", "aved")
		}
		if c.name == "limits" { // a third person edits the tenant itself
			require.Equal(t, http.StatusOK, s.Send(t, s.admin, http.MethodPut, "/v1/tenants/acme", "*", `{"name":"Acme Ltd"}`).Status)
		}
		bo.Click("button.main", "Save")
		for _, text := range []string{c.anas, c.bos, c.othersValue} {
			bo.See("#conflict", text)
		}
		require.NotContains(t, bo.Text("#conflict"), "It has changed", c.name)
		require.Contains(t, s.stored(c.object), c.anas, c.name)
		s.check(bo, "conflict-"+c.name)
		bo.Click("button", "Save mine anyway")
		bo.See("#say", "Changes made in the meantime were kept")
		require.Contains(t, s.stored(c.object), c.bos, c.name)
		require.Contains(t, s.stored(c.object), c.othersValue, c.name)
	}
	require.Contains(t, s.stored(""), "Acme Ltd")
}

func TestForms_ABrowserKeepsTypedText(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	p, session := s.open(s.card)

	// Other forms of the panel, and Escape.
	p.Fill("Comment", "Half a thought")
	p.Click("button", "Label")
	p.Fill("New label", "bug")
	p.Press("Enter")
	p.See("#panel .meta", "bug")
	has(p, "#say-it", "Half a thought")
	p.Press("Escape")
	p.See("#say", "not saved yet")
	p.Eval(`addEventListener('unload', () => {})`) // keeps the page out of the browser's own cache
	p.Click("nav a", "Runs")
	p.At("/w/acme/runs")
	p.Eval(`setTimeout(() => history.back(), 100)`)
	p.Count(1, "#say-it")
	has(p, "#say-it", "Half a thought")

	// The session ends.
	p.See(".live", "Live") // a stream that opens afterwards gets the sign-in page, which the browser logs as an error
	revoked := s.Send(t, s.admin, http.MethodPost, "/v1/tokens/"+s.tokenID(t, session)+"/revoke", "", "")
	require.Equal(t, http.StatusOK, revoked.Status)
	p.Click("button", "Comment")
	p.Fill("Token", s.admin)
	p.Click("button", "Sign in and send")
	p.See(".log", "Half a thought")
	p.See(".live", "Live")
	require.Equal(t, 1, strings.Count(p.Text("#panel"), "Half a thought"))

	// A colleague deletes the card, and the trigger.
	s.visit(p, s.card+"/edit")
	p.Fill("Description", "A long description\nin two lines")
	s.do(t, s.admin, http.MethodDelete, "/"+s.card, "", nil)
	p.Gone(".card", "Door")
	p.Click("button", "Save")
	p.See("#unsaved", "in two lines")
	s.check(p, "deleted-card")

	s.visit(p, "triggers/tag")
	p.Fill("Comment", "Well done")
	require.Less(t, s.Send(t, s.admin, http.MethodDelete, "/v1/tenants/acme/subscriptions/tag", "*", "").Status, http.StatusMultipleChoices)
	p.Click("button.main", "Save")
	p.See("[role=alert]", "this trigger was deleted")
	has(p, "[name='do.comment']", "Well done")
	s.check(p, "deleted-trigger")
}

func TestForms_ADraftSurvivesALostNetwork(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	var offline atomic.Bool
	network := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if offline.Load() {
			panic(http.ErrAbortHandler)
		}
		s.api.ServeHTTP(w, r)
	}))
	t.Cleanup(network.Close)
	s.URL = network.URL
	p, _ := s.open("triggers/tag")
	p.Allow("ERR_")
	p.Fill("Comment", "Well done")
	p.Click("button[popovertarget=and]", "")
	p.Click("button", "it does not have a label")
	p.Fill("Label that it must not have", "quiet")
	offline.Store(true)
	p.Click("button.main", "Save")
	p.Count(0, "#trigger")
	offline.Store(false)
	s.visit(p, "triggers/tag")
	p.Count(1, "[name='if.labels_none']")
	p.Click("button.main", "Save")
	p.See("#say", "Saved")
	stored := s.storedTrigger(t, "tag")
	require.Equal(t, "Well done", stored.Do.Comment)
	require.Equal(t, []string{"quiet"}, stored.If.LabelsNone)

	s.visit(p, "triggers/tag")
	require.False(t, p.AsksBeforeLeaving(), "a saved draft is gone")
	p.Fill("Label that it must not have", "")
	p.Click("button.main", "Save")
	p.See("#wrong", "Complete or remove the condition “it does not have a label”.")
	s.check(p, "unfilled")
}

func TestForms_AnAnswerOutlivesItsQuestion(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	s.requesting(t, 1, "make test", 5)
	p := s.watch(t, "cards/card-1")
	p.Fill("Your answer", "Run only the fast tests")
	s.as(t, trigger.RoleEditor).post(t, "/w/acme/runs/1,greet/answer", "choice", "yes")
	p.See(".rescued", "Your text was not sent")
	has(p, ".rescued textarea", "Run only the fast tests")
	p.CheckAccessible()
}
