package customevents

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// recipe returns a file of the manual. A tenant gets the board that the page assumes.
func recipe(t *testing.T, title string) string {
	t.Helper()
	guide := manual.Read(t, "docs/events.md")
	reference := manual.Read(t, "docs/reference/custom-events.md")
	for _, block := range slices.Concat(guide.Blocks, reference.Blocks) {
		if block.Title == title {
			require.NotContains(t, block.Text, "boards:", "it would remove the columns of the reader's board")
			if title == "alertmanager.yml" {
				return block.Text
			}
			return inTenant(block.Text)
		}
	}
	require.FailNow(t, "the manual has no "+title)
	return ""
}

// inTenant puts the lists of a snippet into the tenant, beside its board.
func inTenant(snippet string) string {
	const head = "tenants:\n  - id: home\n    boards: [{name: work, columns: [{id: todo}, {id: done, terminal: true}]}]\n    "
	return head + strings.ReplaceAll(strings.TrimSpace(snippet), "\n", "\n    ") + "\n"
}

func TestRecipeFailedJob(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), recipe(t, "ci.yaml"))
	const job = `{"id":"build-%d","kind":"ci.failed","data":{"job":"test","branch":%q,"url":"https://ci.example/7"}}`
	r.call(http.StatusAccepted, send, fmt.Sprintf(job, 7, "main"))
	r.call(http.StatusOK, send, fmt.Sprintf(job, 7, "main"))
	r.call(http.StatusAccepted, send, fmt.Sprintf(job, 8, "topic"))
	cards := r.cards()
	require.Len(t, cards, 1)
	require.Equal(t, "test failed", cards[0].Title)
	require.Equal(t, "https://ci.example/7", cards[0].Body)
}

// GitLab sends all kinds of events to one URL, and a retried pipeline keeps its id.
func TestRecipeFailedPipeline(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), recipe(t, "builds.yaml"), "BUILDS_SECRET")
	const pipeline = `{"object_kind":"pipeline","object_attributes":{"id":7,"status":%q,"finished_at":"2026-01-05 09:%s:00 UTC"}}`
	for _, c := range []struct{ body, want string }{
		{`{"object_kind":"push","ref":"refs/heads/main"}`, "ignored"},
		{`{"object_kind":"merge_request","object_attributes":{"id":3,"state":"opened"}}`, "ignored"},
		{`{"object_kind":"pipeline","object_attributes":{"id":7,"status":"running","finished_at":null}}`, "ignored"},
		{fmt.Sprintf(pipeline, "failed", "10"), "accepted"},
		{fmt.Sprintf(pipeline, "failed", "10"), "duplicate"},
		{fmt.Sprintf(pipeline, "failed", "20"), "accepted"},
		{fmt.Sprintf(pipeline, "success", "30"), "ignored"},
	} {
		require.Contains(t, r.deliver(http.StatusOK, "builds", c.body, "X-Gitlab-Token", secret), c.want, c.body)
	}
	cards := r.cards()
	require.Len(t, cards, 2)
	require.Equal(t, "Pipeline 7 failed", cards[0].Title)
}

const verificationToken = "verification-token"

func (r *replica) slack(body string, headers ...string) string {
	r.Helper()
	return r.deliver(http.StatusOK, "slack", body, append(slackHeaders(body, 0), headers...)...)
}

func (r *replica) slackEvent(id, event string, headers ...string) string {
	r.Helper()
	return r.slack(fmt.Sprintf(`{"token":%q,"type":"event_callback","event_id":%q,"event":{"channel":"C1","user":"U1",%s}}`, verificationToken, id, event), headers...)
}

func TestRecipeSlackCommand(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), slackByRequest(t), "SLACK_SIGNING_SECRET")
	require.JSONEq(t, `{"challenge":"c\"1"}`, r.slack(`{"token":"t","challenge":"c\"1","type":"url_verification"}`))
	form := url.Values{"token": {verificationToken}, "command": {"/task"}, "text": {"Fix a &lt; b &amp; ü; 100%"}, "user_id": {"U1"}, "trigger_id": {"1.2.a"}}
	for range 2 {
		require.JSONEq(t, `{"response_type":"ephemeral","text":"Received."}`, r.slack(form.Encode(), "Content-Type", "application/x-www-form-urlencoded"))
	}
	cards := r.cards()
	require.Len(t, cards, 1)
	require.Equal(t, "Fix a < b & ü; 100%", cards[0].Title)
	require.Equal(t, "U1", list[trigger.Event](r, "/events")[0].Actor.ID)
	require.NotContains(t, r.call(http.StatusOK, "GET "+home+"/events", ""), verificationToken)
}

func TestRecipeSlackThread(t *testing.T) {
	t.Parallel()
	const agent = `
      - {name: implement, on: {kinds: [card.created]}, bot: coder}
    bots:
      - {name: coder, url: "http://127.0.0.1:1/launch", reports: true, secret: {env: SLACK_SIGNING_SECRET}}
`
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, slackByRequest(t)+agent, "SLACK_SIGNING_SECRET")
		require.Contains(t, r.slackEvent("Ev0", `"type":"message","ts":"1.000100","text":"<@UAPP> fix the login"`), "ignored")
		r.slackEvent("Ev1", `"type":"app_mention","ts":"1.000100","text":"<@UAPP> fix the login"`)
		reportURL := decode[trigger.LaunchBody](r, servertest.Recv(t, r.launched).Body).ReportURL
		r.idle()
		report := func(body string) string {
			_, link, _ := strings.Cut(reportURL, trigger.ReportPath)
			status, text := r.request("POST "+trigger.ReportPath+link, body, "Content-Type", "application/json")
			require.Equal(t, http.StatusOK, status, text)
			return text
		}
		report(`{"state":"needs_input","text":"Which branch?"}`)

		r.slackEvent("Ev1a", `"type":"app_mention","ts":"1.000100","edited":{"user":"U1","ts":"1.5"},"text":"<@UAPP> fix the logout"`)

		const inThread = `"thread_ts":"1.000100","ts":"2.0",`
		r.slackEvent("Ev2", inThread+`"type":"message","bot_id":"B1","text":"a bot"`)
		r.slackEvent("Ev3", `"type":"message","subtype":"message_changed","message":{`+inThread+`"text":"an edit"}`)
		r.slackEvent("Ev4", `"type":"message","thread_ts":"9.0","ts":"9.1","text":"another thread"`)
		r.slack(`{"type":"event_callback","event_id":"Ev5","is_ext_shared_channel":true,"event":{` + inThread + `"channel":"C1","user":"U2","type":"message","text":"a stranger"}}`)
		r.slackEvent("Ev6", inThread+`"type":"app_mention","text":"<@UAPP> main &amp; dev"`)
		const reply = inThread + `"type":"message","text":"<@UAPP> main &amp; dev"`
		r.slackEvent("Ev7", reply)
		require.Contains(t, r.slackEvent("Ev7", reply, "X-Slack-Retry-Num", "1"), "duplicate")

		cards := r.cards()
		require.Len(t, cards, 1)
		require.Equal(t, "fix the login", cards[0].Title)
		comments := list[api.Comment](r, "/cards/work-1/comments")
		require.Len(t, comments, 1)
		require.Equal(t, "main & dev", comments[0].Body)
		rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1, EffectFilter: trigger.EffectFilter{State: trigger.StateRunning}})
		require.NoError(t, err)
		require.Equal(t, "Which branch?", rows[0].Reply(comments[0].ID).Question)
		require.NotContains(t, r.call(http.StatusOK, "GET "+home+"/events", ""), verificationToken)
	})
}
