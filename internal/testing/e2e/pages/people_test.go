package pages_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// From the link that `make start` prints, through signing out, back to the board.
func TestFirstUserGetsAName(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.link(t))
	p.At("/w/home/boards/practice")
	p.See(".ask-name", "You appear as admin")
	p.CheckAccessible()
	p.Click(`[popovertarget="me"]`, "")
	p.Click("a", "Sign out")
	p.See("h1", "Before you sign out")
	p.CheckAccessible()
	p.Go(s.URL)
	p.Fill("Your name", "Ana Silva")
	p.Press("Enter")
	p.See("h1", "You are signed in as Ana Silva.")
	p.CheckAccessible()
	token := p.Text("#new-token")
	p.Click("a", "Continue")
	p.At("/w/home/boards/practice")
	p.Gone(".ask-name", "")

	p.Click(`[popovertarget="me"]`, "")
	p.Click("button", "Sign out")
	p.At("/sign-in")
	p.Allow("410 (Gone)")
	p.Go(s.link(t))
	p.See("pre", "triggerd tokens invite NAME --role admin")
	p.CheckAccessible()
	p.Fill("Token", token)
	p.Press("Enter")
	p.Click(".card .title", "Say hello")
	p.Click("button", "Person")
	p.See(`#card-people:has(option[value="Ana Silva"])`, "")
}

// The page stays when its session ends, and its form is saved after the next sign-in.
func TestAnEndedSignInLosesNoForm(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.link(t))
	p.At("/w/home/boards/practice")
	p.Go(s.URL + "/w/home/triggers/new")
	p.See(".live", "Live")
	p.Allow("401 (Unauthorized)")
	p.Allow("/stream")
	p.Fill("What it does", "launch echo")
	p.Fill("Label", "invoice")
	p.See("#says", "would have fired")
	p.Fill("Name", "kept")
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("people", "revoke"), api.PersonBody{Name: "admin"}, nil))
	p.Eval(`document.dispatchEvent(new Event('decided'))`) // reads the page now, not when its stream ends
	p.See("#say", "Your sign-in has ended")
	p.CheckAccessible()
	p.Click("button.main", "Save")
	p.See("h1", "Your sign-in has ended.")
	p.CheckAccessible()
	p.Fill("Token", s.token(t))
	p.Press("Enter")
	p.See("tbody tr", "invoice")
	_, err := s.api(t).Get(t.Context(), client.Path("tenants", "home", "subscriptions", "kept"), nil, nil)
	require.NoError(t, err)
}

// paste sends the focused field the event of a paste.
func paste(t *testing.T, p *browser.Page, text string) {
	t.Helper()
	quoted, err := json.Marshal(text)
	require.NoError(t, err)
	p.Eval(`{ const clipboardData = new DataTransfer(); clipboardData.setData('text/plain', ` + string(quoted) + `)
		document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true })) }`)
}

func TestPastingLinesOffersACardForEach(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	p := s.open(t, "/w/home/boards/practice")
	const review = `[data-column="review"] `
	p.Click(review+".quick [name=title]", "")
	paste(t, p, "- Call Ana\r\n\r\n- Send the invoice\r\n- Book a room\r\n")
	p.See(".per-line", "Add 3 cards")
	p.CheckAccessible()
	p.Click(".per-line", "")
	p.See("#say", "Created 3 cards.")
	p.See(review+".card:nth-child(2) .title", "Send the invoice")

	p.Focused(review+".quick [name=title]", "")
	paste(t, p, "One card\nof two lines")
	p.Press("Enter")
	p.See(review+".card .title", "One card of two lines")
	p.Count(4, review+".card")

	p.Click(".bar a", "New card")
	p.Fill("Labels", "moved")
	p.Fill("Title", "Pack ")
	paste(t, p, "boxes\nLabel them")
	p.Click(".per-line", "Add 2 cards")
	p.See(".card .title", "Pack boxes")
	p.Count(2, ".card .label")
}

func TestAConnectedBoardSuggestsLogins(t *testing.T) {
	t.Parallel()
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	repo.Open(t, giteatest.Owner, "The bell is silent")
	s := startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")
	p := browser.Open(t, s.link(t))
	p.At("/w/home/boards/practice")
	p.Go(s.URL + "/w/home/connect")
	p.Click("a", "Gitea")
	p.See("h1", "Connections / Gitea") // the previous page has a field of the same name
	p.Fill("What should become cards?", repo.Page())
	p.Fill("Token", repo.Token(t, giteatest.Owner, giteatest.Scopes...))
	p.Click("button", "Continue")
	p.See("#lately", "1 issue imported")
	p.Click("a", "Open the board")
	suggests := `:has(#people option[value="` + giteatest.Owner + `"])`
	p.See(".ask-name"+suggests, "Use your login on Gitea")
	p.Click(".quick [name=title]", "")
	p.See(".quick .local", "stays local: it creates no issue on Gitea")
	p.CheckAccessible()
	p.Go(s.URL + "/w/home/settings")
	p.See("main"+suggests, "Use their login on Gitea")
	p.Go(s.URL + "/w/home/templates/take-turns")
	p.Fill("People", "ana, ")
	p.See(`main:has(#people option[value="ana, `+giteatest.Owner+`"])`, "Spread among")
}
