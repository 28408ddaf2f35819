package web

import (
	"context"
	"html"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	nethtml "golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fedSite is an application's tenant with a feed, whose names contain "plumbing". The member's trigger greet has
// commented on the card T-1, and the member's webhook has rejected a launch. The feed's bot answers with feedError.
func fedSite(t *testing.T, feedError error) *site {
	t.Helper()
	s := forNorthwind(setup(t))
	s.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if strings.Contains(r.Bot.URL, "app.example") {
			return trigger.Launched{}, feedError
		}
		return trigger.Launched{}, &trigger.LaunchError{Message: "404 Not Found", Status: http.StatusNotFound, Permanent: true, Definite: true}
	}
	s.run(t)
	editorToken := s.token(t, trigger.RoleEditor)
	for _, path := range []string{"hooks/" + servertest.HookID, "hooks/" + servertest.SecondID, "boards/issues", "bots/" + servertest.BotID} {
		at := "/v1/tenants/acme/" + path
		got := s.Send(t, editorToken, http.MethodDelete, at, s.Get(t, editorToken, at).Header.Get("ETag"), "")
		require.Less(t, got.Status, 300, got.Body)
	}
	memberToken := s.token(t, trigger.RoleMember)
	for _, c := range []struct{ token, list, body string }{
		{editorToken, "board-changes", `{"board":"work","version":1,"title":"Work","card_url":"https://app.example/cards/${card.key}",
			"columns":[{"id":"todo","name":"To do"},{"id":"done","name":"Done","terminal":true}],
			"people":[{"id":"u1","name":"Mona"}],"labels":[{"id":"l1","name":"Bug"}]}`},
		{editorToken, "bots", `{"name":"plumbing-bot","url":"https://app.example/feed"}`},
		{editorToken, "subscriptions", `{"name":"plumbing","feed":true,"bot":"plumbing-bot"}`},
		{editorToken, "subscriptions", `{"name":"house-rule","on":{"board":"work","to":"done"},"do":{"remove_labels":["l1"]}}`},
		{memberToken, "bots", `{"name":"own","url":"https://customer.example"}`},
		{memberToken, "subscriptions", `{"name":"greet","on":{"board":"work","to":"todo"},"do":{"comment":"Welcome"}}`},
		{memberToken, "subscriptions", `{"name":"bugs","on":{"board":"work","to":"todo"},"if":{"labels_all":["l1"]},"do":{"assign":["u1"]}}`},
		{memberToken, "subscriptions", `{"name":"tell","on":{"board":"work","to":"todo"},"bot":"own"}`},
		{memberToken, "subscriptions", `{"name":"stale","on":{"board":"work"},"idle":"3d","do":{"move":"done"}}`},
		{memberToken, "subscriptions", `{"name":"weekly","on":{"board":"work","schedule":"0 9 * * 1"},"do":{"comment":"Still open?"}}`},
		{editorToken, "card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"First card"}}`},
	} {
		got := s.Send(t, c.token, http.MethodPost, "/v1/tenants/acme/"+c.list, "", c.body)
		require.Less(t, got.Status, 300, got.Body)
	}
	has := func(query string) bool {
		return strings.Contains(s.Get(t, editorToken, "/v1/tenants/acme/effects?"+query).Body, `"id":`)
	}
	wait.Until(t, "the launches", func() bool {
		feedFailed := strings.Contains(s.Get(t, editorToken, "/v1/tenants/acme/effects?subscription=plumbing").Body, `"errors":`)
		feedTried := feedFailed || has("subscription=plumbing&state=done")
		return feedTried && has("subscription=greet&state=done") && has("subscription=tell&state=failed")
	})
	return s
}

// textOfPage returns what a person can read on a page, also in folded parts, menus and labels.
func textOfPage(t *testing.T, page string) string {
	t.Helper()
	root, err := nethtml.Parse(strings.NewReader(page))
	require.NoError(t, err)
	var parts []string
	for node := range root.Descendants() {
		isHiddenYAML := node.Parent != nil && slices.Contains(node.Parent.Attr, nethtml.Attribute{Key: "id", Val: "yaml"})
		if node.Type == nethtml.TextNode && !isHiddenYAML {
			parts = append(parts, node.Data)
		}
		for _, attribute := range node.Attr {
			if slices.Contains([]string{"title", "placeholder", "aria-label"}, attribute.Key) {
				parts = append(parts, attribute.Val)
			}
		}
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

// walkPages returns each page that a visitor reaches by links, by its address.
func (v *visitor) walkPages(t *testing.T, first string) map[string]string {
	t.Helper()
	link := regexp.MustCompile(` href="(/[^"#]*)`)
	bodies := make(map[string]string)
	queries := make(map[string]int)
	for next := []string{first}; len(next) > 0; next = next[1:] {
		address := next[0]
		path, _, _ := strings.Cut(address, "?")
		const queriesPerPath = 4 // filters combine without end
		if _, known := bodies[address]; known || strings.HasPrefix(address, "/assets/") || queries[path] == queriesPerPath {
			continue
		}
		queries[path]++
		bodies[address] = v.get(t, address).Body
		for _, found := range link.FindAllStringSubmatch(bodies[address], -1) {
			next = append(next, html.UnescapeString(found[1]))
		}
	}
	return bodies
}

func TestMembers_SeeNoFeedCommandOrJargon(t *testing.T) {
	t.Parallel()
	s := fedSite(t, nil)
	assert.Contains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/runs").Body, "plumbing")
	browser := s.visit(t)
	browser.enter(t, "u1")
	pages := browser.walkPages(t, "/w/acme/triggers")
	assert.Subset(t, slices.Collect(maps.Keys(pages)), []string{"/w/acme/triggers/greet", "/w/acme/bots/own/edit", "/w/acme/runs/1,tell"})
	// Of the product's 20 terms, members read only bot, launch, run, fire, held, unconfirmed, discard and sweep.
	unwanted := regexp.MustCompile(`(?i).{0,40}(plumbing|\bfeed\b| --[a-z]|\bcurl\b|\b(triggerd|keyed|outsiders?|write-backs?|slots?|idempotency|tokens?|recipes?|issues?|(un)?lock(s|ed)?|agents?|members?)\b).{0,40}`)
	headers := regexp.MustCompile(`Triggerd-\w+|Idempotency-Key`) // what a webhook receives keeps its names
	found := make(map[string]string)
	for address, body := range pages {
		assert.NotRegexp(t, `^/manual`, address)
		for _, text := range unwanted.FindAllString(headers.ReplaceAllString(textOfPage(t, body), ""), -1) {
			found[text] = address
		}
	}
	for text, address := range found {
		t.Errorf("%s: %s", address, text)
	}
	assert.Equal(t, http.StatusNotFound, browser.get(t, "/w/acme/triggers/plumbing").Status)
}

func TestMembers_StartWithTemplatesAndSeeTheirActions(t *testing.T) {
	t.Parallel()
	first := forNorthwind(setup(t)).visit(t).enter(t, "u1").Body
	assert.Contains(t, first, "Start with a template")

	browser := fedSite(t, nil).visit(t)
	assert.NotContains(t, browser.enter(t, "u1").Body, "Start with a template", "they have triggers")
	history := textOfPage(t, browser.get(t, "/w/acme/runs").Body)
	assert.Regexp(t, `First card .*When a card`, history)
}

func TestMembers_AreToldOfALateFeed(t *testing.T) {
	t.Parallel()
	const banner = "are reaching <bdi>Northwind</bdi> late"
	assert.NotContains(t, fedSite(t, nil).visit(t).enter(t, "u1").Body, banner)

	s := fedSite(t, &trigger.LaunchError{Message: "503", Status: http.StatusServiceUnavailable, Definite: true})
	browser := s.visit(t)
	assert.Equal(t, 1, strings.Count(browser.enter(t, "u1").Body, banner))
	assert.NotContains(t, browser.get(t, "/w/acme/attention").Body, "plumbing")
	assert.NotContains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/triggers").Body, "are reaching")
}

func TestMembers_PickACardAndReadWhy(t *testing.T) {
	t.Parallel()
	browser := fedSite(t, nil).visit(t)
	browser.enter(t, "u1")
	card := tracker.KeyedCardID("T-1")
	why := func(address string) string {
		got := browser.get(t, "/w/acme/triggers/"+address)
		require.Equal(t, http.StatusOK, got.Status)
		_, section, _ := strings.Cut(got.Body, `id="why"`)
		section, _, _ = strings.Cut(section, "</section>")
		return section
	}
	assert.Contains(t, why("bugs"), `<option value="`+card+`">First card`)
	assert.Contains(t, why("bugs?why="+card), "Not met: ")
	assert.Contains(t, why("bugs?find=first"), "Not met: ", "the only card that was found is explained")
	assert.NotContains(t, why("greet?why="+card), "Not met: ")
	assert.Contains(t, why("greet?why="+card), "<b>When a card")
	assert.Contains(t, why("house-rule?why="+card), "Not met: ", "an editor's trigger is explained too")
	assert.Contains(t, why("bugs?why=gone&find=nothing"), "No card found")
}

func TestMembers_AreNotToldToStartARunner(t *testing.T) {
	t.Parallel()
	s := fedSite(t, nil)
	editorToken := s.token(t, trigger.RoleEditor)
	for _, c := range []struct{ list, body string }{
		{"bots", `{"name":"coder","kind":"pull","for_members":true}`},
		{"subscriptions", `{"name":"code","on":{"board":"work","to":"todo"},"bot":"coder"}`},
		{"card-changes", `{"key":"T-2","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Second card"}}`},
	} {
		got := s.Send(t, editorToken, http.MethodPost, "/v1/tenants/acme/"+c.list, "", c.body)
		require.Less(t, got.Status, 300, got.Body)
	}
	card := "/w/acme/cards/" + tracker.KeyedCardID("T-2")
	operator := s.as(t, trigger.RoleEditor)
	wait.Until(t, "the advice", func() bool { return strings.Contains(operator.get(t, card).Body, "triggerd bots run") })
	browser := s.visit(t)
	browser.enter(t, "u1")
	pages := browser.walkPages(t, "/w/acme/runs?bot=coder")
	pages[card] = browser.get(t, card).Body
	for address, body := range pages {
		assert.False(t, strings.Contains(body, "triggerd bots"), address) //nolint:testifylint // NotContains would print the page
	}
}
