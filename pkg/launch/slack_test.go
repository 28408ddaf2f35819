package launch

import (
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slackTakes are the fields of a message, as IncomingWebhookSendArguments of Slack's own client
// has them (@slack/webhook 7).
type slackTakes struct {
	Text        string            `json:"text,omitempty"`
	Blocks      []json.RawMessage `json:"blocks,omitempty"`
	Attachments []json.RawMessage `json:"attachments,omitempty"`
	UnfurlLinks *bool             `json:"unfurl_links,omitempty"`
	UnfurlMedia *bool             `json:"unfurl_media,omitempty"`
	LinkNames   *bool             `json:"link_names,omitempty"`
}

// sendSlack sends a launch to a stand-in for Slack, and returns the message.
func sendSlack(t *testing.T, body *trigger.LaunchBody) string {
	t.Helper()
	text := ""
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		raw, err := io.ReadAll(r.Body)
		dec := json.NewDecoder(strings.NewReader(string(raw)))
		dec.DisallowUnknownFields()
		var got slackTakes
		if r.Method != http.MethodPost || r.URL.Path != "/services/T01/B02/x3" || r.Header.Get("Content-Type") != "application/json" ||
			r.Header.Get(HeaderWebhookSignature) != "" || err != nil || dec.Decode(&got) != nil || got.Text == "" {
			http.Error(w, "invalid_payload", http.StatusBadRequest)
			return
		}
		text = got.Text
		_, _ = io.WriteString(w, "ok")
	})
	l := New(HTTPParams{Networks: Loopback})
	t.Cleanup(l.Close)
	raw, err := json.Marshal(body)
	require.NoError(t, err)
	r := trigger.LaunchRequest{Key: testKey, Bot: trigger.BotSpec{Kind: trigger.BotSlack, URL: s.URL + "/services/${secret}"}, Secret: []byte("T01/B02/x3"), Body: string(raw)}
	require.Empty(t, botcheck.Check(&r.Bot))
	require.NoError(t, botcheck.CheckSecret(&r.Bot, "T01/B02/x3"))
	_, err = l.Launch(t.Context(), r)
	require.NoError(t, err)
	r.Bot.URL, r.Secret = s.URL+"/services/T01/B02/x3", nil
	_, err = l.Launch(t.Context(), r)
	require.NoError(t, err, "the whole URL will do")
	return text
}

func failedLaunch(report *trigger.EffectReport) *trigger.LaunchBody {
	payload, _ := json.Marshal(report) //nolint:errchkjson // texts and numbers
	body := &trigger.LaunchBody{Type: "launch", Card: &trigger.LaunchCard{
		Name: "octo/hello#12", Title: "Fix the <!channel> & more", External: &tracker.External{URL: "https://github.com/octo/hello/issues/12?a=1&b=<|"},
	}}
	body.Event.Kind, body.Event.Payload = trigger.KindEffectFailed, string(payload)
	return body
}

func TestSlackSaysWhatFailed(t *testing.T) {
	t.Parallel()
	const card = "<https://github.com/octo/hello/issues/12?a=1&amp;b=&lt;%7C|octo/hello#12 Fix the &lt;!channel&gt; &amp; more>"
	report := trigger.EffectReport{
		Effect: "acme/000000000007|ship~m2x7ab", State: trigger.StateFailed, Subscription: "ship~m2x7ab", Bot: "fixer~k3f9x2",
		Error: "bot at x answered 500\n<!here>",
	}
	require.Equal(t, card+": *fixer* could not be started (trigger *ship*).\n> bot at x answered 500 &lt;!here&gt;\nDetails: `triggerd launches show 7/ship`", sendSlack(t, failedLaunch(&report)))
	body := failedLaunch(&report)
	body.Event.Kind = trigger.KindEffectReconcile
	require.Contains(t, sendSlack(t, body), card+": *fixer* may have started")
	body.Card = nil
	require.Contains(t, sendSlack(t, body), "An event without a card: ")
	seen := make(map[string]bool)
	for _, kind := range trigger.EffectKinds() {
		body.Event.Kind = kind
		seen[sendSlack(t, body)] = true
	}
	require.Len(t, seen, len(trigger.EffectKinds()), "each kind has a message")
	report = trigger.EffectReport{Subscription: "ship~m2x7ab", Bot: "fixer~k3f9x2", Text: "which branch?", URL: "https://agents.example/7"}
	body = failedLaunch(&report)
	body.Event.Kind = trigger.KindRunNeedsInput
	require.Equal(t, card+": *fixer* needs input (trigger *ship*).\n> which branch?\n<https://agents.example/7|Open the run>", sendSlack(t, body))
	report = trigger.EffectReport{Effect: "acme/000000000007>plan~m2x7ab", State: trigger.StateFailed, Projection: "plan~m2x7ab"}
	require.Equal(t, card+" could not be mirrored by *plan*.\nDetails: `triggerd launches show 7/projection:plan`", sendSlack(t, failedLaunch(&report)))
}

func TestSlackSaysWhatHappened(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Card: &trigger.LaunchCard{Name: "work-7", Title: "Tidy\nup"}}
	body.Event.Kind, body.Event.FromColumn, body.Event.ToColumn = tracker.KindMoved, "open", "ready"
	body.Event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	require.Equal(t, "work-7 Tidy up moved from open to ready (mona)", sendSlack(t, body))
	body.Event.Notice = &tracker.Notice{Name: "lint", Result: "failure"}
	for _, kind := range slices.Concat(tracker.Kinds(), tracker.NoticeKinds()) {
		body.Event.Kind = kind
		require.Greater(t, len(sendSlack(t, body)), len("work-7 Tidy up  (mona)"), kind)
	}
	body.Args = map[string]string{"text": "A *new* card: <!channel>\n<https://x.example|x>"}
	require.Equal(t, "A *new* card: &lt;!channel&gt;\n&lt;https://x.example|x&gt;", sendSlack(t, body))
	body.Args["text"] = strings.Repeat("&é", 4000)
	text := sendSlack(t, body)
	require.True(t, strings.HasSuffix(text, "é&amp;…"), text[len(text)-20:])
	require.Equal(t, 4000, utf8.RuneCountInString(strings.ReplaceAll(text, "&amp;", "&")))
}

func TestSlackRefuses(t *testing.T) {
	t.Parallel()
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusGone)
		_, _ = io.WriteString(w, "channel_is_archived")
	})
	l := New(HTTPParams{Networks: Loopback})
	t.Cleanup(l.Close)
	_, err := l.Launch(t.Context(), trigger.LaunchRequest{Key: testKey, Bot: trigger.BotSpec{Kind: trigger.BotSlack, URL: s.URL}, Body: "{}"})
	le := launchError(t, err)
	require.True(t, le.Permanent)
	require.Equal(t, "channel_is_archived", le.Said)

	found := botcheck.Check(&trigger.BotSpec{Kind: trigger.BotSlack, Headers: map[string]string{"X-A": "b"}, Body: `"x"`, Answer: trigger.BotAnswer{RunID: "answer"}})
	require.Len(t, found, 4)
	require.ErrorContains(t, botcheck.CheckSecret(&trigger.BotSpec{Kind: trigger.BotSlack, URL: "https://hooks.slack.com/services/x"}, "x"), "write ${secret} in its place in the url")
}

func TestSlackNamesTheTriggerOfASchedule(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Subscription: trigger.LaunchSubscription{Name: "nightly"}}
	body.Event.Kind = trigger.KindScheduleDue
	body.Event.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: "schedule"}
	require.Equal(t, "The trigger *nightly* fired on its schedule.", sendSlack(t, body))
	body.Event.Kind = trigger.KindSubscriptionRun
	body.Event.Actor = tracker.Actor{Kind: tracker.ActorHuman, Name: "admin"}
	require.Equal(t, "The trigger *nightly* was run manually (admin)", sendSlack(t, body))
}

// 0.6.0 stored only args.text, which doesn't say what came from a card.
func TestSlackEscapesAnOlderBodyWhole(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Args: map[string]string{"text": "<@U012AB3CD> <!channel>"}}
	require.Equal(t, "&lt;@U012AB3CD&gt; &lt;!channel&gt;", sendSlack(t, body))
	body.SlackText = "<@U012AB3CD> &lt;!channel&gt;"
	require.Equal(t, body.SlackText, sendSlack(t, body))
}
