package pages_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// support is a team without agents: a board, and a Slack channel.
type support struct {
	*site
	messages chan string
}

func startSupport(t *testing.T) *support {
	t.Helper()
	s := &support{site: start(t), messages: make(chan string, 20)}
	slack := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&message))
		s.messages <- message.Text
	}))
	t.Cleanup(slack.Close)
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants"), json.RawMessage(`{"id": "home", "name": "Home"}`), nil))
	s.create(t, "boards", `{"name": "support", "columns": [{"id": "new", "name": "New"}, {"id": "solved", "name": "Solved", "terminal": true}]}`)
	s.create(t, "bots", `{"name": "chat", "kind": "slack", "url": "`+slack.URL+`"}`)
	return s
}

func (s *support) create(t *testing.T, path, body string) {
	t.Helper()
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants", "home")+"/"+path, json.RawMessage(body), nil))
}

func (s *support) card(t *testing.T, title string, labels ...string) {
	t.Helper()
	body, err := json.Marshal(map[string]any{"board": "support", "column": "new", "title": title, "body": title, "labels": labels})
	require.NoError(t, err)
	s.create(t, "cards", string(body))
}

// whenUrgent begins a rule in a blank editor.
func whenUrgent(p *browser.Page, does string) {
	p.Fill("What happens", "a label is added")
	p.See(".kw", "namely")
	p.Fill("Label", "urgent")
	p.Fill("What it does", does)
}

// With the editor's defaults, two rules on one label both fire, and the label stays.
func TestTwoRulesOnOneLabel(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.card(t, "Checkout is down")
	p := s.open(t, "/w/home/boards/support")
	p.Click("a", "Add a first rule")
	whenUrgent(p, "notify chat")
	p.Fill("Message", "Urgent: ")
	p.Click("button", "Insert a variable into Message")
	p.Click("#variables button", "card.title")
	p.See(".sample", "For support-1: Urgent: Checkout is down")
	p.CheckAccessible()
	p.Click("button", "Save")
	p.Click("a", "New trigger")
	whenUrgent(p, "assign")
	p.Fill("Assign", "oncall")
	p.Click("button", "Save")
	p.Count(2, "tbody tr")

	s.create(t, "cards/support-1/labels", `{"add": ["urgent"]}`)
	require.Equal(t, "Urgent: Checkout is down", wait.Receive(t, "a message", s.messages))
	s.card(t, "Created urgent", "urgent")
	require.Equal(t, "Urgent: Created urgent", wait.Receive(t, "a message", s.messages))
	for _, card := range []string{"support-1", "support-2"} {
		p.Go(s.URL + "/w/home/cards/" + card)
		p.See("#panel > .meta", "oncall")
		p.See("#panel > .meta .label", "urgent")
	}
}

// On a phone, with the editor's defaults, each comment gives a message whose link opens the card.
func TestSevenCommentsGiveSevenMessages(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.card(t, "Checkout is down")
	p := s.open(t, "/w/home/triggers/new")
	p.Look(browser.Phone)
	p.Fill("What happens", "someone comments")
	p.Fill("What it does", "notify chat")
	p.See("textarea", "Message")
	p.Click("button", "Save")
	p.See("tbody tr", "gets a comment, notify chat")
	for i := range 7 {
		comment := fmt.Sprint("Comment ", i+1)
		s.create(t, "cards/support-1/comments", `{"body": "`+comment+`"}`)
		message := wait.Receive(t, "a message", s.messages)
		require.Contains(t, message, comment)
		link := regexp.MustCompile(`<(` + regexp.QuoteMeta(s.URL) + `[^|>]+)`).FindStringSubmatch(message)
		require.NotNil(t, link, message)
		p.Go(link[1])
		p.See("#card-title", "Checkout is down")
	}
	p.Go(s.URL + "/w/home/overview")
	p.See(".stats td", "chat")
}

// checkDirection throws unless the page has the text, and its first word is always to the right of its second half.
const checkDirection = `
	const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
	let checked = 0
	for (const d of document.querySelectorAll('details')) d.open = true
	while (texts.nextNode()) {
		const node = texts.currentNode
		if (node.parentNode.closest('code')) continue
		for (const { index } of node.data.matchAll(/תקלה \(Visa\) מספר/g)) {
			const [first, last] = [index, index + 12].map(at => {
				const range = new Range()
				range.setStart(node, at)
				range.setEnd(node, at + 1)
				return range.getBoundingClientRect()
			})
			if (!first.width || first.top !== last.top) continue
			if (first.left < last.left) throw new Error(location.pathname + ' swaps the halves in ' + node.parentNode.outerHTML)
			checked++
		}
	}
	if (!checked) throw new Error(location.pathname + ' lacks the text')`

func TestRightToLeftTextIsInOrder(t *testing.T) {
	t.Parallel()
	const text = "תקלה (Visa) מספר 42!"
	s := startSupport(t)
	s.create(t, "subscriptions", `{"name": "tell", "on": {"kinds": ["card.created"]}, "bot": "chat", "approve": true}`)
	s.create(t, "subscriptions", `{"name": "greet", "on": {"kinds": ["card.created"]}, "do": {"comment": "`+text+`"}}`)
	s.card(t, text, text)
	p := s.open(t, "/w/home/cards/support-1")
	p.See(".log", "commented")
	for _, path := range []string{"cards/support-1", "cards/support-1/move", "triggers", "triggers/greet", "triggers/greet/run-all", "attention", "runs", "runs/1,tell", "bots/chat"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			s.open(t, "/w/home/"+path).Eval(checkDirection)
		})
	}
}
