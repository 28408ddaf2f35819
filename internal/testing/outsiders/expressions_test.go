package outsiders

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// An outsider chooses their body, and the labels that an action takes from it or from their command.
func TestW15_ExpressionsOverAnOutsidersText(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for provider, newIssue := range providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newIssue)
			const onText = `"on":{"board":"work","kinds":["card.created","card.edited"]},`
			w.trigger("by-body", onText+`"when":"card.body.matches('Body|agent')","bot":"agent"`)
			w.trigger("copy", onText+`"when":"card.body.contains(',')","outsiders":"allow","do":{"add_labels":["${card.body.split(',')}"]}`)
			w.trigger("labeled", `"if":{"labels_all":["agent"]},"bot":"agent"`)
			w.trigger("by-author", `"on":{"command":"fix"},"when":"actor.login == card.author && event.command.line == 'it'","bot":"agent"`)

			w.Open(eve, "todo")
			require.Equal(t, unapproved, w.result("by-body"), "a new issue")
			w.Edit(eve, "Title", "agent, unread-words")
			require.Len(t, w.rows("by-body"), 2)
			require.Equal(t, unapproved, w.result("by-body"), "an edit")
			require.Equal(t, unapproved, w.result("labeled"), "a label from the body")
			w.Comment(eve, "/fix it")
			require.Equal(t, "outsider_ignored", w.result("by-author"))

			// A maintainer's webhook about something else reveals the next edit.
			send := w.delay(func() { w.Edit(eve, "Title", "agent now") })
			w.Label(mona, "spam")
			send()
			w.settle()
			require.Nil(t, w.sent.Load())

			events := w.Send(t, w.admin, http.MethodGet, "/v1/tenants/acme/events", "", "").Body
			require.Contains(t, events, "card.edited")
			require.NotContains(t, events, "agent, unread-words", "an event's body is not sent")
		})
	}
}

func TestPeopleAndNumbersOnEveryTracker(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for provider, newIssue := range providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newIssue)
			w.trigger("opened", `"on":{"kinds":["card.created"]},"when":"card.number > 0 && card.body.contains('Body')","bot":"agent",`+
				`"args":{"x":"${card.author} ${actor.login} ${card.number} ${card.url}"}`)
			w.Open(mona, "todo")
			require.Equal(t, launched, w.result("opened"))
			issue := w.card().External
			require.Contains(t, *w.sent.Load(), fmt.Sprintf(`"x":"mona mona %d %s"`, issue.Number, issue.URL))
		})
	}
}

func TestExpressionsOnALocalBoard(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(*world) issue { return nil })
	w.trigger("empty", `"on":{"board":"work","kinds":["card.created"]},"when":"card.body == '' && card.author == 'mona'","do":{"assign":["${actor.login}","bo"]}`)
	w.trigger("copy", `"on":{"board":"work","to":"ready"},"do":{"comment":"${card.url.substring(0, 16)}","unassign":["${card.assignees}"],`+
		`"create":{"board":"mirror","title":"${card.url}","assignees":["${card.assignees}","@cy"]}}`)
	saved := w.post("subscriptions", `{"name":"star","on":{"board":"work","to":"done"},"do":{"unassign":["*"],"remove_labels":["sig/*"]}}`)
	require.Contains(t, saved.Body, "${card.assignees}", "a warning")
	require.Contains(t, saved.Body, "l.startsWith")

	w.post("cards", `{"board":"work","column":"todo","title":"Local"}`)
	require.Equal(t, []string{mona, "bo"}, w.card().Assignees)
	require.Contains(t, w.post("cards/work-1/preview", `{"column":"ready"}`).Body, "unassign mona, bo, comment “http://localhost”")
	w.post("cards/work-1/move", `{"column":"ready"}`)
	require.Empty(t, w.card().Assignees)
	page := strings.Replace(w.URL, "127.0.0.1", "localhost", 1) + "/w/acme/cards/" + w.card().ID // as in the sign-in link
	copied := w.Get(t, w.admin, "/v1/tenants/acme/cards/mirror-2").Body
	require.Contains(t, copied, `"title":"`+page+`"`)
	require.Contains(t, copied, `"assignees":["mona","bo","cy"]`)

	require.Contains(t, w.post("cards/work-1/preview", `{"column":"done"}`).Body, `"does":"change nothing"`)
	w.post("cards/work-1/move", `{"column":"done"}`)
	require.Equal(t, "unchanged", w.result(""))
	require.Contains(t, w.Get(t, w.admin, "/v1/tenants/acme/cards/work-1/explain").Body, "the action changed nothing")

	w.post("bots", `{"name":"chat","kind":"slack","url":"http://bot.invalid/${secret}","secret":"T01/B02/0123456789abcdef"}`)
	w.trigger("tell", `"on":{"kinds":["card.commented"]},"bot":"chat"`)
	w.post("cards/work-1/comments", `{"body":"Hello"}`)
	require.Contains(t, *w.sent.Load(), `"url":"`+page+`"`)
}
