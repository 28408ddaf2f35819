package web

import (
	"html"
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// editBot submits the form of a stored bot.
func (v *visitor) editBot(t *testing.T, name string, values ...string) seen {
	t.Helper()
	path := "/w/acme/bots/" + name + "/edit"
	etag := regexp.MustCompile(`name="etag" value="([^"]+)"`).FindStringSubmatch(v.get(t, path).Body)
	require.NotNil(t, etag)
	return v.post(t, path, append(values, "etag", html.UnescapeString(etag[1]))...)
}

func TestOrderAndRouting(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "laptop", "route", "actor").shows(t, "waits for the runner of the person")
	require.Contains(t, v.get(t, "/w/acme/bots/laptop/edit").Body, `name="route" value="actor" checked`)

	form := []string{"event", "enters", "on.to", "todo", "bot", "laptop", "name", "ship", "do", "save", "order"}
	v.post(t, "/w/acme/triggers/new", append(form, "fifo")...).shows(t, "card, trigger")
	v.post(t, "/w/acme/triggers/new", append(form, "trigger")...)
	v.get(t, "/w/acme/triggers").shows(t, "laptop in order")
	require.Contains(t, v.get(t, "/w/acme/triggers/ship").Body, `name="order" value="trigger" checked`)

	s.cardIn(t, token, "One", "todo")
	second := "/w/acme/cards/" + s.cardIn(t, token, "Two", "todo")
	v.until(t, second, "an earlier launch must be sent first")
	v.get(t, "/w/acme/boards/issues").shows(t, "Waiting for an earlier launch")
	v.until(t, "/w/acme/runs/1%2Fship", "--bot laptop --for ")
	v.get(t, "/w/acme/cards/"+s.cardIn(t, token, "Three", "done")+"/moves").shows(t, "an earlier launch must be sent first")

	v.editBot(t, "laptop", "kind", "pull").shows(t, "was saved")
	require.NotContains(t, v.get(t, "/w/acme/bots/laptop").Body, "waits for the runner of the person")
}

func TestBotForm_Broker(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	create := func(url, key string) seen {
		return v.post(t, "/w/acme/bots/new", "kind", "amqp", "name", "queue", "url", url, "amqp.routing_key", key, "secret", "the-password")
	}
	const url = "amqp://app@127.0.0.1:1/production"
	require.Contains(t, create(url, "").Body, `id="wrong-amqp.routing_key"`)
	create("amqp://app:pw@127.0.0.1:1", "cards").shows(t, "must not contain the password")
	got := create(url, "cards")
	require.Equal(t, http.StatusOK, got.Status)
	got.shows(t, "Message broker", url, "Routing keycards")
	require.NotContains(t, got.Body, "the-password")

	// The form has no fields for these, and keeps them.
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/bots", `{"name":"full","kind":"amqp","url":"amqp://127.0.0.1:1","amqp":{"exchange":"x"},"reports":true,"may":["read"],"retry_for":"2h","body":"hello"}`, nil)
	v.editBot(t, "full", "kind", "amqp", "url", "amqp://127.0.0.1:1", "amqp.exchange", "y", "reports", "on").shows(t, "Exchangey")
	var bot trigger.BotSpec
	s.do(t, token, http.MethodGet, "/bots/full", "", &bot)
	require.Equal(t, []trigger.Right{"read"}, bot.May)
	require.Equal(t, "2h", bot.RetryFor)
	require.NotEmpty(t, bot.Body)
}
