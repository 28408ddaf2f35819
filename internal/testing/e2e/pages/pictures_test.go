package pages_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
)

// keepPicture takes a picture for the documentation. `make screenshots` keeps them in the folder that
// TRIGGERD_TEST_PICTURES names.
func keepPicture(t *testing.T, p *browser.Page, name string) {
	t.Helper()
	dir := cmp.Or(os.Getenv("TRIGGERD_TEST_PICTURES"), t.TempDir())
	require.NoError(t, os.WriteFile(filepath.Join(dir, name+".webp"), p.Picture(), 0o600))
}

// becomeMaintainer replaces the admin's token with that of an editor who has a name.
func (s *site) becomeMaintainer(t *testing.T, tenant string) {
	t.Helper()
	var person api.MadeToken
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tokens"), api.NewTokenBody{Name: "maintainer", Role: "editor", Tenant: tenant}, &person))
	s.Token = person.Text
}

// The README's three steps lead from a new server to a plan. A reply changes the plan, and the example can be removed.
func TestPicturesOfTheExample(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.link(t))
	p.Click(".top nav a", "Upcoming")
	p.Click("button", "Add an example")
	p.See("#summary", "4 cards change")
	p.CheckAccessible()
	p.CheckWidth()
	p.Look(browser.Look{Name: "banner", Width: 1160, Height: 680})
	p.See(".live", "Live")
	keepPicture(t, p, "upcoming")

	p.Click("tbody a", "Crash on start")
	p.Count(1, ".next-steps li")
	p.Click(".comment textarea", "")
	p.Type("It still crashes.")
	p.Click(".comment button", "Comment")
	p.See(".next-steps li", "+stale")

	p.Click(".top nav a", "Upcoming")
	p.Click("a", "Remove the example")
	p.Click("button", "Delete example")
	p.See("#say", "was deleted")
	p.Click(".top nav a", "Upcoming")
	p.See("button", "Add an example")
}

// The README's first trigger is applied as printed, fires, and is pictured in the editor.
func TestPicturesOfTheReadme(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.becomeMaintainer(t, "home")
	file := api.ApplyBody{File: manual.Example(t, "README.md", "name: urgent"), Unmanaged: true}
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("tenants", "home", "apply"), file, nil))
	s.card(t, "Refunds are sent twice", "urgent")
	s.card(t, "Checkout is down", "urgent")
	p := s.open(t, "/w/home/cards/support-2")
	p.See("#panel > .meta", "oncall")
	p.Look(browser.Look{Name: "banner", Width: 1160, Height: 370})
	p.Go(s.URL + "/w/home/triggers/urgent")
	p.See("#says", "would have fired")
	p.See(".live", "Live")
	keepPicture(t, p, "editor")
}

// serviceResponding starts a service that rejects every request, and returns its URL.
func serviceResponding(t *testing.T, status int, message string) string {
	t.Helper()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, message, status)
	}))
	t.Cleanup(service.Close)
	return service.URL
}

// Three services reject their launches, and Needs attention shows one cause for each.
func TestPicturesOfCauses(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.becomeMaintainer(t, "home")
	causes := []struct {
		bot, message     string
		status, launches int
	}{
		{"deploy", "The token has expired", http.StatusUnauthorized, 24},
		{"helpdesk", "Summary is required", http.StatusUnprocessableEntity, 9},
		{"crm", "No such pipeline", http.StatusNotFound, 4},
	}
	for _, c := range causes {
		url := serviceResponding(t, c.status, c.message)
		s.create(t, "bots", fmt.Sprintf(`{"name": %q, "url": %q, "body": {"subject": "${card.title}"}}`, c.bot, url))
		s.create(t, "subscriptions", fmt.Sprintf(`{"name": %[1]q, "if": {"labels_all": [%[1]q]}, "bot": %[1]q}`, c.bot))
		for i := range c.launches {
			s.card(t, fmt.Sprint("Request ", i+1), c.bot)
		}
	}
	p := s.open(t, "/w/home/attention")
	p.See("#chosen", "37 launches")
	p.Look(browser.Look{Name: "banner", Width: 1160, Height: 548})
	p.Go(s.URL + "/w/home/attention") // with the final counts
	p.Count(len(causes), ".cause")
	for _, c := range causes {
		p.See(".cause", c.message)
	}
	p.See(".live", "Live")
	p.Eval(`for (const list of document.querySelectorAll(".cause details")) list.open = false`)
	keepPicture(t, p, "causes")
}

func TestPictures(t *testing.T) {
	t.Parallel()
	s := filled(t)
	s.failed(t)
	s.becomeMaintainer(t, workspace.Tenant)
	p := s.open(t, to("boards", workspace.Board))
	keep := func(name string) { keepPicture(t, p, name) }
	p.See(`[data-column="doing"] .card`, "Needs input")
	p.See(`[data-column="review"] .card .result`, "52")
	card := p.Lift(".card", "Cache translations between requests")
	card.Over(`[data-column="ready"] .card`, "Let the command line take a name")
	p.See(`[data-column="ready"] .preview`, "Launches implementer")
	keep("board")
	card.Drop()
	p.See(`[data-column="doing"] .card`, "Cache translations between requests")

	p.Go(s.URL + to("attention"))
	p.See(".inbox", "To review")
	p.See(".cause", "docs-writer")
	p.See(".live", "Live")
	keep("attention")
	p.Look(browser.Phone)
	keep("phone")

	p.Look(browser.Dark)
	p.Go(s.URL + to("cards", "acme/greeter#27"))
	p.Fill("Your answer", "Spanish, please")
	p.Click("button", "Answer")
	p.See(".log", "Ready for review")
	p.See(".log", "2 comments")
	p.Go(s.URL + to("cards", "acme/greeter#27")) // without the toast
	p.See(".live", "Live")
	keep("card")
}
