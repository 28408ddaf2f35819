package customevents

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestActionsStoreOnlyTextThatTheAPIAccepts(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), inTenant(`
subscriptions:
  - name: create
    on: {kinds: [ci.failed]}
    do: {create: {board: work, title: "Job ${event.data.line}", body: "Log: ${event.data.log}", labels: ["${event.data.line}"], links: ["ci:${event.data.line}"]}}
  - name: edit
    on: {kinds: [ci.noted]}
    do: {comment: "${event.data.log}", add_labels: ["${event.data.empty}"]}
`))
	const data = `{"line":"\u001b[31mFAIL\u001b[0m","empty":"\u001b[0m","log":"10%\r\u001b[1m/fix\u001b[0m\r\n\tat\u0000\u001b]0;title\u0007main.go"}`
	r.call(http.StatusAccepted, send, `{"id":"1","kind":"ci.failed","data":`+data+`}`)
	r.idle()
	r.call(http.StatusAccepted, send, `{"id":"2","kind":"ci.noted","card":"work-1","data":`+data+`}`)
	card := r.cards()[0]
	require.Equal(t, "Log: /fix\n\tat main.go", card.Body)
	require.Equal(t, "Job FAIL", card.Title)
	require.Equal(t, []string{"FAIL"}, card.Labels)
	require.Equal(t, "\\/fix\n\tat main.go", list[api.Comment](r, "/cards/work-1/comments")[0].Body)
	edit, err := json.Marshal(api.CardEditBody{Title: &card.Title, Body: &card.Body})
	require.NoError(t, err)
	r.call(http.StatusOK, "PATCH "+home+"/cards/work-1", string(edit))
}

// slackMessage sends a message that mentions the app, with the installation that names the app's user.
func (r *replica) slackMessage(id, fields, text string) {
	r.Helper()
	r.slack(fmt.Sprintf(`{"type":"event_callback","event_id":%q,"authorizations":[{"user_id":"UAPP","is_bot":true}],`+
		`"event":{"channel":"C1","user":"U1",%s,"text":%q}}`, id, fields, text))
}

const slackFixer = `
      - {name: fix, on: {board: work, command: fix}, bot: coder}
    bots:
      - {name: coder, url: "http://127.0.0.1:1/launch", secret: {env: SLACK_SIGNING_SECRET}}
`

func TestRecipeSlackMarkup(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), slackByRequest(t)+slackFixer, "SLACK_SIGNING_SECRET")
	r.slackMessage("Ev1", `"type":"app_mention","ts":"1.0"`, "<@USAM> <@UAPP> fix *all* of <http://setup.py|setup.py> on <https://example.com/login|the login page>")
	card := r.cards()[0]
	require.Equal(t, "@USAM fix all of setup.py on the login page", card.Title)
	require.Equal(t, "@USAM fix **all** of setup.py on [the login page](https://example.com/login)", card.Body)

	r.slackMessage("Ev2", `"type":"message","thread_ts":"1.0","ts":"2.0"`, "<@UAPP> /fix see <#C2|support>")
	require.Equal(t, "/fix see #support", list[api.Comment](r, "/cards/work-1/comments")[0].Body)
	servertest.Recv(t, r.launched)

	r.slack(url.Values{"command": {"/task"}, "text": {"Read <https://example.com|this>"}, "trigger_id": {"1"}}.Encode())
	r.idle()
	card = decode[api.CardDetail](r, r.call(http.StatusOK, "GET "+home+"/cards/work-2", ""))
	require.Equal(t, "Read this", card.Title)
	require.Equal(t, "Read [this](https://example.com)", card.Body)
}

func TestE8_ASlackReplyWaitsForItsCard(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, slackByRequest(t)+slackFixer, "SLACK_SIGNING_SECRET")
		r.setTrigger("slack-mention", "pause")
		r.slackMessage("Ev1", `"type":"app_mention","ts":"1.0"`, "<@UAPP> the footer")
		r.slackMessage("Ev2", `"type":"app_mention","thread_ts":"1.0","ts":"2.0"`, "<@UAPP> /fix it")
		for range 2 {
			r.slackMessage("Ev3", `"type":"message","thread_ts":"1.0","ts":"2.0"`, "<@UAPP> /fix it")
		}
		r.setTrigger("slack-mention", "resume")
		require.Len(t, r.cards(), 1)
		comments := list[api.Comment](r, "/cards/work-1/comments")
		require.Len(t, comments, 1)
		require.Equal(t, "U1", comments[0].Actor.ID)
		servertest.Recv(t, r.launched)
	})
}
