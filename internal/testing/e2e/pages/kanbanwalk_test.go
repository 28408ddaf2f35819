package pages_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fetchedPage is a page that a member has opened.
type fetchedPage struct {
	url  *url.URL
	root *html.Node
}

func (p *fetchedPage) texts() []string {
	texts, _ := pagetext.Shown(p.root)
	return texts
}

func (p *fetchedPage) links(t *testing.T) (links []*url.URL) {
	t.Helper()
	_, addresses := pagetext.Shown(p.root)
	for _, address := range addresses {
		link, err := p.url.Parse(address)
		require.NoError(t, err)
		link.Fragment = ""
		links = append(links, link)
	}
	return links
}

// form returns the address and the inputs of the page's form that has a field.
func (p *fetchedPage) form(t *testing.T, field string) (action string, values url.Values) {
	t.Helper()
	for form := range p.root.Descendants() {
		if form.Data != "form" {
			continue
		}
		values = make(url.Values)
		for node := range form.Descendants() {
			if name := pagetext.Attribute(node, "name"); node.Data == "input" && name != "" {
				values.Set(name, pagetext.Attribute(node, "value"))
			}
		}
		if values.Has(field) {
			target, err := p.url.Parse(pagetext.Attribute(form, "action"))
			require.NoError(t, err)
			return target.String(), values
		}
	}
	require.FailNow(t, "no such form", "%s on %s: %s", field, p.url, p.texts())
	return "", nil
}

// member is a user of the application with a session in triggerd.
type member struct {
	t      *testing.T
	client *http.Client
}

func (m *member) parse(response *http.Response, err error) *fetchedPage {
	m.t.Helper()
	require.NoError(m.t, err)
	defer func() { _ = response.Body.Close() }()
	root, err := html.Parse(response.Body)
	require.NoError(m.t, err)
	page := &fetchedPage{url: response.Request.URL, root: root}
	require.Equal(m.t, http.StatusOK, response.StatusCode, "%s: %s", page.url, page.texts())
	return page
}

func (m *member) get(address string) *fetchedPage {
	m.t.Helper()
	return m.parse(m.client.Get(address)) //nolint:bodyclose // parse closes it
}

func (m *member) post(address string, values url.Values) *fetchedPage {
	m.t.Helper()
	return m.parse(m.client.PostForm(address, values)) //nolint:bodyclose // parse closes it
}

// token returns the token of the member's session on a server.
func (m *member) token(server *url.URL) string {
	cookies := m.client.Jar.Cookies(server)
	i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == "triggerd" })
	require.NotEqual(m.t, -1, i, "the member has no session")
	return cookies[i].Value
}

// enter follows the application's link Automations, and returns the member's first page.
func (k *kanban) enter(t *testing.T) (*member, *fetchedPage) {
	t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	m := &member{t: t, client: &http.Client{Jar: jar}}
	invitation := m.get(k.appURL + "/teams/" + k.team + "/automations?user=" + k.user)
	return m, m.post(invitation.form(t, "code"))
}

// addTemplates adds each template that the editor offers. Their bots post to receiver.
func (k *kanban) addTemplates(t *testing.T, m *member, receiver string) {
	t.Helper()
	added := make(map[string]bool)
	for _, link := range m.get(k.URL + "/w/" + k.team + "/triggers/new").links(t) {
		if !strings.Contains(link.Path, "/templates/") || added[link.Path] {
			continue
		}
		added[link.Path] = true
		page := m.get(link.String())
		action, values := page.form(t, "template")
		for node := range page.root.Descendants() {
			name := pagetext.Attribute(node, "name")
			switch list := pagetext.Attribute(node, "list"); {
			case list == "people":
				values.Set(name, "Ravi")
			case list == "labels" && name == "mark":
				values.Set(name, "Design")
			case list == "labels":
				values.Set(name, "Bug")
			case node.Data == "input" && name == "address":
				values.Set(name, receiver+"/"+path.Base(link.Path))
			}
		}
		m.post(action, values)
	}
}

// runTriggers runs each of the member's triggers for a card, and returns how many of them comment and post to Slack.
func (k *kanban) runTriggers(t *testing.T, card string) (comments, messages int) {
	t.Helper()
	tenant := "/v1/tenants/" + k.team
	var triggers api.Page[api.Subscription]
	_, err := k.api(t).Get(t.Context(), tenant+"/subscriptions", nil, &triggers)
	require.NoError(t, err)
	for _, s := range triggers.Items {
		if s.Feed || s.Alerts() { // the application's own
			continue
		}
		body := map[string]string{"card": "key:" + card}
		if s.Digest {
			clear(body)
		}
		require.NoError(t, k.api(t).Post(t.Context(), tenant+"/subscriptions/"+s.Name+"/run", body, nil), s.Name)
		if s.Do != nil && s.Do.Comment != "" {
			comments++
		}
		if s.BotID == "" {
			continue
		}
		var bot api.Bot
		_, err := k.api(t).Get(t.Context(), tenant+"/bots/"+tracker.NameOf(s.BotID), nil, &bot)
		require.NoError(t, err)
		if bot.Kind == trigger.BotSlack {
			messages++
		}
	}
	return comments, messages
}

// assertReadable checks that texts have no command, none of our terms, and no id outside a card's address.
func (k *kanban) assertReadable(t *testing.T, where string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		text = k.cardAddress.ReplaceAllString(text, "")
		unwanted := []*regexp.Regexp{pagetext.ObjectID, pagetext.CommandLine, pagetext.MemberPrefix, pagetext.OurWords}
		if slices.ContainsFunc(unwanted, func(pattern *regexp.Regexp) bool { return pattern.MatchString(text) }) {
			t.Errorf("%s shows %.200q", where, text)
		}
	}
}

// walk opens the pages that links lead to, and returns their paths. Of the addresses that differ only in the values of
// their parameters, it opens the first few.
func (k *kanban) walk(t *testing.T, m *member, first *fetchedPage) (paths []string) {
	t.Helper()
	const variantsMax, pagesMax = 2, 400
	seen := make(map[string]bool)
	variants := make(map[string]int)
	for queue := []*url.URL{first.url}; len(queue) > 0; queue = queue[1:] {
		page := m.get(queue[0].String())
		paths = append(paths, page.url.Path)
		require.Less(t, len(paths), pagesMax, "the walk doesn't end")
		k.assertReadable(t, page.url.RequestURI(), page.texts()...)
		for _, link := range page.links(t) {
			if link.Host != first.url.Host || seen[link.String()] {
				continue
			}
			seen[link.String()] = true
			assert.NotContains(t, link.Path, "problems", "%s links to the trigger that forwards problems", page.url.RequestURI())
			assert.NotContains(t, link.Path, "/cards/", "%s links to a card outside the application", page.url.RequestURI())
			shape := link.Path + "?" + strings.Join(slices.Sorted(maps.Keys(link.Query())), "&")
			variants[shape]++
			if variants[shape] <= variantsMax {
				queue = append(queue, link)
			}
		}
	}
	return paths
}

func TestAMemberOfTheKanbanExampleReadsNoIDsOrCommands(t *testing.T) {
	t.Parallel()
	k := startKanban(t)
	slack := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		if json.NewDecoder(r.Body).Decode(&message) != nil || message.Text == "" {
			http.NotFound(w, r) // so that the pages also show a failed webhook
			return
		}
		slack <- message.Text
	}))
	t.Cleanup(receiver.Close)
	m, first := k.enter(t)
	k.assertReadable(t, "the first page", first.texts()...)

	k.addTemplates(t, m, receiver.URL)
	tenant := "/v1/tenants/" + k.team
	followUp := `{"name": "follow-up", "on": {"kinds": ["card.edited"]}, "bot": "create-card",
		"args": {"title": "Follow up", "board": "Website", "list": "Doing"}}`
	asMember, err := client.New(client.Params{URL: k.URL, Token: m.token(first.url)})
	require.NoError(t, err)
	require.NoError(t, asMember.Post(t.Context(), tenant+"/subscriptions", json.RawMessage(followUp), nil))
	comments, messages := k.runTriggers(t, k.data(t).Cards[0].ID)
	require.GreaterOrEqual(t, comments, 3)
	require.GreaterOrEqual(t, messages, 2)
	var texts []string
	for range messages {
		text := wait.Receive(t, "a message in Slack", slack)
		assert.Regexp(t, k.cardAddress, text, "a message links to its cards in the application")
		texts = append(texts, text)
	}
	wait.Until(t, "the comments in the application", func() bool { return len(k.data(t).Comments) >= comments })
	for _, comment := range k.data(t).Comments {
		texts = append(texts, comment.Text)
	}
	for _, text := range texts {
		t.Log(text)
		k.assertReadable(t, "a message or comment", text)
		assert.NotContains(t, text, k.URL)
	}
	wait.Until(t, "the webhook's failure", func() bool {
		var failed api.Page[trigger.Effect]
		_, err := k.api(t).Get(t.Context(), tenant+"/effects", url.Values{"state": {"failed"}}, &failed)
		return err == nil && len(failed.Items) > 0
	})

	paths := k.walk(t, m, first)
	t.Log(len(paths), "pages")
	for _, section := range []string{"attention", "bots/", "runs/", "templates/", "triggers/new", "upcoming"} {
		assert.Contains(t, strings.Join(paths, " "), "/w/"+k.team+"/"+section)
	}
}
